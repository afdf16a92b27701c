import { errorText, retryUntilAborted, ThrottledLog, type Log } from '../../base/index.ts'
import { metrics } from '../addons/metrics/addon.ts'
import type { AdmissionPlugin } from '../apiserver/admission/plugin.ts'
import {
  createApiServer,
  type ApiServer,
  type ApiServerOptions,
  type ApiStorageBackend,
} from '../apiserver/index.ts'
import { nodeLifecycle } from '../controllers/nodes/lifecycle.ts'
import { guardsOf } from './addon-guards.ts'
import { withInjections } from './addon-injection.ts'
import { addonAuthorizer, addonRestriction } from './addon-restriction.ts'
import {
  API_SERVER_USER,
  ControlPlaneComponents,
  type ControlPlaneComponentOptions,
  type ControlPlaneComponentDeps,
} from './control-plane-components.ts'
import { LazyClusterBootstrap } from './lazy-cluster-bootstrap.ts'
import { heartbeatAdmission } from './heartbeats/admission.ts'
import { volumeHandleGuard } from './volume-handles.ts'

const RETRY_MS = 500
/** The paths of the default classes that add-ons bring. */
const CLASSES = /^\/apis\/[^/]+\/[^/]+\/(storage|ingress|gateway|volumesnapshot)classes\b/

/** Options of {@link assembleControlPlane}. */
export interface PortlessControlPlaneOptions extends Omit<
  ApiServerOptions,
  'prepare' | 'prepareDiscovery'
> {
  /** Without it only the API server runs, and not even the system namespaces are created. */
  readonly components: ControlPlaneComponentOptions | undefined
}

/** A control plane without a port. `inMemoryTransport` and `serveObjects` take its `api`. */
export interface PortlessControlPlane extends ApiServer {
  /** Resolves with true once all objects are loaded, or with false if it is closed before. */
  readonly ready: Promise<boolean>
  /** Releases the Leases, and then closes the caches and the clients of the stores. */
  readonly close: () => Promise<void>
}

/**
 * Runs the API server on an etcd client and, once the API is in use, the bootstrap, the controllers
 * and the scheduler. It uses no file, socket or real time, so it also runs in the simulator.
 */
export function assembleControlPlane(options: PortlessControlPlaneOptions): PortlessControlPlane {
  const { clock, random, log } = options
  const closing = new AbortController()
  const deps = { clock, random, log, signal: closing.signal }
  const server = createApiServer({
    servesMetrics: options.components?.addons?.includes(metrics),
    ...options,
    authorizer: addonAuthorizer,
    admission: [
      addonRestriction,
      volumeHandleGuard,
      ...guardsOf(options.components?.addons ?? []),
      ...heartbeatsOf(options.components, log),
      ...withInjections(options.components?.addons ?? [], options.admission),
    ],
    prepare: async ({ url }, user): Promise<void> => {
      if (user.name === API_SERVER_USER) return
      await firstUse?.waitForBootstrap()
      // The built-in controllers list the classes too, and must not wait for them.
      if (CLASSES.test(url) && !user.name.startsWith('system:')) await components?.addonObjects()
    },
    // kubectl refuses a kind that discovery lacks, and may be the first to use a new cluster.
    prepareDiscovery: async (user): Promise<void> => {
      if (user.name === API_SERVER_USER || !options.components?.addons?.length) return
      await firstUse?.waitForBootstrap()
      await components?.addonObjects()
    },
    metrics: () => [...(components?.metrics() ?? []), ...(options.metrics?.() ?? [])],
  })
  const components: ControlPlaneComponents | undefined =
    options.components && new ControlPlaneComponents(server, options.components, deps)
  const firstUse =
    components && new LazyClusterBootstrap(server.main.registry, clock, () => components.start())
  const ready = Promise.all(server.places.map((place) => loadObjects(place, deps))).then(() => {
    if (closing.signal.aborted) return false
    log.info('objects are ready')
    firstUse?.startOnceObjectsExist(closing.signal)
    return true
  })
  const close = async (): Promise<void> => {
    closing.abort()
    await components?.stopped()
    for (const { registry, client } of server.places) {
      registry.close()
      client.close()
    }
  }
  return { ...server, ready, close }
}

function heartbeatsOf(
  options: ControlPlaneComponentOptions | undefined,
  log: Log,
): readonly AdmissionPlugin[] {
  if (options === undefined || options.takesHeartbeats === false) return []
  const judgesNodes = options.controllers.some(({ name }) => name === nodeLifecycle.name)
  return [heartbeatAdmission(judgesNodes, log)]
}

/** Retries until the store answers: a member that has just started has no leader yet. */
async function loadObjects(
  { registry }: ApiStorageBackend,
  deps: ControlPlaneComponentDeps,
): Promise<void> {
  const { clock, log } = deps
  const warnings = new ThrottledLog(clock, log)
  await retryUntilAborted(deps, {
    attempt: () => registry.open(),
    pause: RETRY_MS,
    onRetry: (error) => {
      warnings.warn('cannot load objects from the store; retrying', { error: errorText(error) })
    },
  })
}

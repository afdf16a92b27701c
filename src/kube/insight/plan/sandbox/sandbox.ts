import { generateKeyPairSync } from 'node:crypto'
import { seededRandom, SILENT_LOG, sleep } from '../../../../base/index.ts'
import { Pod } from '../../../api/generated/core.ts'
import { ADMISSION_PLUGINS } from '../../../apiserver/admission/plugins.ts'
import type { AdmissionPlugin } from '../../../apiserver/admission/plugin.ts'
import { mutatingWebhooks } from '../../../apiserver/admission/webhook/mutating.ts'
import { validatingWebhooks } from '../../../apiserver/admission/webhook/validating.ts'
import { MASTERS } from '../../../apiserver/authn/user.ts'
import { createApiServer, inMemoryTransport, readRanges } from '../../../apiserver/index.ts'
import { ApiClient, ApiRefusal } from '../../../client/api-client.ts'
import { withInformers, type KubeComponentDeps } from '../../../client/cache/informers.ts'
import { groupResource } from '../../../client/discovery.ts'
import { KubeClient, type KubeClientRequests } from '../../../client/kube-client.ts'
import { ControllerRunner } from '../../../client/runner/controller-runner.ts'
import { ClusterObjectInventory } from '../../../controllers/cluster/cluster-object-inventory.ts'
import { scheduleAlone } from '../../../scheduler/scheduler.ts'
import { canSchedule, objectsIn, type PlanClusterObjectsCopy } from '../copy.ts'
import { refText } from '../model/index.ts'
import { workloadOf } from '../report/course.ts'
import { controllersFor } from './controllers.ts'
import { loadObjects, ROOT } from './load.ts'
import { extendedResourceToleration, toleratesExtendedResources } from './managed.ts'
import { PlanSandboxRecorder } from './plan-sandbox-recorder.ts'
import type { PlanSandboxScenario } from './stand-ins.ts'
import { startStore } from './store.ts'
import { VirtualClock } from './virtual-clock.ts'

/** A copy of a cluster that runs only while its clock is run. */
export interface PlanSandbox {
  readonly clock: VirtualClock
  readonly client: KubeClient
  readonly scene: PlanSandboxScenario
  readonly recorder: PlanSandboxRecorder
}

/** Shorter than a budget's Retry-After, so that the client leaves retries to the controllers. */
const CALL_MS = 5000
/** The real cluster's ranges are not known. */
const RANGES = ['0.0.0.0/0', '1-65535'] as const
const USER = { name: 'keelson-plan', groups: [MASTERS] }

/** Starts a control plane on a copy. It opens no file or socket, and needs no closing. */
export async function startSandbox(
  copy: PlanClusterObjectsCopy,
  seed: number,
  given?: AbortSignal,
): Promise<PlanSandbox> {
  const failing = new AbortController()
  const clock = new VirtualClock(
    Date.now(),
    AbortSignal.any([failing.signal, ...(given ? [given] : [])]),
  )
  const random = seededRandom(seed)
  const store = await clock.run(startStore(clock, random, (error) => failing.abort(error)))
  const { privateKey } = generateKeyPairSync('ec', { namedCurve: 'P-256' })
  const server = createApiServer({
    client: store,
    root: ROOT,
    clock,
    random,
    log: SILENT_LOG,
    tokenKey: privateKey.export({ type: 'pkcs8', format: 'pem' }),
    ranges: readRanges(...RANGES),
    allowsEverything: true,
    keepsValues: true,
    admission: admissionFor(copy),
    dial: () => Promise.reject(new Error('a plan connects to nothing in the cluster')),
  })
  await clock.run(server.main.registry.open())
  await clock.run(loadObjects(server.main, copy.parts))

  const transport = inMemoryTransport(server.api, USER)
  const api = new ApiClient({ transport, clock, name: USER.name, callMs: CALL_MS })
  const recorder = new PlanSandboxRecorder(clock)
  const scene = sceneOf(copy)
  const client = new KubeClient(delayed(recorded(api, recorder), { clock, scene, recorder }))
  const { signal } = new AbortController()
  const deps = withInformers({ client, clock, random, log: SILENT_LOG, signal })
  await clock.run(startComponents(deps, copy, scene, recorder))
  return { clock, client: new KubeClient(api), scene, recorder }
}

async function startComponents(
  deps: KubeComponentDeps,
  copy: PlanClusterObjectsCopy,
  scene: PlanSandboxScenario,
  recorder: PlanSandboxRecorder,
): Promise<void> {
  const runners = controllersFor(copy, scene).map((one) => new ControllerRunner(one, deps))
  const scheduling = scene.hasScheduler ? scheduleAlone(deps) : undefined
  await recorder.follow(deps.informers, () => ClusterObjectInventory.of(deps))
  await Promise.all([scheduling, ...runners.map((runner) => runner.run(deps.signal))])
}

function sceneOf(copy: PlanClusterObjectsCopy): PlanSandboxScenario {
  const { parts, unread, partial } = copy
  const bound = objectsIn(parts, Pod).filter(({ spec }) => spec.nodeName !== undefined)
  const restarted = bound.filter(({ status }) => copy.restartsPods && !status.conditions)
  const uids = new Set(restarted.map(({ metadata }) => metadata.uid))
  return {
    placed: new Set(bound.map(({ metadata }) => metadata.uid).filter((uid) => !uids.has(uid))),
    restarted: uids,
    isListed: (resource) => ![unread, partial].some((set) => set.has(groupResource(resource))),
    hasScheduler: canSchedule(copy),
    lost: new Set(),
    drained: new Set(),
    delays: new Map(),
  }
}

/** A plugin that reads what the copy lacks would refuse too much. */
function admissionFor(copy: PlanClusterObjectsCopy): readonly AdmissionPlugin[] {
  const lacking = new Set([...copy.unread].map((name) => `${name.split('.')[0]}/`))
  const optional = toleratesExtendedResources(copy) ? [extendedResourceToleration] : []
  return [...optional, ...ADMISSION_PLUGINS].filter(
    (plugin) =>
      plugin !== mutatingWebhooks &&
      plugin !== validatingWebhooks &&
      !plugin.reads?.some((prefix) => lacking.has(prefix) && prefix !== 'namespaces/'),
  )
}

/** Drops Events, which would be half of the work, and tells the recorder of refused creates. */
function recorded(api: KubeClientRequests, recorder: PlanSandboxRecorder): KubeClientRequests {
  return {
    watch: (...args) => api.watch(...args),
    call: async (method, path, body, type) => {
      if (/^\/api\/v1\/namespaces\/[^/]+\/events\b/.test(path) && method !== 'GET') return {}
      try {
        return await api.call(method, path, body, type)
      } catch (error) {
        if (method === 'POST' && body && error instanceof ApiRefusal) recorder.refused(body, error)
        throw error
      }
    },
  }
}

/** Holds back the creation of pods, so that they reach the scheduler in another order. */
function delayed(
  api: KubeClientRequests,
  { clock, scene, recorder }: Omit<PlanSandbox, 'client'>,
): KubeClientRequests {
  const pauses = new Map<string, Promise<void>>()
  return {
    watch: (...args) => api.watch(...args),
    call: async (method, path, body, type) => {
      if (scene.delays.size > 0 && method === 'POST' && body?.['kind'] === Pod.kind) {
        const name = refText(workloadOf(body as unknown as Pod, recorder.everything))
        if (!pauses.has(name)) pauses.set(name, sleep(clock, scene.delays.get(name) ?? 0))
        await pauses.get(name)
      }
      return api.call(method, path, body, type)
    },
  }
}

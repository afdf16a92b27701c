import { generateKeyPairSync } from 'node:crypto'
import { errorText, type Log } from '../../../base/index.ts'
import { MASTERS } from '../../../kube/apiserver/authn/user.ts'
import { COMPONENT_REFUSED } from '../../../kube/apiserver/authz/component-refusals.ts'
import { inMemoryTransport, type ApiRequestPipeline } from '../../../kube/apiserver/index.ts'
import { ApiClient } from '../../../kube/client/api-client.ts'
import { KubeClient } from '../../../kube/client/kube-client.ts'
import type { Controller } from '../../../kube/client/runner/controller.ts'
import type { KubeTransport } from '../../../kube/client/transport.ts'
import type { KubeClientDeps } from '../../../kube/client/deps.ts'
import {
  assembleControlPlane,
  type PortlessControlPlane,
  type PortlessControlPlaneOptions,
} from '../../../kube/control-plane/assembly.ts'
import { selectControllers } from '../../../kube/control-plane/controller-selection.ts'
import { fencedHolder } from '../../../kube/control-plane/departures.ts'

/** The name, clock, randomness and log of a process. */
export type ComponentProcessHost = Pick<KubeClientDeps, 'clock' | 'random' | 'log'> & {
  readonly name: string
}

const ADDRESSES = {
  serviceAddress: '10.0.0.1',
  networks: ['10.0.0.0/24'],
  address: undefined,
  port: 6443,
}
/** No run issues a token, so the key does not affect it. */
const TOKEN_KEY = generateKeyPairSync('ec', { namedCurve: 'P-256' }).privateKey.export({
  type: 'pkcs8',
  format: 'pem',
})

/** Starts an API server with all controllers and the scheduler, whose requests `wrap` can fault. */
export function startControlPlane(
  { name, clock, random, log }: ComponentProcessHost,
  store: Pick<PortlessControlPlaneOptions, 'client' | 'root' | 'eventTtlMs' | 'servesMetrics'>,
  wrap: (transport: KubeTransport, user: string) => KubeTransport = (transport) => transport,
): PortlessControlPlane {
  const components = {
    holder: holderOf(name),
    controllers: selectControllers(['*']).map((controller) => watched(controller, log)),
    runsScheduler: true,
    addresses: ADDRESSES,
    authorities: { clients: 'ca', frontProxy: 'ca' },
    wrapTransport: wrap,
  }
  return assembleControlPlane({
    ...store,
    clock,
    random,
    log: strict(log),
    tokenKey: TOKEN_KEY,
    components,
  })
}

/** The name in Leases of the control plane on a host. */
export function holderOf(name: string): string {
  return fencedHolder('simulated', name)
}

/** An administrator's transport to an API server. */
export function directTransport(api: ApiRequestPipeline, name: string): KubeTransport {
  return inMemoryTransport(api, { name, groups: [MASTERS] })
}

/** The dependencies of a client that sends its requests through `transport`. */
export function clientDeps(
  host: ComponentProcessHost,
  transport: KubeTransport,
  signal: AbortSignal,
): KubeClientDeps {
  const { name, clock, random, log } = host
  const client = new KubeClient(new ApiClient({ transport, clock, name }))
  return { client, clock, random, log, signal }
}

/** No run takes rights away, so a component that lacks one is an error. */
function strict(log: Log): Log {
  const warn: Log['warn'] = (message, fields) =>
    log[message === COMPONENT_REFUSED ? 'error' : 'warn'](message, fields)
  return { ...log, warn }
}

/** The runner survives a plan that throws, but no object of a run excuses one. */
function watched(controller: Controller, log: Log): Controller {
  const plan: Controller['plan'] = (key, context) => {
    try {
      return controller.plan(key, context)
    } catch (error) {
      log.error('a plan threw', { controller: controller.name, key, error: errorText(error) })
      throw error
    }
  }
  return { ...controller, plan }
}

import { connect, type Client } from '../../../client/index.ts'
import { nodeUser } from '../../../kube/apiserver/authz/node/node-user.ts'
import { inMemoryTransport, type ApiRequestPipeline } from '../../../kube/apiserver/index.ts'
// The API server imports this on first use. Reading the file then would be real I/O within a run.
// oxlint-disable-next-line import/no-unassigned-import
import '../../../kube/apiserver/resource-metrics/resource-metrics-api.ts'
import type { KubeTransport } from '../../../kube/client/transport.ts'
import type { KubeClientDeps } from '../../../kube/client/deps.ts'
import { reportGone } from '../../../kube/control-plane/departures.ts'
import { runNodeAgent } from '../../../kube/node/agent.ts'
import { SimulatedRuntime } from '../../../kube/node/runtime/simulated-runtime.ts'
import type { LeaderElectedWrite } from '../../judge/cluster/index.ts'
import {
  clientDeps,
  directTransport,
  holderOf,
  startControlPlane,
} from '../../workloads/cluster/index.ts'
import { chance, pick } from '../draw.ts'
import type { SimHost } from '../host.ts'
import { SimMemberCluster } from '../members/sim-member-cluster.ts'
import { SimChannel } from '../network/rpc-channel.ts'
import type { SimWorld } from '../sim-world.ts'
import { SimKubeProcess } from './sim-kube-process.ts'
import { notingWrites } from './leader-writes.ts'
import { bare, type SimApiLink, type SimApiRoute } from './sim-api-link.ts'

/** What a cluster consists of. */
export interface SimClusterShape {
  readonly members: number
  /** Each is an API server with a controller manager and a scheduler, as in production. */
  readonly controlPlanes: number
  readonly nodes: number
  /** Without it, Events are acknowledged and dropped before they reach an API server. */
  readonly storesEvents: boolean
  /** Without it, writes do not name their term, as over HTTPS, and Leases have to expire. */
  readonly isFenced: boolean
}

/** Runs last minutes, in which heartbeats at the default rate would be most of the work. */
const STORE_SETTINGS = { heartbeatMs: 500, electionMs: 2500 }
const REBOOT_RATE = 0.3

/** Store members, control planes and node agents that run the production code. */
export class SimKubeCluster {
  readonly store: SimMemberCluster
  readonly controlPlanes: readonly SimKubeProcess[]
  readonly nodes: readonly SimKubeProcess[]
  /** What the processes logged as errors. */
  readonly errors: string[] = []
  /** Is told of the writes of fenced leaders. */
  onLeaderWrite: (write: LeaderElectedWrite) => void = () => {}
  /** Told that a control plane's clock is stepped. Its result is told when that has ended. */
  onPlaneSkew: (offsetMs: number) => (toMs: number) => void = () => () => {}
  readonly isFenced: boolean
  readonly #world: SimWorld
  readonly #filter: (transport: KubeTransport) => KubeTransport
  readonly #apis = new Map<string, ApiRequestPipeline>()
  readonly #processes: SimKubeProcess[] = []
  #reporter: Client | undefined

  constructor(
    world: SimWorld,
    { members, controlPlanes, nodes, storesEvents, isFenced }: SimClusterShape,
  ) {
    this.isFenced = isFenced
    this.#world = world
    this.#filter = storesEvents ? (transport) => transport : withoutEvents
    this.store = new SimMemberCluster(world, { members, settings: STORE_SETTINGS })
    this.controlPlanes = Array.from({ length: controlPlanes }, (_, at) =>
      this.#start(`plane-${at + 1}`, (host, link) => this.#bootControlPlane(host, link)),
    )
    this.nodes = Array.from({ length: nodes }, (_, at) => this.#startNode(`node-${at + 1}`))
    this.#start('reporter', (host) => void (this.#reporter = this.connect(host)))
  }

  /** Starts a process that keeps to one API server for as long as that runs. */
  addClient(
    name: string,
    run: (world: KubeClientDeps, host: SimHost) => void | Promise<void>,
    transportTo = (api: ApiRequestPipeline): KubeTransport => directTransport(api, name),
  ): SimKubeProcess {
    return this.#start(name, (host, link) => {
      let server = ''
      const transport = link.transport((): SimApiRoute | undefined => {
        const running = this.controlPlanes
          .filter((plane) => this.#apis.has(plane.name) && !plane.isPaused)
          .map((plane) => plane.name)
        if (!running.includes(server) && running.length > 0) server = pick(host.random, running)
        const api = this.#apis.get(server)
        return api && { server, transport: transportTo(api) }
      })
      return run(clientDeps(host, this.#filter(transport), link.crashed), host)
    })
  }

  /** The running control plane that wrote last, and so leads the controllers or the scheduler. */
  lastWriter(): SimKubeProcess | undefined {
    const wroteAt = ({ link }: SimKubeProcess): number => link?.wroteAt ?? -1
    return this.controlPlanes.toSorted((a, b) => wroteAt(b) - wroteAt(a))[0]
  }

  /** Reports a control plane as gone, as a member does, rightly or not. */
  reportGone({ name }: SimKubeProcess): void {
    if (this.isFenced && this.#reporter) reportGone(this.#reporter, name).catch(() => undefined)
  }

  /** Makes the other processes give up their requests to a control plane. */
  leave(plane: SimKubeProcess): void {
    for (const other of this.#processes) if (other !== plane) other.link?.reset(plane.name)
  }

  /** A client of the store for a process. */
  connect(host: SimHost): Client {
    const endpoints = this.store.names.map((name) => this.store.url(name))
    const { clock, random } = host
    return connect({ endpoints, openChannel: (url) => new SimChannel(host, url), clock, random })
  }

  #start(
    name: string,
    boot: (host: SimHost, link: SimApiLink) => void | Promise<void>,
  ): SimKubeProcess {
    const process = new SimKubeProcess(this.#world, name, boot, {
      onError: (text) => void this.errors.push(text),
      onCrash: () => {
        if (this.#apis.delete(name)) for (const { link } of this.#processes) link?.reset(name)
      },
    })
    this.#processes.push(process)
    return process
  }

  /** Containers outlive their agent, unless the whole machine restarts. */
  #startNode(name: string): SimKubeProcess {
    const { clock, random } = this.#world
    let runtime: SimulatedRuntime | undefined
    const run = (world: KubeClientDeps): Promise<void> => {
      if (runtime === undefined || chance(random, REBOOT_RATE)) {
        runtime?.close()
        runtime = new SimulatedRuntime(clock, name)
      }
      return runNodeAgent(world, { name, runtime })
    }
    return this.addClient(name, run, (api) => inMemoryTransport(api, nodeUser(name)))
  }

  async #bootControlPlane(host: SimHost, link: SimApiLink): Promise<void> {
    const { name } = host
    const note = (lease: string, revision: number): void =>
      this.onLeaderWrite({ lease, holder: holderOf(name), revision })
    const wrap = (direct: KubeTransport, user: string): KubeTransport => {
      const transport: KubeTransport = this.isFenced
        ? notingWrites(direct, user, note)
        : (request) => direct({ ...request, term: undefined })
      return this.#filter(link.transport(() => ({ server: name, transport })))
    }
    const { api, ready } = startControlPlane(
      host,
      { client: this.connect(host), servesMetrics: true },
      wrap,
    )
    await ready
    this.#apis.set(name, api)
  }
}

function withoutEvents(transport: KubeTransport): KubeTransport {
  return async (request) =>
    request.method !== 'GET' && /\/events\b/.test(request.path) ? bare(201) : transport(request)
}

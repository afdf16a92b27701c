import { mkdir } from 'node:fs/promises'
import { join } from 'node:path'
import { assert, seededRandom, type Random } from '../../base/index.ts'
import { connect, Credentials, type Client } from '../../client/index.ts'
import { realClock } from '../../os/index.ts'
import { http2Engine } from '../../rpc/http2/index.ts'
import type { RpcChannel } from '../../rpc/index.ts'
import {
  LocalCluster,
  type ProcessClusterOptions,
} from '../../store/process/local-cluster/index.ts'
import { OPERATION_TIMEOUT_MS, PASSWORD, ROOT } from '../workloads/index.ts'
import { MemberDiskAndClockFaults } from './faults/member-disk-and-clock-faults.ts'
import { ProxiedPeerNetwork } from './faults/proxied-peer-network.ts'
import { ATTEMPT_TIMEOUT_MS, START_TIMEOUT_MS } from './limits.ts'

/**
 * Low thresholds, so that a member that was down for a second or two needs a snapshot. They are
 * variables because an old etcd exits on an unknown flag but only warns of an unknown variable.
 */
const SNAPSHOTS = { ETCD_SNAPSHOT_COUNT: '200', ETCD_SNAPSHOT_CATCHUP_ENTRIES: '50' }
/** The lowest cost, because every client logs in again at each restarted member. */
const PASSWORDS = { ETCD_BCRYPT_COST: '4' }

/** How the members of a cluster are started. */
export interface ChaosClusterOptions extends Pick<
  ProcessClusterOptions,
  'flags' | 'members' | 'ownGroup' | 'program'
> {
  /** The URLs of modules that each member imports first. */
  readonly preloads?: readonly string[]
  /**
   * The position of a member that should not receive snapshots, since one replaces its state and
   * so frees what has leaked there. The others then keep logs of the default length for it.
   */
  readonly keepsState?: number
}

/** A cluster of member processes whose peer connections all go through proxies. */
export class ChaosCluster {
  readonly processes: LocalCluster
  readonly network: ProxiedPeerNetwork
  /** Each member's disk and clock controls, in member order. */
  readonly machines: readonly MemberDiskAndClockFaults[]
  /** Whether the run toggles auth, in which case all clients log in. */
  readonly auth: boolean
  readonly #channels: readonly RpcChannel[]
  readonly #clients: Client[] = []
  readonly #letLive: () => void

  private constructor(
    processes: LocalCluster,
    network: ProxiedPeerNetwork,
    machines: readonly MemberDiskAndClockFaults[],
    auth: boolean,
  ) {
    this.auth = auth
    this.processes = processes
    this.network = network
    this.machines = machines
    this.#channels = processes.members.map(({ spec }) => http2Engine.connect(spec.client))
    this.#letLive = processes.endWithUs()
  }

  /**
   * Starts a new cluster in `dir` and resolves when every member serves. With `program`, the
   * members are that etcd binary, and they bypass the proxies.
   */
  static async start(
    dir: string,
    { keepsState, preloads = [], ...options }: ChaosClusterOptions,
    auth: boolean,
  ): Promise<ChaosCluster> {
    const { members } = options
    const network = await ProxiedPeerNetwork.open(members)
    await mkdir(dir, { recursive: true })
    const machines = await Promise.all(
      Array.from({ length: members }, (_, at) =>
        MemberDiskAndClockFaults.open(join(dir, `m${at + 1}.clock`)),
      ),
    )
    // A short log makes a member's peers need snapshots, and never the member itself.
    const hasShortLog = (at: number): boolean => keepsState === undefined || at === keepsState
    const processes = await LocalCluster.open(dir, {
      ...options,
      environment: (at, peers) => ({
        ...(hasShortLog(at) && SNAPSHOTS),
        ...PASSWORDS,
        ...network.environment(at, peers),
        ...machines[at]?.environment(preloads),
      }),
    })
    const cluster = new ChaosCluster(processes, network, machines, auth)
    try {
      await processes.start(START_TIMEOUT_MS)
      return cluster
    } catch (error) {
      await cluster.close()
      throw error
    }
  }

  /** Each member's client URL. */
  get urls(): readonly string[] {
    return this.processes.members.map(({ spec }) => spec.client)
  }

  /** A random one of {@link urls}. */
  anyUrl(random: Random): string {
    return this.urls[random.below(this.urls.length)] ?? ''
  }

  /** Creates a client with its own connections. */
  client(seed: number, endpoints = this.urls, user: string = ROOT.user): Client {
    const client = connect({
      login: this.auth ? { user, password: PASSWORD } : undefined,
      endpoints,
      openChannel: (url) => http2Engine.connect(url),
      clock: realClock,
      random: seededRandom(seed),
      attemptTimeoutMs: ATTEMPT_TIMEOUT_MS,
    })
    this.#clients.push(client)
    return client
  }

  /** The shared connection to one member, authenticated as root. */
  async channel(at: number, loginMs = OPERATION_TIMEOUT_MS): Promise<RpcChannel> {
    const channel = this.#channels[at]
    assert(channel !== undefined, 'every member has a channel')
    const root = this.auth ? new Credentials(ROOT) : undefined
    return lent(channel, (await root?.metadata(channel, { deadlineMs: loginMs })) ?? new Map())
  }

  /** Closes and forgets the clients that were created so far. */
  closeClients(): void {
    for (const client of this.#clients.splice(0)) client.close()
  }

  /** Closes all clients and kills the members. Their data stays on disk. */
  async close(): Promise<void> {
    this.closeClients()
    for (const channel of this.#channels) channel.close()
    await Promise.all(this.processes.members.map((member) => member.kill()))
    await this.network.close()
    this.#letLive()
  }
}

/** Wraps a channel to send `metadata` with each call. Closing it leaves the connection open. */
function lent(channel: RpcChannel, metadata: ReadonlyMap<string, string>): RpcChannel {
  return {
    unary: (method, request, options) => channel.unary(method, request, { ...options, metadata }),
    stream: (method, options) => channel.stream(method, { ...options, metadata }),
    close: () => undefined,
  }
}

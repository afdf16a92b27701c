import { assert, seededRandom, sleep, type Log, type Random } from '../../../base/index.ts'
import type { AccessEvidence } from '../../judge/run-evidence.ts'
import {
  ALL_KEYS,
  KEYS,
  PASSWORD,
  ROOT,
  runClient,
  runCompactions,
  runContender,
  runDeadlineWriter,
  runLeases,
  runObserver,
  runPermissions,
  runUpkeep,
  runUser,
  tapeClientWatch,
  tapeMemberWatches,
  USERS,
  WatchRecording,
  type CompactedHistoryArchive,
  type SharedAccessLeases,
  type SendPut,
  type WatchSpec,
  type WorkloadContext,
} from '../../workloads/index.ts'
import { connect, Credentials, type Client } from '../../../client/index.ts'
import type {
  WonLockOrElection,
  LeaseWorkloadRecord,
  ElectionObserverRecord,
  ObjectEvidence,
  OperationRecord,
} from '../../judge/index.ts'
import { method } from '../../../proto/index.ts'
import { pick } from '../draw.ts'
import { CLIENTS } from './fault-kinds.ts'
import type { SimHost } from '../host.ts'
import type { SimMemberCluster } from './sim-member-cluster.ts'
import { NeighbourWorkload } from './neighbour-workload.ts'
import { MemberReplacementWorkload } from './member-replacement-workload.ts'
import { SimChannel } from '../network/rpc-channel.ts'
import type { SimWorld } from '../sim-world.ts'

interface ObjectWorkload {
  run(signal: AbortSignal): Promise<void>
  evidence(revision: number): Promise<ObjectEvidence>
}

/** `ObjectStorageWorkload` is handed in, so that the store's tests load nothing of Kubernetes. */
type ObjectWorkloadClass = new (
  clients: readonly Client[],
  log: Log,
  random: Random,
  context: WorkloadContext,
) => ObjectWorkload

/** The optional workloads besides plain key-value operations. */
export const WORKLOADS = [
  'leases',
  'locks',
  'compactions',
  'access',
  'upkeep',
  'turnover',
  'objects',
  'deadlines',
  'neighbours',
] as const

/** One of {@link WORKLOADS}. */
export type SimWorkloadName = (typeof WORKLOADS)[number]

/** The load of a run. Times are virtual milliseconds. */
export interface SimLoadPlan {
  readonly clients: number
  /** The longest pause between two operations of one client. */
  readonly thinkMs: number
  readonly workloads: readonly SimWorkloadName[]
  /** Mean time between two compactions, and between two replacements of a member. */
  readonly compactEveryMs: number
  readonly replaceEveryMs: number
}

/** The records of the optional workloads. */
export interface LoadEvidence {
  readonly leases: readonly LeaseWorkloadRecord[]
  readonly claims: readonly WonLockOrElection[]
  readonly observers: readonly ElectionObserverRecord[]
  readonly archive: CompactedHistoryArchive
  readonly access: AccessEvidence
}

const WATCH_SPECS: readonly WatchSpec[] = [
  { name: 'from 1', span: ALL_KEYS, startRevision: 1, previousAsked: true },
  { name: 'from now', span: ALL_KEYS, startRevision: 0, previousAsked: true },
  { name: 'of puts', span: ALL_KEYS, startRevision: 1, previousAsked: false, without: 'delete' },
  { name: 'of deletes', span: ALL_KEYS, startRevision: 1, previousAsked: true, without: 'put' },
]

/** Raw watches that share one stream, and so share its progress notifications. */
const SHARED_WATCH_SPECS: readonly WatchSpec[] = [
  { name: 'from 1, shared', span: ALL_KEYS, startRevision: 1, previousAsked: true },
  { name: 'from now, shared', span: { key: KEYS[0] }, startRevision: 0, previousAsked: false },
]
const SLOW_WATCH_SPEC = { name: 'slowly', span: ALL_KEYS, startRevision: 1, previousAsked: true }
/** A slow reader pauses after one message in `REST_EVERY`, for up to `REST_MS`. */
const REST_EVERY = 20
const REST_MS = 1_500
const LOGIN_MS = 2_000
/** The most watches to start at a compaction revision. */
const REST_WATCHES_MAX = 4

const putMethod = method('etcdserverpb.KV', 'Put')

/** The clients of one run, on one simulated machine that never fails. */
export class MemberSimWorkload {
  readonly records: OperationRecord[] = []
  /** All watches, which continue across faults. */
  readonly tapes: WatchRecording[] = []
  /** The watches that share one stream. */
  readonly sharedTapes = SHARED_WATCH_SPECS.map((spec) => new WatchRecording(spec))
  readonly context: WorkloadContext
  readonly turnover: MemberReplacementWorkload
  readonly objects: ObjectWorkload | undefined
  readonly neighbours: NeighbourWorkload | undefined
  readonly #host: SimHost
  readonly #cluster: SimMemberCluster
  /** Whether the run toggles auth. If so, clients log in as root unless they test access. */
  readonly #guarded: boolean
  readonly #stop = new AbortController()
  /** The watches' signal, which never aborts: they outlive the load. */
  readonly #forever = new AbortController().signal
  readonly #done: Promise<LoadEvidence>

  constructor(
    world: SimWorld,
    cluster: SimMemberCluster,
    plan: SimLoadPlan,
    Objects?: ObjectWorkloadClass,
  ) {
    const process = world.addMember(CLIENTS)
    process.start(() => {})
    this.#host = process.host
    this.#cluster = cluster
    this.#guarded = plan.workloads.includes('access')
    const { clock } = this.#host
    let ids = 0
    this.context = {
      clock,
      zero: clock.now(),
      thinkMs: plan.thinkMs,
      nextId: () => (ids += 1),
      recorder: (record) => {
        this.records.push(record)
        world.note(JSON.stringify(record))
      },
    }
    this.#watch()
    this.turnover = new MemberReplacementWorkload(cluster, this.#host, this.connect())
    const seed = world.seed * 1000
    if (plan.workloads.includes('objects')) {
      assert(Objects !== undefined, 'a plan with objects needs their workload')
      // One API server uses a single member, as an embedded one does, and lags with it.
      const servers = [this.connect(), this.connect(['m1'])]
      this.objects = new Objects(servers, this.#host.log, seededRandom(seed + 701), this.context)
    }
    if (plan.workloads.includes('neighbours')) {
      this.neighbours = new NeighbourWorkload(this.#host, cluster)
    }
    this.#done = this.#run(seed, plan)
  }

  /** Creates a client for these members. */
  connect(names: readonly string[] = this.#cluster.names, user: string = ROOT.user): Client {
    return connect({
      login: this.#guarded ? { user, password: PASSWORD } : undefined,
      endpoints: names.map((name) => this.#cluster.url(name)),
      openChannel: (url) => new SimChannel(this.#host, url),
      clock: this.#host.clock,
      random: this.#host.random,
    })
  }

  /** Opens a channel to one member. */
  channel(name: string): SimChannel {
    return new SimChannel(this.#host, this.#cluster.url(name))
  }

  /** Opens a channel to one member, authenticated as root. */
  async #rootChannel(name: string): Promise<SimChannel> {
    const channel = this.channel(name)
    if (!this.#guarded) return channel
    const metadata = await new Credentials(ROOT).metadata(channel, { deadlineMs: LOGIN_MS })
    return new SimChannel(this.#host, this.#cluster.url(name), metadata)
  }

  /** Stops the load, and resolves when all workloads have finished. */
  end(): Promise<LoadEvidence> {
    this.#stop.abort()
    return this.#done
  }

  #watch(): void {
    const { clock, random } = this.#host
    const dawdle = async (): Promise<void> => {
      if (this.#stop.signal.aborted || random.below(REST_EVERY) > 0) return
      await sleep(clock, REST_MS * random.next())
    }
    for (const spec of WATCH_SPECS) this.#tape(spec)
    this.#tape(SLOW_WATCH_SPEC, dawdle)
    this.tapes.push(...this.sharedTapes)
    const anyMember = () => this.#rootChannel(pick(random, this.#cluster.names))
    void tapeMemberWatches(anyMember, clock, this.sharedTapes, this.#forever, dawdle)
  }

  #tape(spec: WatchSpec, dawdle?: () => Promise<void>): void {
    const tape = new WatchRecording(spec)
    this.tapes.push(tape)
    void tapeClientWatch(this.connect(), this.#host.clock, tape, this.#forever, dawdle)
  }

  async #run(seed: number, plan: SimLoadPlan): Promise<LoadEvidence> {
    const { context } = this
    const { signal } = this.#stop
    const has = (workload: SimWorkloadName): boolean => plan.workloads.includes(workload)
    const randomOf = (number: number) => seededRandom(seed + number)
    const some = <Result>(count: number, from: number, run: (number: number) => Promise<Result>) =>
      Promise.all(Array.from({ length: count }, (_, at) => run(from + at)))
    const clients = some(plan.clients, 1, (number) =>
      runClient(number, this.connect(), randomOf(number - 1), context, signal),
    )
    const leases = some(has('leases') ? Math.max(plan.clients, 2) : 0, 101, (number) => {
      const { names } = this.#cluster
      // Some renewers use a single member, and keep retrying it while it is unresponsive.
      const known = number % 2 === 0 ? names : [pick(this.#host.random, names)]
      const clients = { client: this.connect(), renewer: this.connect(known) }
      return runLeases(number, clients, randomOf(number), context, signal)
    })
    const claims = some(has('locks') ? 3 : 0, 201, (number) =>
      runContender(number, this.connect(), randomOf(number), context, signal),
    )
    const observers = some(has('locks') ? 1 : 0, 301, () => runObserver(this.connect(), signal))
    const archive = has('compactions') ? this.#compact(randomOf(401), plan) : undefined
    const turned = has('turnover') ? this.turnover.run(plan.replaceEveryMs, signal) : undefined
    const access = has('access') ? this.#useAccess(randomOf) : undefined
    const kept = has('upkeep')
      ? runUpkeep(this.connect(), randomOf(601), context, signal)
      : undefined
    const writers = some(has('deadlines') ? 2 : 0, 801, (number) => {
      const members = this.#cluster.names.map((name) => this.#putSender(name))
      return runDeadlineWriter(number, members, randomOf(number), context, signal)
    })
    const flooded = this.neighbours?.disturb(signal)
    await Promise.all([clients, turned, kept, writers, flooded, this.objects?.run(signal)])
    return {
      leases: (await leases).flat(),
      claims: (await claims).flat(),
      observers: await observers,
      archive: (await archive) ?? { events: [], compactions: [], compactedAt: [] },
      access: (await access) ?? { records: [], terms: [] },
    }
  }

  #putSender(name: string): SendPut {
    const channel = this.channel(name)
    return async (request, grpcTimeout, signal) => {
      const metadata = new Map([['grpc-timeout', grpcTimeout]])
      const { header } = await channel.unary(putMethod, request, { metadata, signal })
      return header?.revision ?? 0
    }
  }

  /** Runs users whose permissions change while they make requests. */
  async #useAccess(randomOf: (number: number) => Random): Promise<AccessEvidence> {
    const { context } = this
    const { signal } = this.#stop
    const leases: SharedAccessLeases = []
    const users = USERS.map((user, at) => {
      const client = this.connect(undefined, user)
      const seat = { number: 502 + at, user, client, random: randomOf(502 + at), context }
      return runUser(seat, leases, signal)
    })
    const terms = runPermissions(this.connect(), randomOf(501), context, signal)
    return { records: (await Promise.all(users)).flat(), terms: await terms }
  }

  #compact(random: Random, { compactEveryMs }: SimLoadPlan) {
    // The first member is never replaced.
    const openChannel = () => this.#rootChannel('m1')
    const { signal } = this.#stop
    let watches = 0
    const compacted = (revision: number): void => {
      // Watch from the oldest revision that the compaction left.
      const spec = { name: 'of the rest', span: ALL_KEYS, startRevision: revision }
      if ((watches += 1) <= REST_WATCHES_MAX) this.#tape({ ...spec, previousAsked: false })
    }
    const parts = { client: this.connect(), openChannel, compacted }
    return runCompactions(parts, random, this.context, compactEveryMs, signal)
  }
}

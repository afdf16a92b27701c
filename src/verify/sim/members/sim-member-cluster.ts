import type { MemberDataDisk } from '../../../base/index.ts'
import {
  MEMBER_DEFAULTS,
  type MemberOptions,
  type RunningMember,
} from '../../../store/member/index.ts'
import { MembershipError } from '../../../store/state/membership/index.ts'
import { CLUSTER_VERSION } from '../../../store/server/index.ts'
import { bootMember } from './boot-member.ts'
import type { SimHost } from '../host.ts'
import type { SimProcessWithDisk } from './sim-process-with-disk.ts'
import type { SimWorld } from '../sim-world.ts'

/** How the members of a simulated cluster differ from etcd's defaults. */
export interface SimMemberClusterOptions {
  readonly members: number
  readonly readMode: 'safe' | 'lease'
  /** Applied entries between two truncations of the log, and those kept behind. */
  readonly snapshotCount: number
  readonly snapshotCatchupEntries: number
  /** Overrides of member options. Runs that damage disks set `mendsDisk`. */
  readonly settings: Partial<MemberOptions>
  /** Wraps each member's disk, so that tests can plant a disk that breaks its contract. */
  readonly throughDisk: (disk: MemberDataDisk) => MemberDataDisk
  /** Is called in a member's process each time that the member has started. */
  readonly onStarted: (member: RunningMember, host: SimHost) => void
}

export const MEMBER_CLUSTER_DEFAULTS: SimMemberClusterOptions = {
  members: 3,
  readMode: MEMBER_DEFAULTS.readMode,
  snapshotCount: 10_000,
  snapshotCatchupEntries: 5_000,
  settings: {},
  throughDisk: (disk) => disk,
  onStarted: () => {},
}

/** The delay before a member that exited is restarted, as by systemd. */
const RESTART_MS = 1_000

/** A cluster of members that run the production code in a simulated world. */
export class SimMemberCluster {
  readonly #world: SimWorld
  readonly #options: SimMemberClusterOptions
  readonly #running = new Map<string, RunningMember>()
  /** The peer URLs of members that have moved. */
  readonly #moved = new Map<string, string>()
  /** Members whose disk has been damaged. */
  readonly #damaged = new Set<string>()
  /** Members being removed, whose vote the removal may still need. */
  readonly #leaving = new Set<string>()
  #names: readonly string[]

  constructor(world: SimWorld, options: Partial<SimMemberClusterOptions> = {}) {
    this.#world = world
    this.#options = { ...MEMBER_CLUSTER_DEFAULTS, ...options }
    this.#names = Array.from({ length: this.#options.members }, (_, at) => `m${at + 1}`)
    for (const name of this.names) {
      world.addMember(name).start((host) => this.#boot(host, 'new'))
    }
  }

  /** The names of the current members. */
  get names(): readonly string[] {
    return this.#names
  }

  /** Starts the process of a member that has been added to the cluster. */
  join(name: string): void {
    this.#names = [...this.#names, name]
    this.#world.addMember(name).start((host) => this.#boot(host, 'existing'))
  }

  /** Stops tracking a removed member. Its process exits by itself. */
  forget(name: string): void {
    this.#names = this.#names.filter((each) => each !== name)
    this.#damaged.delete(name)
  }

  /** Forgets a member, but keeps its process running until `remove` completes. */
  async dismiss(name: string, remove: () => Promise<void>): Promise<void> {
    this.forget(name)
    this.#leaving.add(name)
    await remove()
    this.#leaving.delete(name)
  }

  /** Whether at least one member sees all current members as voters. */
  get settled(): boolean {
    return this.names.some((name) => this.#isSettled(name))
  }

  /**
   * The members whose disk may be damaged now, such that a majority stays intact. Empty during a
   * membership change. Never includes the first member, which cannot be replaced.
   */
  get expendable(): readonly string[] {
    if (!this.settled) return []
    const others = this.names.slice(1)
    const isMore = this.#damaged.size < (this.names.length - 1) >> 1
    return isMore ? others : others.filter((name) => this.#damaged.has(name))
  }

  /** The members that may be replaced, leaving an intact majority. Excludes the first member. */
  get replaceable(): readonly string[] {
    const spared = (this.names.length - 2) >> 1
    return this.names.slice(1).filter((name) => {
      const left = this.#damaged.size - (this.#damaged.has(name) ? 1 : 0)
      return left <= spared
    })
  }

  /** Records that a member's disk was damaged. */
  damaged(name: string): void {
    this.#damaged.add(name)
  }

  /** The simulated process of a member. */
  process(name: string): SimProcessWithDisk {
    return this.#world.member(name)
  }

  /** The running member of that name. Undefined while it starts or is down. */
  member(name: string): RunningMember | undefined {
    return this.process(name).running ? this.#running.get(name) : undefined
  }

  /** The name of the member that leads in the highest term, if any. */
  leader(): string | undefined {
    const leaders = this.names.filter((name) => {
      const member = this.member(name)
      return member !== undefined && member.leader() === member.identity.id
    })
    const term = (name: string): number => this.member(name)?.term() ?? 0
    return leaders.toSorted((a, b) => term(b) - term(a))[0]
  }

  /** Crashes the leader and returns its name. */
  crashLeader(): string | undefined {
    const name = this.leader()
    if (name !== undefined) this.crash(name)
    return name
  }

  crash(name: string): void {
    this.#running.delete(name)
    this.process(name).crash()
  }

  /** A member's client URL. */
  url(name: string): string {
    return clientUrl(name)
  }

  /** A member's peer URL. */
  peerUrl(name: string): string {
    return this.#moved.get(name) ?? `http://${name}:2380`
  }

  /** Changes a member's peer URL from its next start on. */
  move(name: string, peerUrl: string): void {
    this.#moved.set(name, peerUrl)
  }

  /** Whether a member sees exactly the current members as voters. */
  #isSettled(name: string): boolean {
    const member = this.member(name)
    const { length } = this.names
    return (
      member?.status().raft.conf.voters.length === length &&
      member.members().every((record) => this.names.includes(record.name))
    )
  }

  #boot(host: SimHost, initialClusterState: 'new' | 'existing'): Promise<void> {
    const { name } = host
    const { settings, readMode, snapshotCount, snapshotCatchupEntries, throughDisk } = this.#options
    const options = {
      ...MEMBER_DEFAULTS,
      mendsDisk: false,
      // Simulated leases last seconds, and most of them shall get checkpoints.
      leaseGraceSeconds: 1,
      clusterVersion: CLUSTER_VERSION,
      ...settings,
      name,
      initialClusterState,
      readMode,
      snapshotCount,
      snapshotCatchupEntries,
      initialCluster: this.names.map((each) => `${each}=${this.peerUrl(each)}`).join(','),
      listenPeerUrls: [this.peerUrl(name)],
      initialAdvertisePeerUrls: [this.peerUrl(name)],
      advertiseClientUrls: [clientUrl(name)],
    }
    return bootMember({ ...host, disk: throughDisk(host.disk) }, options, {
      started: (member) => {
        this.#running.set(name, member)
        this.#options.onStarted(member, host)
      },
      ended: (reason) => {
        this.#world.note(`${name} ends: ${reason.message}`)
        this.crash(name)
        // A removed member is not restarted.
        if (!(reason instanceof MembershipError)) this.#restartLater(name)
      },
    })
  }

  /** Restarts a member after a delay, unless it was removed or is already running. */
  #restartLater(name: string): void {
    this.#world.clock.after(RESTART_MS, () => {
      const belongs = this.names.includes(name) || this.#leaving.has(name)
      if (belongs && !this.process(name).running) this.process(name).restart()
    })
  }
}

function clientUrl(name: string): string {
  return `http://${name}:2379`
}

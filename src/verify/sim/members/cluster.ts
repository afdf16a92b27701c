import type { Disk } from '../../../base/index.ts'
import { MEMBER_DEFAULTS, type MemberOptions, type RunningMember } from '../../../member/index.ts'
import { MembershipError } from '../../../state/membership/index.ts'
import { CLUSTER_VERSION } from '../../../server/index.ts'
import { bootMember } from './boot-member.ts'
import type { SimHost } from '../host.ts'
import type { SimMember } from './sim-member.ts'
import type { World } from '../world.ts'

/** How the members of a simulated cluster differ from etcd's defaults. */
export interface MemberClusterOptions {
  readonly members: number
  readonly readMode: 'safe' | 'lease'
  /** Applied entries between two truncations of the log, and those kept behind. */
  readonly snapshotCount: number
  readonly snapshotCatchupEntries: number
  /** Other than etcd's defaults; `mendsDisk` is for runs that damage disks. */
  readonly settings: Partial<MemberOptions>
  /** What stands between a member and its disk: a way to plant the fault of a lying one. */
  readonly throughDisk: (disk: Disk) => Disk
}

export const MEMBER_CLUSTER_DEFAULTS: MemberClusterOptions = {
  members: 3,
  readMode: MEMBER_DEFAULTS.readMode,
  snapshotCount: 10_000,
  snapshotCatchupEntries: 5_000,
  settings: {},
  throughDisk: (disk) => disk,
}

/** A process that ended by itself is started again after this, as by systemd. */
const RESTART_MS = 1_000

/** Whole members on a simulated world: the code that runs in production, down to its edge. */
export class MemberCluster {
  readonly #world: World
  readonly #options: MemberClusterOptions
  readonly #running = new Map<string, RunningMember>()
  /** Peer URLs of members that no longer listen where they began. */
  readonly #moved = new Map<string, string>()
  /** Members whose disk has damaged what it kept. */
  readonly #damaged = new Set<string>()
  /** Members whose removal is asked for, and which may take their own vote. */
  readonly #leaving = new Set<string>()
  #names: readonly string[]

  constructor(world: World, options: Partial<MemberClusterOptions> = {}) {
    this.#world = world
    this.#options = { ...MEMBER_CLUSTER_DEFAULTS, ...options }
    this.#names = Array.from({ length: this.#options.members }, (_, at) => `m${at + 1}`)
    for (const name of this.names) {
      world.addMember(name).start((host) => this.#boot(host, 'new'))
    }
  }

  /** Of all that belong to it now. */
  get names(): readonly string[] {
    return this.#names
  }

  /** Starts one more process, for a member that was added at its peer URL. */
  join(name: string): void {
    this.#names = [...this.#names, name]
    this.#world.addMember(name).start((host) => this.#boot(host, 'existing'))
  }

  /** A member was removed: its process ends by itself, and nothing more is expected of it. */
  forget(name: string): void {
    this.#names = this.#names.filter((each) => each !== name)
    this.#damaged.delete(name)
  }

  /** Forgets a member while `remove` is at work: until then its process is kept running. */
  async dismiss(name: string, remove: () => Promise<void>): Promise<void> {
    this.forget(name)
    this.#leaving.add(name)
    await remove()
    this.#leaving.delete(name)
  }

  /** Whether nobody is coming or going: one member at least knows all, each with its vote. */
  get settled(): boolean {
    return this.names.some((name) => this.#isSettled(name))
  }

  /**
   * Whose disk may be damaged now: a majority must hold all that it was given. Nobody's while a
   * member comes or goes, nor ever the first one's, so that who is damaged can be replaced.
   */
  get expendable(): readonly string[] {
    if (!this.settled) return []
    const others = this.names.slice(1)
    const isMore = this.#damaged.size < (this.names.length - 1) >> 1
    return isMore ? others : others.filter((name) => this.#damaged.has(name))
  }

  /** Who may be replaced now: those who stay have a majority that is whole. The first one stays. */
  get replaceable(): readonly string[] {
    const spared = (this.names.length - 2) >> 1
    return this.names.slice(1).filter((name) => {
      const left = this.#damaged.size - (this.#damaged.has(name) ? 1 : 0)
      return left <= spared
    })
  }

  /** A member's disk has damaged something. */
  damaged(name: string): void {
    this.#damaged.add(name)
  }

  /** The simulated process of a member. */
  process(name: string): SimMember {
    return this.#world.member(name)
  }

  /** The member of the present life of that name; undefined while it starts or is down. */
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

  /** Has the leader's process crash, and answers its name. */
  crashLeader(): string | undefined {
    const name = this.leader()
    if (name !== undefined) this.crash(name)
    return name
  }

  crash(name: string): void {
    this.#running.delete(name)
    this.process(name).crash()
  }

  /** Where a member serves clients. */
  url(name: string): string {
    return clientUrl(name)
  }

  /** Where its peers reach it. */
  peerUrl(name: string): string {
    return this.#moved.get(name) ?? `http://${name}:2380`
  }

  /** From its next start on a member listens for its peers elsewhere. */
  move(name: string, peerUrl: string): void {
    this.#moved.set(name, peerUrl)
  }

  /** Whether that member knows all who belong to the cluster now, each with its vote. */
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
      started: (member) => this.#running.set(name, member),
      ended: (reason) => {
        this.#world.note(`${name} ends: ${reason.message}`)
        this.crash(name)
        // Who was removed ends for good.
        if (!(reason instanceof MembershipError)) this.#restartLater(name)
      },
    })
  }

  /** Unless it belongs to the cluster no more, or somebody was faster. */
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

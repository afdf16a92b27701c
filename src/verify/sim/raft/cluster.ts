import { EventQueue, assert, seededRandom } from '../../../base/index.ts'
import type { Random } from '../../../base/index.ts'
import type { ConfState, MemberId, Message, Raft } from '../../../store/raft/core/index.ts'
import { between, chance } from '../draw.ts'
import type { SimProcessRun } from '../sim-process-run.ts'
import { bootstrapWrite } from './bootstrap-write.ts'
import { RaftChecker } from './raft-checker.ts'
import { SimRaftMember } from './sim-raft-member.ts'
import { nameOf, SimRaftNetwork } from './sim-raft-network.ts'
import { drawProfile, TICK } from './profile.ts'
import type { RaftSimProfile } from './profile.ts'
import type { SimRaftMemberHost } from './environment.ts'
import { showMessage } from './show-message.ts'
import type { SimRunTrace } from '../sim-run-trace.ts'

/** A run's options besides its seed. */
export interface SimRaftClusterOptions {
  readonly trace?: SimRunTrace | undefined
  /** Wraps each member's core, so that tests can plant a bug for the checker to find. */
  readonly wrap?: ((raft: Raft, id: MemberId) => Raft) | undefined
  /** Overrides parts of the profile that the seed draws. */
  readonly profile?: Partial<RaftSimProfile> | undefined
}

/** A cluster of raft cores on virtual time: same seed, same run, event by event. */
export class SimRaftCluster {
  readonly random: Random
  readonly profile: RaftSimProfile
  readonly checker: RaftChecker
  readonly network: SimRaftNetwork
  readonly members = new Map<MemberId, SimRaftMember>()
  /** Counts of faults and other events, by kind. */
  readonly counts = new Map<string, number>()
  /** Called when a new term or vote of a member has just become durable. */
  onVoted: (member: SimRaftMember) => void = () => {}
  readonly #queue = new EventQueue<() => void>()
  readonly #around: SimRaftMemberHost<SimRaftMember>
  readonly #trace: SimRunTrace | undefined
  #now = 0
  #steps = 0

  constructor(seed: number, { trace, wrap, profile }: SimRaftClusterOptions = {}) {
    this.random = seededRandom(seed)
    this.profile = { ...drawProfile(this.random), ...profile }
    this.checker = new RaftChecker(this.members)
    this.#trace = trace
    this.network = new SimRaftNetwork(this.profile.weather, {
      random: this.random,
      later: (units, fire) => this.later(units, fire),
      deliver: (message) => this.#deliver(message),
      lost: (message) => this.#lost(message),
      count: (what) => this.count(what),
    })
    this.#around = {
      random: this.random,
      profile: this.profile,
      checker: this.checker,
      wrap: wrap ?? ((raft) => raft),
      later: (life, units, fire) => this.later(units, () => life.run(fire)),
      send: (message) => this.#send(message),
      voted: (member) => this.onVoted(member),
      note: (line) => this.note(line),
    }
    this.#found()
  }

  get now(): number {
    return this.#now
  }

  get steps(): number {
    return this.#steps
  }

  /** Handles the next event. */
  step(): void {
    const at = this.#queue.nextTime()
    const fire = this.#queue.pop()
    assert(at !== undefined && fire !== undefined, 'a cluster always has a next event')
    this.#now = at
    this.#steps += 1
    fire()
  }

  later(units: number, fire: () => void): void {
    this.#queue.push(this.#now + units, fire)
  }

  /** Calls `fire` repeatedly, on average every `gap` time units, while it returns true. */
  every(gap: number, fire: () => boolean): void {
    this.later(between(this.random, 1, 2 * gap), () => {
      if (fire()) this.every(gap, fire)
    })
  }

  count(what: string): void {
    this.counts.set(what, (this.counts.get(what) ?? 0) + 1)
  }

  note(line: () => string): void {
    this.#trace?.line(`${this.#now} ${line()}`)
  }

  /** Starts an empty member that waits to be added to the cluster. */
  addSpare(): SimRaftMember {
    const member = this.#create(BigInt(this.members.size + 1))
    member.start()
    return member
  }

  running(): SimRaftMember[] {
    return [...this.members.values()].filter(({ life }) => life !== undefined)
  }

  /** The newest configuration that any member has applied. Undefined at the very start. */
  conf(): ConfState | undefined {
    return this.checker.confAt(Infinity)
  }

  crash(member: SimRaftMember): void {
    this.note(() => `${member.id} crashes`)
    member.stop()
  }

  restart(member: SimRaftMember): void {
    if (member.life !== undefined) return
    this.note(() => `${member.id} starts with ${member.log.lastIndex()} durable`)
    member.start()
  }

  /** Resumes a paused process, and schedules the events that it missed, in order. */
  resume(life: SimProcessRun): void {
    for (const fire of life.resume()) this.later(0, () => life.run(fire))
  }

  #found(): void {
    const { members } = this.profile
    const ids = Array.from({ length: members }, (_, at) => BigInt(at + 1))
    const write = bootstrapWrite(ids)
    for (const id of ids) this.#create(id).log.apply(write)
    for (const member of this.members.values()) member.start()
  }

  #create(id: MemberId): SimRaftMember {
    const member = new SimRaftMember(id, this.#around, TICK)
    this.members.set(id, member)
    this.later(this.random.below(TICK), () => this.#tick(member))
    return member
  }

  #tick(member: SimRaftMember): void {
    this.later(member.tickTime, () => this.#tick(member))
    // A paused process skips its ticks, and does not catch up on resuming.
    if (member.life?.paused === false) member.act((raft) => raft.tick())
  }

  #send(message: Message): void {
    this.note(() => `  send ${showMessage(message)}`)
    this.network.send(message)
  }

  #deliver(message: Message): void {
    const member = this.members.get(message.to)
    if (member?.life === undefined) return this.#lost(message)
    member.life.run(() => {
      this.note(() => `step ${showMessage(message)}`)
      member.act((raft) => raft.step(message))
    })
    if (message.type === 'snapshot') this.#report(message, true)
  }

  #lost(message: Message): void {
    this.note(() => `  lost ${showMessage(message)}`)
    if (message.type === 'snapshot') this.#report(message, false)
    else if (chance(this.random, 0.2)) {
      this.#tell(message.from, (raft) => raft.reportUnreachable(message.to))
    } else if (chance(this.random, 0.1)) {
      // Also report peers that are only cut off: a wrong report must be harmless.
      this.#tell(message.from, (raft) => raft.reportGone(message.to))
    }
  }

  #report({ from, to }: Message, ok: boolean): void {
    this.#tell(from, (raft) => raft.reportSnapshot(to, ok))
  }

  #tell(id: MemberId, fire: (raft: Raft) => void): void {
    const member = this.members.get(id)
    const life = member?.life
    if (member === undefined || life === undefined) return
    this.later(between(this.random, 1, TICK), () => life.run(() => member.act(fire)))
  }

  /** The names of all members, for the topology. */
  names(): string[] {
    return [...this.members.keys()].map(nameOf)
  }
}

import { equalBytes, latin1ToBytes } from '../../../src/base/index.ts'
import type { MembershipRequest, RunningMember } from '../../../src/store/member/index.ts'
import { range } from '../../../src/store/state/mvcc/index.ts'
import {
  createWorld,
  SimMemberCluster,
  type SimMemberClusterOptions,
  type SimWorld,
} from '../../../src/verify/sim/index.ts'
import { plainKv, rangeOf } from '../state/mvcc/requests.ts'

const START_MS = 30_000

/** Whole members on a simulated world under a load of puts, of which it knows who was promised. */
export class SimulatedStore {
  readonly world: SimWorld
  readonly cluster: SimMemberCluster
  /** Keys whose put was acknowledged, with their values. */
  readonly acked = new Map<string, Uint8Array>()
  /** The highest revision that an acknowledgement named. */
  revision = 0
  #puts = 0

  constructor(seed: number, options: Partial<SimMemberClusterOptions>) {
    this.world = createWorld(seed)
    this.cluster = new SimMemberCluster(this.world, options)
  }

  /** The member, which must be up. */
  member(name: string): RunningMember {
    const member = this.cluster.member(name)
    if (member === undefined) throw new Error(`${name} is not up`)
    return member
  }

  /** Lets time pass until a leader is known to every member that runs. */
  async led(): Promise<RunningMember> {
    const { cluster, world } = this
    await world.runUntil(() => {
      const leader = cluster.leader()
      const id = leader === undefined ? undefined : cluster.member(leader)?.identity.id
      return id !== undefined && this.#running().every((name) => this.#follows(name, id))
    }, START_MS)
    return this.member(cluster.leader() ?? '')
  }

  /** Puts a key that nobody has put before; its answer may never come. */
  put(name: string, bytes = 100): void {
    const key = `key-${(this.#puts += 1)}`
    const value = new Uint8Array(bytes).fill(this.#puts % 256)
    const request = { put: { key: latin1ToBytes(key), value } }
    this.member(name)
      .propose(request, new AbortController().signal)
      .then(
        ({ put }) => {
          this.acked.set(key, value)
          this.revision = Math.max(this.revision, put?.header?.revision ?? 0)
        },
        () => {
          // Refused or lost: nothing was promised.
        },
      )
  }

  /** Puts `count` keys, so many at once, and waits for all of them. */
  async putAll(name: string, count: number, atOnce = 10): Promise<void> {
    for (let done = 0; done < count; done += atOnce) {
      const before = this.acked.size
      for (let at = 0; at < atOnce; at++) this.put(name)
      await this.world.runUntil(() => this.acked.size === before + atOnce, START_MS)
    }
  }

  /** Waits until `name` has all that was acknowledged; answers what is wrong with it then. */
  async faults(name: string): Promise<readonly string[]> {
    await this.world.settle(this.member(name).linearizable())
    const { store } = this.member(name)
    const faults: string[] = []
    for (const [key, value] of this.acked) {
      const [kv] = range(store, rangeOf({ key })).kvs
      const found = kv === undefined ? undefined : plainKv(kv).value
      if (found === undefined) faults.push(`${name} lost ${key}`)
      else if (!equalBytes(found, value)) faults.push(`${name} has another ${key}`)
    }
    if (store.revision < this.revision) faults.push(`${name} is back at ${store.revision}`)
    return faults
  }

  /** Has `name` asked for a change of the members; resolves with the id that it was about. */
  async change(name: string, request: MembershipRequest): Promise<bigint> {
    const changed = this.member(name).changeMembers(request, new AbortController().signal)
    const { id } = await this.world.settle(changed, START_MS)
    return id
  }

  /** Adds a member and starts it; resolves once it has its vote, or follows as a learner. */
  async grow(by: string, name: string, isLearner = false): Promise<bigint> {
    const peerURLs = [this.cluster.peerUrl(name)]
    const id = await this.change(by, { type: 'add', peerURLs, isLearner })
    this.cluster.join(name)
    await this.started(name)
    return id
  }

  /** Waits until a member that was added tells its name and has what it was added for. */
  async started(name: string): Promise<void> {
    await this.world.runUntil(() => {
      const own = this.cluster.member(name)
      const record = own?.members().find((member) => member.name === name)
      return record !== undefined && own !== undefined && (record.isLearner || this.votes(name))
    }, START_MS)
  }

  /** Whether raft counts the vote of a member, as that member knows it. */
  votes(name: string): boolean {
    const member = this.member(name)
    return member.status().raft.conf.voters.includes(member.identity.id)
  }

  /** Removes a member, and waits until its process has ended by itself. */
  async shrink(by: string, name: string): Promise<void> {
    const { id } = this.member(name).identity
    this.cluster.forget(name)
    await this.change(by, { type: 'remove', id })
    await this.world.runUntil(() => !this.cluster.process(name).running, START_MS)
  }

  /** Crashes a member that runs. */
  crash(name: string): void {
    if (this.cluster.process(name).running) this.cluster.crash(name)
  }

  restart(name: string): void {
    this.cluster.process(name).restart()
  }

  /** Waits until a member that was started is up; throws when its log and its state do not join. */
  async up(name: string): Promise<void> {
    await this.world.runUntil(() => this.cluster.member(name) !== undefined, START_MS)
    const { index, term } = this.member(name).snapshotMeta()
    const known = this.member(name).raftLog.term(index)
    if (known === term) return
    throw new Error(`${name} is at ${index} of term ${term}, which its log knows as ${known}`)
  }

  /** Lets `count` events happen, or fewer if the members are idle. */
  async events(count: number): Promise<void> {
    const end = this.world.events + count
    const quietAt = this.world.clock.now() + START_MS / 2
    const isDone = () => this.world.events >= end || this.world.clock.now() > quietAt
    await this.world.runUntil(isDone, START_MS)
  }

  #running(): readonly string[] {
    return this.cluster.names.filter((name) => this.cluster.process(name).running)
  }

  #follows(name: string, leader: bigint): boolean {
    return this.cluster.member(name)?.leader() === leader
  }
}

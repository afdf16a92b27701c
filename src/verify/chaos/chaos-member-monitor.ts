import { setMaxListeners } from 'node:events'
import { setTimeout as wait } from 'node:timers/promises'
import type { Client } from '../../client/index.ts'
import type { HashKvResponseRecord } from '../judge/index.ts'
import { method } from '../../proto/index.ts'
import type { MemberProcess } from '../../store/process/local-cluster/index.ts'
import { ignoreFaults, OPERATION_TIMEOUT_MS } from '../workloads/index.ts'
import type { ChaosCluster } from './chaos-cluster.ts'
import { HEAL_TIMEOUT_MS, LOOK_INTERVAL_MS, LOOK_TIMEOUT_MS, SAMPLE_INTERVAL_MS } from './limits.ts'
import { memberStatus } from './member-status.ts'
import { RevisionRecorder } from '../judge/revision-recorder.ts'

const hashKv = method('etcdserverpb.Maintenance', 'HashKV')
const authStatus = method('etcdserverpb.Auth', 'AuthStatus')

/** A member's observed condition. `silent`: its process runs but does not respond. */
export type ObservedMemberCondition = 'leader' | 'follower' | 'silent' | 'paused' | 'down'

/** A member's condition from `atMs` (history time) until its next record. */
export interface MemberConditionChange {
  readonly atMs: number
  readonly member: string
  readonly condition: ObservedMemberCondition
  /** The member's term, if it responded. */
  readonly term: number | undefined
}

/** A member with a client of its own, so that no poll waits for a login at another member. */
interface MonitoredMember {
  readonly member: MemberProcess
  readonly client: Client
}

/** Polls every member throughout a run, and records its condition, revisions and hashes. */
export class ChaosMemberMonitor {
  readonly stands: MemberConditionChange[] = []
  readonly hashes: HashKvResponseRecord[] = []
  readonly revisionRecorder = new RevisionRecorder()
  readonly #posts: readonly MonitoredMember[]
  readonly #zero: number
  readonly #patienceMs: number
  /** The revisions of the members that responded to their last poll. */
  readonly #revisions = new Map<MonitoredMember, number>()
  readonly #running: Promise<unknown>
  readonly #stop = new AbortController()

  /** `zero` is the `performance.now()` at which history time begins. */
  constructor(cluster: ChaosCluster, seed: number, zero: number) {
    setMaxListeners(0, this.#stop.signal)
    this.#zero = zero
    // A login needs a Raft round trip.
    this.#patienceMs = cluster.auth ? OPERATION_TIMEOUT_MS : LOOK_TIMEOUT_MS
    this.#posts = cluster.processes.members.map((member) => {
      return { member, client: cluster.client(seed, [member.spec.client]) }
    })
    const guarded = cluster.auth ? this.#posts : []
    this.#running = Promise.all([
      ...this.#posts.map((post) => this.#every(LOOK_INTERVAL_MS, () => this.#look(post))),
      ...guarded.map((post) => this.#every(SAMPLE_INTERVAL_MS, () => this.#lookAtAuth(post))),
      this.#every(SAMPLE_INTERVAL_MS, () => this.#hashCommon()),
    ])
    // `end` reports the failure.
    this.#running.catch(() => undefined)
  }

  /**
   * Hashes every member's final history, with the cluster idle at `revision`. Throws on failure.
   */
  async hashLast(revision: number): Promise<void> {
    // Ask for revision 0 (the newest): an old etcd refuses the revision of a compaction.
    await Promise.all(this.#posts.map((post) => this.#hash(post, revision, HEAL_TIMEOUT_MS, 0)))
  }

  async end(): Promise<void> {
    this.#stop.abort()
    await this.#running
  }

  async #every(intervalMs: number, act: () => Promise<void>): Promise<void> {
    const { signal } = this.#stop
    while (!signal.aborted) {
      await act()
      await wait(intervalMs, undefined, { signal }).catch(() => undefined)
    }
  }

  async #look(post: MonitoredMember): Promise<void> {
    const { client, member } = post
    const { name } = member.spec
    const atMs = performance.now() - this.#zero
    const see = this.#beginRevisionObservation('the store', member)
    const status = await memberStatus(member, client, this.#patienceMs)
    see(status?.revision)
    if (status === undefined) this.#revisions.delete(post)
    else this.#revisions.set(post, status.revision)
    const told = status?.isLeader === true ? 'leader' : 'follower'
    const condition = status === undefined ? silence(member) : told
    const term = status?.raftTerm
    const last = this.stands.findLast((stand) => stand.member === name)
    if (last?.condition === condition && last.term === term) return
    this.stands.push({ atMs, member: name, condition, term })
  }

  async #lookAtAuth({ client, member }: MonitoredMember): Promise<void> {
    const see = this.#beginRevisionObservation('auth', member)
    const options = { timeoutMs: OPERATION_TIMEOUT_MS, signal: this.#stop.signal }
    see((await ignoreFaults(client.call(authStatus, {}, options)))?.authRevision)
  }

  /** Starts an observation, which counts only if the member does not restart meanwhile. */
  #beginRevisionObservation(what: 'the store' | 'auth', member: MemberProcess) {
    const { pid, spec } = member
    return (revision: number | undefined): void => {
      if (revision === undefined || pid === undefined || member.pid !== pid) return
      const life = `${spec.name} in process ${pid}`
      this.revisionRecorder.see(what, life, revision, performance.now() - this.#zero)
    }
  }

  async #hashCommon(): Promise<void> {
    const revision = Math.min(...this.#revisions.values())
    const posts = revision < 2 ? [] : [...this.#revisions.keys()]
    // This fails harmlessly if a member has stopped or compacted meanwhile.
    await Promise.all(
      posts.map((post) => ignoreFaults(this.#hash(post, revision, OPERATION_TIMEOUT_MS))),
    )
  }

  async #hash(
    { client, member }: MonitoredMember,
    revision: number,
    timeoutMs: number,
    asked = revision,
  ): Promise<void> {
    const options = { timeoutMs, signal: this.#stop.signal }
    const { compactRevision, hash } = await client.call(hashKv, { revision: asked }, options)
    this.hashes.push({ member: member.spec.name, revision, compactRevision, hash })
  }
}

function silence({ paused, pid }: MemberProcess): ObservedMemberCondition {
  if (pid === undefined) return 'down'
  return paused ? 'paused' : 'silent'
}

import { setMaxListeners } from 'node:events'
import { setTimeout as wait } from 'node:timers/promises'
import type { Client } from '../../client/index.ts'
import type { HashRecord } from '../judge/index.ts'
import { method } from '../../proto/index.ts'
import type { MemberProcess } from '../../member/supervisor/index.ts'
import type { ChaosCluster } from './chaos-cluster.ts'
import { ignoreFaults } from '../workloads/lease-load.ts'
import {
  HEAL_TIMEOUT_MS,
  LOOK_INTERVAL_MS,
  LOOK_TIMEOUT_MS,
  OPERATION_TIMEOUT_MS,
  SAMPLE_INTERVAL_MS,
} from '../workloads/limits.ts'
import { lookAtMember } from './member-status.ts'
import { Sightings } from '../judge/sightings.ts'

const hashKv = method('etcdserverpb.Maintenance', 'HashKV')
const authStatus = method('etcdserverpb.Auth', 'AuthStatus')

/** How a member is found. `silent`: its process runs, and does not say how it stands. */
export type Condition = 'leader' | 'follower' | 'silent' | 'paused' | 'down'

/** From `atMs` on (as in the history) a member is so, until the next of the same member. */
export interface Stand {
  readonly atMs: number
  readonly member: string
  readonly condition: Condition
  /** The term that it told; undefined when it tells nothing. */
  readonly term: number | undefined
}

/** A member, and a client that knows no other: none waits for a login at one that is silent. */
interface Post {
  readonly member: MemberProcess
  readonly client: Client
}

/** Looks at every member all the time, keeps what changes, and has them hash their history. */
export class Lookout {
  readonly stands: Stand[] = []
  readonly hashes: HashRecord[] = []
  readonly sightings = new Sightings()
  readonly #posts: readonly Post[]
  readonly #zero: number
  readonly #patienceMs: number
  /** Of the members that answered when they were last asked. */
  readonly #revisions = new Map<Post, number>()
  readonly #running: Promise<unknown>
  readonly #stop = new AbortController()

  /** `zero` is the time of `performance.now()` that the history counts from. */
  constructor(cluster: ChaosCluster, seed: number, zero: number) {
    setMaxListeners(0, this.#stop.signal)
    this.#zero = zero
    // A login goes through the log.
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
    // Whoever waits for the end hears of a failure.
    this.#running.catch(() => undefined)
  }

  /** Has all members hash their history once more, now that it rests at `revision`, or throws. */
  async hashLast(revision: number): Promise<void> {
    // As the newest: by its number an old etcd refuses one that a compaction stands at.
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

  async #look(post: Post): Promise<void> {
    const { client, member } = post
    const { name } = member.spec
    const atMs = performance.now() - this.#zero
    const see = this.#beginSighting('the store', member)
    const status = await lookAtMember(member, client, this.#patienceMs)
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

  async #lookAtAuth({ client, member }: Post): Promise<void> {
    const see = this.#beginSighting('auth', member)
    const options = { timeoutMs: OPERATION_TIMEOUT_MS, signal: this.#stop.signal }
    see((await ignoreFaults(client.call(authStatus, {}, options)))?.authRevision)
  }

  /** An answer counts only where one process was there from the question on. */
  #beginSighting(what: 'the store' | 'auth', member: MemberProcess) {
    const { pid, spec } = member
    return (revision: number | undefined): void => {
      if (revision === undefined || pid === undefined || member.pid !== pid) return
      const life = `${spec.name} in process ${pid}`
      this.sightings.see(what, life, revision, performance.now() - this.#zero)
    }
  }

  async #hashCommon(): Promise<void> {
    const revision = Math.min(...this.#revisions.values())
    const posts = revision < 2 ? [] : [...this.#revisions.keys()]
    // Nothing comes of it where a member has ended or compacted meanwhile.
    await Promise.all(
      posts.map((post) => ignoreFaults(this.#hash(post, revision, OPERATION_TIMEOUT_MS))),
    )
  }

  async #hash(
    { client, member }: Post,
    revision: number,
    timeoutMs: number,
    asked = revision,
  ): Promise<void> {
    const options = { timeoutMs, signal: this.#stop.signal }
    const { compactRevision, hash } = await client.call(hashKv, { revision: asked }, options)
    this.hashes.push({ member: member.spec.name, revision, compactRevision, hash })
  }
}

function silence({ paused, pid }: MemberProcess): Condition {
  if (pid === undefined) return 'down'
  return paused ? 'paused' : 'silent'
}

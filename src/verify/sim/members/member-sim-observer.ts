import { KeelsonError } from '../../../base/index.ts'
import { RevisionRecorder } from '../../judge/revision-recorder.ts'
import type { HashKvResponseRecord } from '../../judge/index.ts'
import type { RunningMember } from '../../../store/member/index.ts'
import type { SimMemberCluster } from './sim-member-cluster.ts'
import { StampJudge } from './stamp-judge.ts'
import type { SimWorld } from '../sim-world.ts'

const LOOK_MS = 50
const HASH_MS = 2_000
const FOREVER = new AbortController().signal

/** Inspects every member's internals throughout a run, and records revisions and history hashes. */
export class MemberSimObserver {
  readonly hashes: HashKvResponseRecord[] = []
  readonly stamps: StampJudge
  readonly #world: SimWorld
  readonly #cluster: SimMemberCluster
  readonly #revisionRecorder = new RevisionRecorder()
  /** Each observed change of a member's revision. */
  readonly revisions = this.#revisionRecorder.seen
  readonly #lives = new WeakMap<RunningMember, string>()
  #lifeCount = 0

  constructor(world: SimWorld, cluster: SimMemberCluster) {
    this.#world = world
    this.#cluster = cluster
    this.stamps = new StampJudge(world.clock)
    this.#look()
    this.#hashLater()
  }

  /** Hashes the history of all running members up to their highest common revision. */
  async hash(): Promise<void> {
    const running = this.#cluster.names.flatMap((name) => this.#cluster.member(name) ?? [])
    const revision = Math.min(...running.map(({ store }) => store.revision))
    if (running.length === 0 || revision < 2) return
    await Promise.all(running.map((member) => this.#hash(member, revision)))
  }

  async #hash({ identity, upkeep }: RunningMember, revision: number): Promise<void> {
    try {
      const found = await upkeep.hashHistory(revision, FOREVER)
      this.hashes.push({ member: identity.name, ...found })
    } catch (error) {
      // The revision was compacted, or the state replaced, meanwhile.
      if (!(error instanceof KeelsonError)) throw error
    }
  }

  #hashLater(): void {
    this.#world.clock.after(HASH_MS, () => {
      void this.hash()
      this.#hashLater()
    })
  }

  #lifeOf(member: RunningMember, name: string): string {
    return this.#lives.getOrInsertComputed(
      member,
      () => `${name} in life ${(this.#lifeCount += 1)}`,
    )
  }

  #look(): void {
    for (const name of this.#cluster.names) {
      const member = this.#cluster.member(name)
      if (member === undefined) continue
      const life = this.#lifeOf(member, name)
      const atMs = this.#world.clock.now()
      this.#revisionRecorder.see('the store', life, member.store.revision, atMs)
      this.#revisionRecorder.see('auth', life, member.auth.revision, atMs)
      this.stamps.see(member.store.stamps.newest)
    }
    this.#world.clock.after(LOOK_MS, () => this.#look())
  }
}

import type { RecordChecksumMark } from '../../state/apply/index.ts'
import { decodeJson, EMPTY_BYTES, encodeJson, errorText, type Log } from '../../../base/index.ts'
import type { HistoryChecksumMark } from '../../state/mvcc/index.ts'
import { MemberError } from '../api.ts'
import { divergentMembers } from './corruption-check.ts'

/** Peer methods: fetch a member's checksums, and tell a divergent member to rebuild. */
const MARKS = 'trail/marks'
const DOUBT = 'trail/doubt'
/** The reason in the rebuild marker of a divergent member. */
export const DIFFERS = 'its state differs from that of the majority'

/** A member's running history checksums at recent revisions, and its applied index. */
export interface RecentMemberChecksums {
  readonly applied: number
  readonly marks: readonly HistoryChecksumMark[]
  /**
   * Checksums of all other records. A version that computes them differently must send them under
   * another name, or it will appear to diverge.
   */
  readonly records: readonly RecordChecksumMark[]
}

/** The members' checksums at one point, where they must be equal. */
interface ChecksumComparison {
  readonly what: string
  readonly at: { readonly revision: number } | { readonly index: number }
  readonly sums: ReadonlyMap<bigint, number>
}

export interface DivergenceCheckHost {
  readonly self: bigint
  /** The other members. */
  peers(): readonly bigint[]
  trail(): RecentMemberChecksums
  /** Resolves when all that is committed now is applied here. */
  caughtUp(): PromiseLike<void>
  ask(peer: bigint, method: string, body: Uint8Array): Promise<Uint8Array>
  /** Raises the alarm CORRUPT. */
  raise(odd: readonly bigint[]): Promise<void>
  /** The members that are rebuilding. Their CORRUPT alarm does not block writes. */
  aside(): readonly bigint[]
  setAside(member: bigint, isAside: boolean): PromiseLike<unknown>
  /** Makes this member rebuild from its peers; undefined if automatic repair is off. */
  readonly doubt: ((why: string) => Promise<void>) | undefined
}

/**
 * Compares the members' history and other records, using checksums that each member updates as it
 * writes. It is always on, since it costs one message every few seconds.
 *
 * A member that differs from the majority sets its data aside, rebuilds from its peers, and has the
 * CORRUPT alarm until it agrees again. The others keep serving: the alarm blocks writes only if
 * there is no majority, or if the divergent member does not repair itself.
 */
export class DivergenceCheck {
  readonly #log: Log
  readonly #host: DivergenceCheckHost

  constructor(log: Log, host: DivergenceCheckHost) {
    this.#log = log
    this.#host = host
  }

  /** Compares all reachable members, on the leader. */
  async run(): Promise<void> {
    const { self } = this.#host
    const peers = this.#host.peers()
    const trails = new Map<bigint, RecentMemberChecksums>()
    await Promise.all(
      peers.map(async (peer) => {
        try {
          trails.set(peer, decodeTrail(await this.#host.ask(peer, MARKS, EMPTY_BYTES)))
        } catch {
          // A peer that is down is compared when it returns.
        }
      }),
    )
    trails.set(self, this.#host.trail())
    const history = compareHistories(trails)
    const records = compareRecords(trails)
    let isEqual = true
    for (const comparison of [history, records]) {
      const odd = divergentMembers(comparison.sums, peers.length + 1)
      if (odd.length === 0) continue
      isEqual = false
      // Without a majority it is unknown which member is right, so wait until all have answered.
      if (odd[0] !== 0n || comparison.sums.size > peers.length)
        return this.#quarantine(odd, comparison)
    }
    if (!isEqual) return
    const equal = [...history.sums.keys()]
    await this.#clearAlarms([self, ...peers], equal, (id) => records.sums.has(id))
  }

  /** Answers the leader's requests; undefined for any other method. */
  answer(method: string): Promise<Uint8Array> | undefined {
    if (method === MARKS) return this.#answerMarks()
    return method === DOUBT ? this.#answerDoubt() : undefined
  }

  async #quarantine(odd: readonly bigint[], { what, at }: ChecksumComparison): Promise<void> {
    const members = odd.map((id) => id.toString(16)).join()
    this.#log.error(`the ${what} of the members differ`, { ...at, members })
    const left: bigint[] = []
    for (const id of odd) if (!(await this.#tell(id))) left.push(id)
    if (left.length > 0) await this.#host.raise(left)
    for (const id of odd) if (!left.includes(id)) await this.#host.setAside(id, true)
  }

  /** Clears the alarm of members that agree with a majority again, or have been removed. */
  async #clearAlarms(
    members: readonly bigint[],
    equal: readonly bigint[],
    isCleared: (id: bigint) => boolean,
  ): Promise<void> {
    for (const id of this.#host.aside()) {
      const agrees = equal.includes(id) && equal.length > members.length / 2 && isCleared(id)
      if (agrees || !members.includes(id)) await this.#host.setAside(id, false)
    }
  }

  async #answerMarks(): Promise<Uint8Array> {
    await this.#host.caughtUp()
    const { applied, marks, records } = this.#host.trail()
    return encodeJson({
      applied,
      marks: marks.map(({ revision, sum }) => [revision, sum]),
      allRecords: records.map(({ index, sum }) => [index, sum]),
    })
  }

  async #answerDoubt(): Promise<Uint8Array> {
    await this.#doubt()
    return EMPTY_BYTES
  }

  /** Tells a divergent member to rebuild. Returns whether it will. */
  async #tell(id: bigint): Promise<boolean> {
    if (id === 0n) return false
    try {
      if (id === this.#host.self) await this.#doubt()
      else await this.#host.ask(id, DOUBT, EMPTY_BYTES)
      return true
    } catch (error) {
      const fields = { member: id.toString(16), error: errorText(error) }
      this.#log.warn('a divergent member is not rebuilding itself', fields)
      return false
    }
  }

  async #doubt(): Promise<void> {
    const { doubt } = this.#host
    if (doubt === undefined)
      throw new MemberError('corrupt', 'automatic repair is disabled on this member')
    await doubt(DIFFERS)
  }
}

function compareHistories(trails: ReadonlyMap<bigint, RecentMemberChecksums>): ChecksumComparison {
  const { revision, sums } = comparable(trails)
  return { what: 'histories', at: { revision }, sums }
}

/** Compared by log index, because these records change without a new revision. */
function compareRecords(trails: ReadonlyMap<bigint, RecentMemberChecksums>): ChecksumComparison {
  const marks = [...trails].map(
    ([id, { records }]) =>
      [id, records.map(({ index, sum }) => ({ revision: index, sum }))] as const,
  )
  const { revision: index, sums } = newestCommon(new Map(marks))
  return { what: 'users, roles, leases, alarms or membership records', at: { index }, sums }
}

/**
 * Picks the checksums to compare. If all members have the same applied index, these are their
 * latest ones: a member that skipped or repeated an entry is at a revision that no other member has
 * a checksum for.
 */
function comparable(
  trails: ReadonlyMap<bigint, RecentMemberChecksums>,
): ReturnType<typeof newestCommon> {
  const known = [...trails].filter(([, { marks }]) => marks.length > 0)
  const isLevel = new Set(known.map(([, { applied }]) => applied)).size === 1
  if (!isLevel) return newestCommon(new Map(known.map(([id, { marks }]) => [id, marks])))
  const ends = known.flatMap(([id, { marks }]) => marks.slice(-1).map((end) => ({ id, ...end })))
  const revision = Math.max(...ends.map((end) => end.revision))
  return { revision, sums: new Map(ends.map(({ id, sum }) => [id, sum])) }
}

/** The newest of the revisions known to the most members, and their checksums at it. */
export function newestCommon(trails: ReadonlyMap<bigint, readonly HistoryChecksumMark[]>): {
  readonly revision: number
  readonly sums: ReadonlyMap<bigint, number>
} {
  const known = new Map<number, Map<bigint, number>>()
  for (const [id, marks] of trails) {
    for (const { revision, sum } of marks) {
      const sums = known.getOrInsertComputed(revision, () => new Map<bigint, number>())
      sums.set(id, sum)
    }
  }
  const best = [...known].toSorted(([a, one], [b, other]) => other.size - one.size || b - a)[0]
  return { revision: best?.[0] ?? 0, sums: best?.[1] ?? new Map<bigint, number>() }
}

function decodeTrail(bytes: Uint8Array): RecentMemberChecksums {
  const { allRecords, applied, marks } = decodeJson(bytes) ?? {}
  return {
    applied: Number(applied),
    marks: decodeMarks(marks),
    records: decodeMarks(allRecords).map(({ revision: index, sum }) => ({ index, sum })),
  }
}

function decodeMarks(marks: unknown): readonly HistoryChecksumMark[] {
  if (!Array.isArray(marks)) return []
  return marks.map((mark: readonly unknown[]) => ({
    revision: Number(mark[0]),
    sum: Number(mark[1]),
  }))
}

import { decodeJson, EMPTY_BYTES, encodeJson, errorText, type Log } from '../base/index.ts'
import type { TrailMark } from '../mvcc/index.ts'
import { MemberError } from './api.ts'
import { membersAtOdds } from './corruption-check.ts'

/** What the leader asks the others, and what it tells one that differs. */
const MARKS = 'trail/marks'
const DOUBT = 'trail/doubt'

/** What a member's history came to at some revisions, the last of them with this index applied. */
export interface Trail {
  readonly applied: number
  readonly marks: readonly TrailMark[]
}

export interface TrailCheckHost {
  readonly self: bigint
  /** The other members. */
  peers(): readonly bigint[]
  trail(): Trail
  /** Resolves when all that is committed now is applied here. */
  caughtUp(): PromiseLike<void>
  ask(peer: bigint, method: string, body: Uint8Array): Promise<Uint8Array>
  /** Raises the alarm CORRUPT. */
  raise(odd: readonly bigint[]): Promise<void>
  /** Who has the alarm CORRUPT while it rebuilds itself, which ends nobody's writing. */
  aside(): readonly bigint[]
  setAside(member: bigint, isAside: boolean): PromiseLike<unknown>
  /** Has this member taken the state of its peers; undefined where it must not. */
  readonly doubt: ((why: string) => Promise<void>) | undefined
}

/**
 * Compares what the members have ever written to history, by a sum that each keeps as it writes:
 * always on, since it costs a message every few seconds. Who differs from a majority steps aside
 * and takes the state of the others, and has the alarm CORRUPT until it agrees with them again.
 * They go on meanwhile: the alarm ends all writing only where there is no majority, or the odd one
 * does not mend itself.
 */
export class TrailCheck {
  readonly #log: Log
  readonly #host: TrailCheckHost

  constructor(log: Log, host: TrailCheckHost) {
    this.#log = log
    this.#host = host
  }

  /** The leader compares all whom it reaches. */
  async run(): Promise<void> {
    const { self } = this.#host
    const peers = this.#host.peers()
    const trails = new Map<bigint, Trail>()
    await Promise.all(
      peers.map(async (peer) => {
        try {
          trails.set(peer, decodeTrail(await this.#host.ask(peer, MARKS, EMPTY_BYTES)))
        } catch {
          // Who is down is compared when it is back.
        }
      }),
    )
    trails.set(self, this.#host.trail())
    const { revision, sums } = comparable(trails)
    const odd = membersAtOdds(sums, peers.length + 1)
    if (odd.length === 0) return this.#welcomeBack([self, ...peers], sums)
    // Two that differ do not say who is right: the others are waited for.
    if (odd[0] === 0n && sums.size <= peers.length) return
    const why = `its history differs from that of the majority at revision ${revision}`
    this.#log.error('the histories of the members differ', {
      ...{ revision, members: odd.map((id) => id.toString(16)).join() },
    })
    const left: bigint[] = []
    for (const id of odd) if (!(await this.#tell(id, why))) left.push(id)
    if (left.length > 0) await this.#host.raise(left)
    for (const id of odd) if (!left.includes(id)) await this.#host.setAside(id, true)
  }

  /** Answers a leader that compares; undefined when it asks for something else. */
  answer(method: string): Promise<Uint8Array> | undefined {
    if (method === MARKS) return this.#answerMarks()
    return method === DOUBT ? this.#answerDoubt() : undefined
  }

  /** Ends the alarm of who has the same as a majority again, or is a member no more. */
  async #welcomeBack(
    members: readonly bigint[],
    equal: ReadonlyMap<bigint, number>,
  ): Promise<void> {
    for (const id of this.#host.aside()) {
      const agrees = equal.has(id) && equal.size > members.length / 2
      if (agrees || !members.includes(id)) await this.#host.setAside(id, false)
    }
  }

  async #answerMarks(): Promise<Uint8Array> {
    await this.#host.caughtUp()
    const { applied, marks } = this.#host.trail()
    return encodeJson({ applied, marks: marks.map(({ revision, sum }) => [revision, sum]) })
  }

  async #answerDoubt(): Promise<Uint8Array> {
    await this.#doubt('its history differs from that of the majority')
    return EMPTY_BYTES
  }

  /** Whether the member that differs will mend itself. */
  async #tell(id: bigint, why: string): Promise<boolean> {
    if (id === 0n) return false
    try {
      if (id === this.#host.self) await this.#doubt(why)
      else await this.#host.ask(id, DOUBT, EMPTY_BYTES)
      return true
    } catch (error) {
      const fields = { member: id.toString(16), error: errorText(error) }
      this.#log.warn('a member that differs does not mend itself', fields)
      return false
    }
  }

  async #doubt(why: string): Promise<void> {
    const { doubt } = this.#host
    if (doubt === undefined) throw new MemberError('corrupt', 'this member does not mend its disk')
    await doubt(why)
  }
}

/**
 * Sums that must be equal. Where all have applied the same, those are their last ones: who has
 * skipped an entry, or applied it twice, stands at a revision that nobody else has a sum for.
 */
function comparable(trails: ReadonlyMap<bigint, Trail>): ReturnType<typeof newestCommon> {
  const known = [...trails].filter(([, { marks }]) => marks.length > 0)
  const isLevel = new Set(known.map(([, { applied }]) => applied)).size === 1
  if (!isLevel) return newestCommon(new Map(known.map(([id, { marks }]) => [id, marks])))
  const ends = known.flatMap(([id, { marks }]) => marks.slice(-1).map((end) => ({ id, ...end })))
  const revision = Math.max(...ends.map((end) => end.revision))
  return { revision, sums: new Map(ends.map(({ id, sum }) => [id, sum])) }
}

/** The newest revision that most of the members know, and what each of those has there. */
export function newestCommon(trails: ReadonlyMap<bigint, readonly TrailMark[]>): {
  readonly revision: number
  readonly sums: ReadonlyMap<bigint, number>
} {
  const known = new Map<number, Map<bigint, number>>()
  for (const [id, marks] of trails) {
    for (const { revision, sum } of marks) {
      const sums = known.get(revision) ?? new Map<bigint, number>()
      known.set(revision, sums.set(id, sum))
    }
  }
  const best = [...known].toSorted(([a, one], [b, other]) => other.size - one.size || b - a)[0]
  return { revision: best?.[0] ?? 0, sums: best?.[1] ?? new Map<bigint, number>() }
}

function decodeTrail(bytes: Uint8Array): Trail {
  const { applied, marks } = decodeJson(bytes) ?? {}
  // An earlier version does not say how far it is, and is left out.
  return { applied: Number(applied), marks: applied === undefined ? [] : decodeMarks(marks) }
}

function decodeMarks(marks: unknown): readonly TrailMark[] {
  if (!Array.isArray(marks)) return []
  return marks.map((mark: readonly unknown[]) => ({
    revision: Number(mark[0]),
    sum: Number(mark[1]),
  }))
}

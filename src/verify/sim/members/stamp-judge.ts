import type { Clock } from '../../../base/index.ts'
import { CLOCK_TOLERANCE_MS, type StampRun } from '../../../store/state/mvcc/index.ts'
import { isOk, type OperationRecord } from '../../judge/index.ts'
import type { MemberSimFaultKind } from './fault-kinds.ts'

/** These strike several members at once, and no time can be right if most clocks are wrong. */
const WRONG_CLOCKS: readonly MemberSimFaultKind[] = ['wallJump', 'wallStands', 'suspend']

type RevisionStamp = Pick<StampRun, 'time' | 'user'>

/** Checks the times and the authors of revisions, on samples of each member's newest one. */
export class StampJudge {
  /** The wall time at which the load starts, from which the times of its operations count. */
  readonly #epoch: number
  readonly #stamps = new Map<number, RevisionStamp>()
  readonly #disagreements = new Set<string>()

  constructor(clock: Clock) {
    this.#epoch = clock.wallTime()
  }

  see(newest: StampRun | undefined): void {
    if (newest === undefined || newest.isUpperBound) return
    const { last, time, user } = newest
    const known = this.#stamps.getOrInsertComputed(last, () => ({ time, user }))
    if (known.time === time && known.user === user) return
    this.#disagreements.add(`members disagree on the time or the author of revision ${last}`)
  }

  violations(
    records: readonly OperationRecord[],
    faults: ReadonlyMap<MemberSimFaultKind, number>,
  ): readonly string[] {
    const sorted = [...this.#stamps].sort(([a], [b]) => a - b)
    const backwards = sorted
      .filter(([, { time }], at) => time < (sorted[at - 1]?.[1].time ?? 0))
      .map(([revision]) => `the time runs backwards at revision ${revision}`)
    const hasRightClocks = !WRONG_CLOCKS.some((kind) => faults.has(kind))
    return [...this.#disagreements, ...backwards, ...(hasRightClocks ? this.#wrong(records) : [])]
  }

  #wrong(records: readonly OperationRecord[]): readonly string[] {
    return records.filter(isOk).flatMap(({ operation, outcome, invoked, returned }) => {
      const stamp = operation.type === 'put' ? this.#stamps.get(outcome.revision) : undefined
      if (stamp === undefined) return []
      const time = stamp.time - this.#epoch
      const errorMs = Math.round(Math.max(invoked - time, time - returned))
      if (errorMs <= CLOCK_TOLERANCE_MS) return []
      return [`the time of revision ${outcome.revision} is ${errorMs} ms outside its put`]
    })
  }
}

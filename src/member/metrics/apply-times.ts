import { contentOf, type ApplyOutcome } from '../../state/apply/index.ts'
import type { InternalRaftRequest } from '../../proto/index.ts'
import {
  APPLY_BUCKETS,
  DISK_BUCKETS,
  Durations,
  TTL_BUCKETS,
  type DurationFigures,
} from './durations.ts'

/** How long requests of one kind took. */
export interface OperationFigures {
  /** As etcd names it: `Put`, `LeaseGrant`. */
  readonly operation: string
  readonly success: boolean
  /** To apply, on this member, whoever has proposed them. */
  readonly applying: DurationFigures
  /** From this member's callers to their answers. */
  readonly answering: DurationFigures
}

/** Where times of one kind are noted. */
export class OperationTimes {
  readonly operation: string
  readonly success: boolean
  readonly applying = new Durations(APPLY_BUCKETS)
  readonly answering = new Durations(DISK_BUCKETS)

  constructor(operation: string, success: boolean) {
    this.operation = operation
    this.success = success
  }
}

/** Times of what is applied, by kind; the kinds that are frequent are found without a search. */
export class ApplyTimes {
  /** TTLs that leases were granted, in seconds. */
  readonly ttls = new Durations(TTL_BUCKETS)
  readonly #puts = new OperationTimes('Put', true)
  readonly #txns = new OperationTimes('Txn', true)
  readonly #others = new Map<string, OperationTimes>()

  /** Where to note what came to `outcome`. */
  of(request: InternalRaftRequest, outcome: ApplyOutcome): OperationTimes {
    const success = 'reply' in outcome
    if (success && request.put !== undefined) return this.#puts
    if (success && request.txn !== undefined) return this.#txns
    const { leaseGrant } = request
    if (success && leaseGrant !== undefined) this.ttls.note(leaseGrant.TTL * 1000)
    const operation = operationOf(request)
    const name = `${operation} ${success}`
    let times = this.#others.get(name)
    if (times === undefined) {
      this.#others.set(name, (times = new OperationTimes(operation, success)))
    }
    return times
  }

  figures(): readonly OperationFigures[] {
    return [this.#puts, this.#txns, ...this.#others.values()].map((times) => ({
      operation: times.operation,
      success: times.success,
      applying: times.applying.figures(),
      answering: times.answering.figures(),
    }))
  }
}

function operationOf(request: InternalRaftRequest): string {
  const content = contentOf(request) ?? 'unknown'
  return content.charAt(0).toUpperCase() + content.slice(1)
}

import { DurationHistogram, type DurationHistogramData } from '../../../base/index.ts'
import { contentOf, type ApplyOutcome } from '../../state/apply/index.ts'
import type { InternalRaftRequest } from '../../../proto/index.ts'
import { APPLY_BUCKETS, DISK_BUCKETS, TTL_BUCKETS } from './buckets.ts'

/** The durations of one kind of request. */
export interface OperationMetrics {
  /** As etcd names it: `Put`, `LeaseGrant`. */
  readonly operation: string
  readonly success: boolean
  /** The time to apply on this member, whichever member proposed the request. */
  readonly applying: DurationHistogramData
  /** The time from arrival to answer, for requests made on this member. */
  readonly answering: DurationHistogramData
}

/** The histograms for one kind of request. */
export class RequestKindHistograms {
  readonly operation: string
  readonly success: boolean
  readonly applying = new DurationHistogram(APPLY_BUCKETS)
  readonly answering = new DurationHistogram(DISK_BUCKETS)

  constructor(operation: string, success: boolean) {
    this.operation = operation
    this.success = success
  }
}

/** Apply durations by kind of request. Successful puts and transactions skip the map lookup. */
export class ApplyTimes {
  /** The TTLs of granted leases, in seconds. */
  readonly ttls = new DurationHistogram(TTL_BUCKETS)
  readonly #puts = new RequestKindHistograms('Put', true)
  readonly #txns = new RequestKindHistograms('Txn', true)
  readonly #others = new Map<string, RequestKindHistograms>()

  /** The histograms for this request and outcome. */
  of(request: InternalRaftRequest, outcome: ApplyOutcome): RequestKindHistograms {
    const success = 'reply' in outcome
    if (success && request.put !== undefined) return this.#puts
    if (success && request.txn !== undefined) return this.#txns
    const { leaseGrant } = request
    if (success && leaseGrant !== undefined) this.ttls.note(leaseGrant.TTL * 1000)
    const operation = operationOf(request)
    const name = `${operation} ${success}`
    let times = this.#others.get(name)
    if (times === undefined) {
      this.#others.set(name, (times = new RequestKindHistograms(operation, success)))
    }
    return times
  }

  metrics(): readonly OperationMetrics[] {
    return [this.#puts, this.#txns, ...this.#others.values()].map((times) => ({
      operation: times.operation,
      success: times.success,
      applying: times.applying.snapshot(),
      answering: times.answering.snapshot(),
    }))
  }
}

function operationOf(request: InternalRaftRequest): string {
  const content = contentOf(request) ?? 'unknown'
  return content.charAt(0).toUpperCase() + content.slice(1)
}

import type { EventHistory } from './event-history.ts'
import { inSpan, isOk, type OkRecord, type OperationRecord } from './history.ts'
import { showRecord } from './show-record.ts'
import { violation, type Violation } from './violation.ts'

/** A grant or a renewal that was answered. Times as in {@link OperationRecord}. */
export interface LeaseRenewal {
  readonly asked: number
  readonly returned: number
  /** What was promised, counted from some moment between the two. */
  readonly ttlMs: number
}

/** One lease with one key, which nobody else writes. */
export interface LeaseRecord {
  readonly key: string
  /** When the key was acknowledged. */
  readonly attached: number
  /** The grant first. */
  readonly renewals: readonly LeaseRenewal[]
  /** When a revocation was acknowledged, if one was. */
  readonly revoked: number | undefined
}

/**
 * Whether leases kept their promise: a key is there as long as the last renewal gave it, and gone
 * once its lease was revoked, or, at the end of a history that waited for it, has run out.
 * `drift` is how much faster than the clients' a member's clock may have run, 0.1 for a tenth.
 */
export function judgeLeases(
  leases: readonly LeaseRecord[],
  records: readonly OperationRecord[],
  history: EventHistory,
  drift: number,
): Violation[] {
  const reads = records.filter(isOk).filter(isCurrentRead)
  return leases.flatMap((lease) => {
    const own = reads.filter(
      ({ operation, invoked }) =>
        operation.type === 'range' && inSpan(operation, lease.key) && invoked > lease.attached,
    )
    return judgeOne(lease, own, history, drift) ?? []
  })
}

function judgeOne(
  lease: LeaseRecord,
  reads: readonly OkRecord[],
  history: EventHistory,
  drift: number,
): Violation | undefined {
  const { key, revoked } = lease
  for (const read of reads) {
    const found = read.outcome.kvs?.some((kv) => kv.key === key) === true
    const gone = revoked !== undefined && read.invoked > revoked
    if (found && gone) {
      const sentence = `key ${key} outlived its lease, revoked at ${revoked.toFixed(2)} ms`
      return violation('leaseLivesOn', sentence, [showRecord(read)])
    }
    // Whoever revokes ends it at some moment before the answer.
    if (found || revoked !== undefined) continue
    const due = aliveUntil(lease, read.invoked, drift)
    if (read.returned >= due) continue
    const sentence = `key ${key} is gone, its lease was to last until ${due.toFixed(2)} ms`
    return violation('leaseEndedEarly', sentence, [showRecord(read)])
  }
  if (history.get(key, history.lastRevision) === undefined) return undefined
  return violation('leaseLivesOn', `key ${key} is still there at the end`, [])
}

/** By what had been promised before `time`, the earliest end that there may be. */
function aliveUntil({ renewals }: LeaseRecord, time: number, drift: number): number {
  const before = renewals.filter(({ returned }) => returned < time)
  return Math.max(...before.map(({ asked, ttlMs }) => asked + ttlMs / (1 + drift)))
}

function isCurrentRead({ operation }: OkRecord): boolean {
  return operation.type === 'range' && !operation.serializable && operation.revision === 0
}

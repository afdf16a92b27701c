import { inSpan, isOk, spansSeen, writesOf, type OperationRecord } from './history.ts'

import { listIn } from './list-in.ts'

/** The value of a register; null is an absent key. */
export type RegisterValue = string | null

/**
 * One operation's effect on one key, without revisions: if the register holds `reads` (undefined:
 * any value), it becomes `writes` (undefined: unchanged). `returned` is Infinity if the outcome is
 * unknown. After `settled`, it no longer matters whether the step took effect.
 */
export interface RegisterStep {
  readonly invoked: number
  readonly returned: number
  readonly settled: number
  readonly reads: RegisterValue | undefined
  readonly writes: RegisterValue | undefined
  readonly record: OperationRecord
}

/** All keys that operations name or have seen, in order. */
export function keysOf(records: readonly OperationRecord[]): string[] {
  const keys = new Set<string>()
  for (const { operation, outcome } of records) {
    for (const write of writesOf(operation)) keys.add(write.key)
    if (outcome.type === 'ok') for (const { key } of outcome.kvs ?? []) keys.add(key)
  }
  return [...keys].toSorted()
}

/**
 * Projects a history onto one key. Serializable reads, past reads and failed operations are left
 * out. A multi-key operation becomes one step per key, which is a weaker requirement, so any
 * violation found is also one of the full history.
 */
export function registerSteps(records: readonly OperationRecord[], key: string): RegisterStep[] {
  const steps = records.flatMap((record) => stepOf(record, key) ?? [])
  return withoutUnseen(steps)
}

function stepOf(record: OperationRecord, key: string): RegisterStep | undefined {
  const { operation, outcome, invoked } = record
  if (outcome.type === 'fail') return undefined
  if (operation.type === 'range' && (operation.serializable || operation.revision > 0)) {
    return undefined
  }
  const happened = outcome.type === 'unknown' || outcome.succeeded
  const written = happened ? writtenValue(record, key) : undefined
  const reads = readValue(record, key)
  if (written === undefined && (reads === undefined || !isOk(record))) return undefined
  const returned = isOk(record) ? record.returned : Infinity
  return { invoked, returned, settled: returned, reads, writes: written, record }
}

function writtenValue({ operation }: OperationRecord, key: string): RegisterValue | undefined {
  let written: RegisterValue | undefined
  for (const write of writesOf(operation)) {
    if (write.type === 'put' && write.key === key) written = write.value
    if (write.type === 'delete' && inSpan(write, key)) written = null
  }
  return written
}

/** The value that the key must have had just before the operation, if that is known. */
function readValue(
  { operation, outcome }: OperationRecord,
  key: string,
): RegisterValue | undefined {
  const happened = outcome.type === 'unknown' || (outcome.type === 'ok' && outcome.succeeded)
  if (operation.type === 'txn' && happened) {
    for (const condition of operation.conditions) {
      if (condition.key !== key) continue
      if (condition.type === 'value') return condition.value
      if (condition.revision === 0) return null
    }
    return undefined
  }
  if (outcome.type !== 'ok' || outcome.kvs === undefined) return undefined
  const speaksOf = spansSeen(operation, outcome.succeeded).some((span) => inSpan(span, key))
  if (!speaksOf) return undefined
  return outcome.kvs.find((state) => state.key === key)?.value ?? null
}

/**
 * Drops writes of unknown outcome whose value was never read. Such a write can only be overwritten
 * unread, so any valid order stays valid without it. For the same reason, a write that was read is
 * settled once its last reader is.
 */
function withoutUnseen(steps: readonly RegisterStep[]): RegisterStep[] {
  const readers = new Map<RegisterValue | undefined, RegisterStep[]>()
  for (const step of steps) listIn(readers, step.reads).push(step)
  const settled = new Map<RegisterStep, number>()
  const settle = (step: RegisterStep): number => {
    if (step.returned !== Infinity || step.writes === null) return step.returned
    const known = settled.get(step)
    if (known !== undefined) return known
    // A cycle of swaps that depend on each other never settles.
    settled.set(step, Infinity)
    const times = (readers.get(step.writes) ?? []).map(settle)
    settled.set(step, Math.max(...times))
    return Math.max(...times)
  }
  return steps
    .map((step) => ({ ...step, settled: settle(step) }))
    .filter((step) => step.settled > step.invoked)
}

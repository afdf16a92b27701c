import { hasEffect, isOk, type OperationRecord } from '../judge/index.ts'
import { CLIENTS_MAX } from '../workloads/limits.ts'

/** The number of the client that makes the last change of a history. */
export const LAST_CLIENT = 0

/** A time, in milliseconds as in the history. */
export interface Stretch {
  readonly fromMs: number
  readonly toMs: number
}

/** How the clients fared in a slice of the run. Latencies are of those that were answered. */
export interface ServiceSlice extends Stretch {
  readonly ok: number
  readonly errors: number
  readonly p50Ms: number | undefined
  readonly worstMs: number | undefined
}

/** Milliseconds. */
export function lengthOf({ fromMs, toMs }: Stretch): number {
  return toMs - fromMs
}

/**
 * What tells how the cluster served. Not the put that ends a history; not what clients of leases
 * and locks record, who mostly wait; not what was rightly refused for being compacted.
 */
export function steadyLoad(records: readonly OperationRecord[]): readonly OperationRecord[] {
  return records
    .filter(({ client }) => client !== LAST_CLIENT && client <= CLIENTS_MAX)
    .filter(({ outcome }) => outcome.type === 'ok' || !outcome.error.includes('compacted'))
}

/** Times longer than `longerThanMs` in which no write was acknowledged though clients asked. */
export function writeGaps(
  records: readonly OperationRecord[],
  longerThanMs: number,
): readonly Stretch[] {
  const load = steadyLoad(records)
  if (load.length === 0) return []
  const writes = load.filter(isOk).filter(hasEffect)
  const begin = load.reduce((first, { invoked }) => Math.min(first, invoked), Infinity)
  const end = load.reduce((last, { returned }) => Math.max(last, returned), 0)
  const times = [begin, ...writes.map(({ returned }) => returned), end].toSorted((a, b) => a - b)
  return times
    .map((toMs, at) => ({ fromMs: times[at - 1] ?? toMs, toMs }))
    .filter((gap) => lengthOf(gap) > longerThanMs)
}

/** Cuts [0, endMs) into `count` slices; an operation belongs to the one in which it ended. */
export function serviceSlices(
  records: readonly OperationRecord[],
  endMs: number,
  count: number,
): readonly ServiceSlice[] {
  const widthMs = endMs / count
  const ended = Array.from({ length: count }, (): OperationRecord[] => [])
  for (const record of steadyLoad(records))
    ended[Math.floor(record.returned / widthMs)]?.push(record)
  return ended.map((all, at) => {
    const answered = all.filter(isOk)
    const took = answered
      .map(({ invoked, returned }) => returned - invoked)
      .toSorted((a, b) => a - b)
    return {
      fromMs: at * widthMs,
      toMs: (at + 1) * widthMs,
      ok: answered.length,
      errors: all.length - answered.length,
      p50Ms: took[Math.floor(took.length / 2)],
      worstMs: took.at(-1),
    }
  })
}

import { violation, type Violation } from './violation.ts'

/** How a cluster came back to work, from the end of its last fault on. Milliseconds. */
export interface RecoveryRecord {
  /** Until a write was acknowledged; undefined: none was, as long as somebody looked. */
  readonly servedMs: number | undefined
  /** Until all members had come to the same revision; undefined: they had not. */
  readonly agreedMs: number | undefined
}

/** Whether a healed cluster took a write, and its members agreed, within `boundMs`. */
export function judgeRecovery(
  { agreedMs, servedMs }: RecoveryRecord,
  boundMs: number,
): Violation[] {
  const ways = [
    ['no write was acknowledged', servedMs],
    ['the members did not agree', agreedMs],
  ] as const
  return ways.flatMap(([what, tookMs]) => {
    if (tookMs !== undefined && tookMs <= boundMs) return []
    const when = tookMs === undefined ? 'never' : `after ${tookMs.toFixed(0)} ms`
    const sentence = `${what} within ${boundMs} ms of the last fault`
    return violation('notRecovered', sentence, [`it came ${when}`])
  })
}

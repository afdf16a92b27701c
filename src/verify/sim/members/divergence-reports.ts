import { TWO_STORES } from '../../../base/index.ts'

/**
 * Finds divergence reports in the members' logs. No fault should make members diverge, and a
 * diverged member repairs itself before the judges could notice.
 */
export function divergenceReports(trace: readonly string[]): readonly string[] {
  return trace.filter((line) =>
    [' of the members differ', TWO_STORES].some((text) => line.includes(text)),
  )
}

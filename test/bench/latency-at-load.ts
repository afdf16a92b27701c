import type { Case } from './case.ts'
import { generateAt, measureAt } from './load/load-figures.ts'
import type { LoadKind } from './load/load-spec.ts'

/** The offered load, as a share of the reference's peak throughput. */
export const OFFERED_SHARE = 0.7
const MOST_IN_FLIGHT = [100, 1000] as const

/**
 * Measures latency at the same offered load for all contenders: a share of the reference's peak
 * throughput, which is measured first. The load is open-loop.
 */
export function latencyAtLoad(kind: LoadKind): Case['prepare'] {
  return async (reference, times) => {
    let most = 0
    for (const inFlight of MOST_IN_FLIGHT) {
      const { calls, seconds } = await generateAt(kind, { inFlight }, reference, times)
      most = Math.max(most, calls / seconds)
    }
    return measureAt(kind, { rate: OFFERED_SHARE * most })
  }
}

import type { KeyRewind, RewindOutcome } from '../../../../client/index.ts'
import type { KeyDifference, KeyRewindOutcome, KeyRewindPlan } from '../../../protocol/index.ts'
import { differenceOf, listedKey } from './difference.ts'

/** The keys that one list names. */
const KEYS_MAX = 500

/** A plan with its first keys. */
export async function describePlan(plan: KeyRewind): Promise<KeyRewindPlan> {
  const { plannedAt, counts, transactions } = plan
  const keys: KeyDifference[] = []
  const leaseEnded: string[] = []
  const keysWanted = Math.min(counts.create + counts.update + counts.delete, KEYS_MAX)
  const endedWanted = Math.min(counts.leaseEnded, KEYS_MAX)
  for await (const { type, key, current, past } of plan.steps()) {
    if (type === 'leaseEnded') {
      if (leaseEnded.length < endedWanted) leaseEnded.push(listedKey(key))
    } else if (keys.length < keysWanted) {
      keys.push(differenceOf(type, key, current?.value, past?.value))
    }
    if (keys.length === keysWanted && leaseEnded.length === endedWanted) break
  }
  return { plannedAt, counts, transactions, keys, leaseEnded }
}

/** An outcome with its first skipped keys. */
export function describeOutcome({ rewound, skipped }: RewindOutcome): KeyRewindOutcome {
  const first = skipped
    .slice(0, KEYS_MAX)
    .map(({ key, reason }) => ({ key: listedKey(key), reason }))
  return { rewound, skipped: first, skippedCount: skipped.length }
}

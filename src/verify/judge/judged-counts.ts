import type { HashKvResponseRecord } from './hash-judge.ts'
import { isRolloutKey } from './rollout-keys.ts'
import type { RunEvidence } from './run-evidence.ts'

/** The counts, keyed by their name in JSON results. */
const COUNTS = {
  leases: ({ leases = [] }) => leases.length,
  locks: ({ claims = [] }) => claims.length,
  'observed leaders': ({ observers = [] }) => observers.flatMap(({ seen }) => seen).length,
  compactions: ({ compactions = [] }) => compactions.length,
  'final states': ({ members }) => members.length,
  'compared hashes': ({ hashes = [] }) => comparisons(hashes),
  'seen revisions': ({ revisions = [] }) => revisions.length,
  recoveries: ({ recovery }) => (recovery === undefined ? 0 : 1),
  'given accesses': (evidence) => accesses(evidence, 'given'),
  'refused accesses': (evidence) => accesses(evidence, 'refused'),
  'object writes': ({ objects }) => objects?.writes.length ?? 0,
  'object lists': ({ objects }) => objects?.lists.length ?? 0,
  'object events': ({ objects }) => objects?.watches.flatMap(({ told }) => told).length ?? 0,
  'rollout changes': ({ members }) => members[0]?.events.filter(isRolloutKey).length ?? 0,
} satisfies Record<string, (evidence: RunEvidence) => number>

/** How much evidence each judge had, so that a report reveals a judge that had none. */
export type JudgedEvidenceCounts = Readonly<Record<keyof typeof COUNTS, number>>

/** Counts the evidence of one run. */
export function countJudged(evidence: RunEvidence): JudgedEvidenceCounts {
  return tally((name) => COUNTS[name](evidence))
}

/** Adds up the counts of several runs. */
export function sumJudged(runs: readonly JudgedEvidenceCounts[]): JudgedEvidenceCounts {
  return tally((name) => runs.reduce((sum, judged) => sum + judged[name], 0))
}

function tally(count: (name: keyof JudgedEvidenceCounts) => number): JudgedEvidenceCounts {
  const names = Object.keys(COUNTS) as (keyof JudgedEvidenceCounts)[]
  return Object.fromEntries(names.map((name) => [name, count(name)])) as JudgedEvidenceCounts
}

/** Counts only hashes that can be compared with another member's hash of the same range. */
function comparisons(hashes: readonly HashKvResponseRecord[]): number {
  const partOf = ({ compactRevision, revision }: HashKvResponseRecord) =>
    `${compactRevision}..${revision}`
  const told = new Set(hashes.map((each) => `${each.member} ${partOf(each)}`))
  return told.size - new Set(hashes.map(partOf)).size
}

function accesses({ access }: RunEvidence, wanted: 'given' | 'refused'): number {
  return access?.records.filter(({ outcome }) => outcome === wanted).length ?? 0
}

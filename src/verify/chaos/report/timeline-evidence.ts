import { readFile } from 'node:fs/promises'
import { join } from 'node:path'
import type { OperationRecord, JudgedWatchHistory } from '../../judge/index.ts'
import type { InjectedFault, TimelineMilestone } from '../faults/fault-runner.ts'
import type { MemberConditionChange } from '../chaos-member-monitor.ts'
import { readLines } from '../rejudge.ts'
import { missingEvidence, type ChaosResult } from '../result.ts'

/** The timeline's file name in a run's directory. */
export const TIMELINE_FILE = 'timeline.html'

/** The data from which a timeline is drawn. */
export interface TimelineEvidence {
  readonly result: ChaosResult
  readonly records: readonly OperationRecord[]
  readonly watches: readonly JudgedWatchHistory[]
  readonly faults: readonly InjectedFault[]
  readonly stands: readonly MemberConditionChange[]
  readonly notes: readonly TimelineMilestone[]
}

/** Earlier releases saved no `inconclusive`. */
type SavedChaosResult = Omit<ChaosResult, 'inconclusive'> & Partial<ChaosResult>

/** Reads the saved evidence of a run. */
export async function readEvidence(dir: string): Promise<TimelineEvidence> {
  const saved = JSON.parse(await readFile(join(dir, 'result.json'), 'utf8')) as SavedChaosResult
  const records = await readLines<OperationRecord>(join(dir, 'history.jsonl'))
  return {
    result: { inconclusive: missingEvidence(records), ...saved },
    records,
    // A run that failed before judging saved no watches.
    watches: await readLines<JudgedWatchHistory>(join(dir, 'watches.jsonl')).catch(() => []),
    faults: await readLines(join(dir, 'faults.jsonl')),
    stands: await readLines(join(dir, 'members.jsonl')),
    notes: await readLines(join(dir, 'notes.jsonl')),
  }
}

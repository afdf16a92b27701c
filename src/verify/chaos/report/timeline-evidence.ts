import { readFile } from 'node:fs/promises'
import { join } from 'node:path'
import type { OperationRecord, WatchRecord } from '../../judge/index.ts'
import type { FaultHit, Note } from '../faults/fault-runner.ts'
import type { ConditionChange } from '../monitor.ts'
import { readLines } from '../rejudge.ts'
import { missingEvidence, type ChaosResult } from '../result.ts'

/** The timeline's file name in a run's directory. */
export const TIMELINE_FILE = 'timeline.html'

/** The data from which a timeline is drawn. */
export interface TimelineEvidence {
  readonly result: ChaosResult
  readonly records: readonly OperationRecord[]
  readonly watches: readonly WatchRecord[]
  readonly faults: readonly FaultHit[]
  readonly stands: readonly ConditionChange[]
  readonly notes: readonly Note[]
}

/** Earlier releases saved no `inconclusive`. */
type SavedResult = Omit<ChaosResult, 'inconclusive'> & Partial<ChaosResult>

/** Reads the saved evidence of a run. */
export async function readEvidence(dir: string): Promise<TimelineEvidence> {
  const saved = JSON.parse(await readFile(join(dir, 'result.json'), 'utf8')) as SavedResult
  const records = await readLines<OperationRecord>(join(dir, 'history.jsonl'))
  return {
    result: { inconclusive: missingEvidence(records), ...saved },
    records,
    // A run that failed before judging saved no watches.
    watches: await readLines<WatchRecord>(join(dir, 'watches.jsonl')).catch(() => []),
    faults: await readLines(join(dir, 'faults.jsonl')),
    stands: await readLines(join(dir, 'members.jsonl')),
    notes: await readLines(join(dir, 'notes.jsonl')),
  }
}

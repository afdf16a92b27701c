import { readFile } from 'node:fs/promises'
import { join } from 'node:path'
import type { OperationRecord, WatchRecord } from '../../judge/index.ts'
import type { FaultHit, Note } from '../faults/fault-runner.ts'
import type { Stand } from '../monitor.ts'
import { readLines } from '../rejudge.ts'
import type { ChaosResult } from '../run.ts'

/** In the directory of a run. */
export const TIMELINE_FILE = 'timeline.html'

/** All that the timeline of a run is drawn from. */
export interface TimelineEvidence {
  readonly result: ChaosResult
  readonly records: readonly OperationRecord[]
  readonly watches: readonly WatchRecord[]
  readonly faults: readonly FaultHit[]
  readonly stands: readonly Stand[]
  readonly notes: readonly Note[]
}

/** Reads what a run has left in its directory. */
export async function readEvidence(dir: string): Promise<TimelineEvidence> {
  const result = JSON.parse(await readFile(join(dir, 'result.json'), 'utf8')) as ChaosResult
  return {
    result,
    records: await readLines(join(dir, 'history.jsonl')),
    // A run that came to no end was not judged.
    watches: await readLines<WatchRecord>(join(dir, 'watches.jsonl')).catch(() => []),
    faults: await readLines(join(dir, 'faults.jsonl')),
    stands: await readLines(join(dir, 'members.jsonl')),
    notes: await readLines(join(dir, 'notes.jsonl')),
  }
}

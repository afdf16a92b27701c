import { readFile } from 'node:fs/promises'
import { join } from 'node:path'
import {
  decodeRecords,
  type HistoryEvent,
  type FinalMemberState,
  type JudgedWatchHistory,
} from '../judge/index.ts'
import { judgeRun, type RunVerdict } from '../judge/judge-run.ts'
import { judgeRollout } from '../judge/rollout-judge.ts'
import type { RunEvidence } from '../judge/run-evidence.ts'
import { missingEvidence, type ChaosRunFindings } from './result.ts'

/** Judges the saved evidence of a run again, for example after a judge has changed. */
export async function rejudge(
  dir: string,
): Promise<RunVerdict & Pick<ChaosRunFindings, 'inconclusive'>> {
  const records = decodeRecords(await readFile(join(dir, 'history.jsonl'), 'utf8'))
  const events = await readLines<HistoryEvent>(join(dir, 'events.jsonl'))
  const watches = await readLines<JudgedWatchHistory>(join(dir, 'watches.jsonl'))
  const text = await readFile(join(dir, 'promises.json'), 'utf8')
  const promises = JSON.parse(text, withInfinity) as Partial<RunEvidence>
  // The first member is saved without its events, which are in events.jsonl.
  const states = await readLines<Omit<FinalMemberState, 'events'>>(join(dir, 'states.jsonl'))
  const members = states.map((state) => ({ events, ...state }))
  const verdict = judgeRun({ ...promises, records, watches, members })
  const violations = [...verdict.violations, ...judgeRollout(members[0]?.events ?? [])]
  return { ...verdict, violations, inconclusive: missingEvidence(records) }
}

/** JSON stores Infinity as null. It is the revision of an unacknowledged permission change. */
function withInfinity(_: string, value: unknown): unknown {
  return value ?? Infinity
}

/** The values of a file of JSON lines. */
export async function readLines<T>(file: string): Promise<T[]> {
  const text = await readFile(file, 'utf8')
  const lines = text.split('\n').filter((line) => line !== '')
  return lines.map((line) => JSON.parse(line) as T)
}

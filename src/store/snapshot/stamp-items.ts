import { bytesToLatin1, type StateMachineBackend } from '../../base/index.ts'
import { MvccError, type StampRun } from '../state/mvcc/index.ts'
import { decodeStampPage, RevisionStamps } from '../state/mvcc/index.ts'
import { damagedBackup } from './errors.ts'

/** The runs in the pages of a backup, in order. Throws `damaged`. */
export function* stampRunsIn(pages: Iterable<{ readonly value: Uint8Array }>): Generator<StampRun> {
  let before: StampRun | undefined
  for (const { value } of pages) {
    for (const run of decodePage(value)) {
      const follows = before === undefined || (run.first > before.last && run.time >= before.time)
      if (!follows) throw damagedBackup(`the time of revision ${run.first}`)
      yield (before = run)
    }
  }
}

/** Makes runs searchable. They take a few bytes each. */
export function stampsOf(runs: Iterable<StampRun>): RevisionStamps {
  const stamps = new RevisionStamps(memoryBackend(new Map()))
  for (const run of runs) stamps.addRun(run)
  return stamps
}

/** A backend over a map by latin1 key, which is never flushed. */
export function memoryBackend(records: Map<string, Uint8Array>): StateMachineBackend {
  return {
    get: (key) => records.get(bytesToLatin1(key)),
    put: (key, value) => void records.set(bytesToLatin1(key), value),
    del: (key) => void records.delete(bytesToLatin1(key)),
    beforeFlush: () => {},
  }
}

function decodePage(page: Uint8Array): readonly StampRun[] {
  try {
    return decodeStampPage(page)
  } catch (cause) {
    throw cause instanceof MvccError ? damagedBackup('a page of times', cause) : cause
  }
}

import { test } from 'tap'
import { RecordJournal } from '../../../../src/store/state/apply/record-journal.ts'

const NO_BACKEND = { get: () => undefined, put() {}, del() {}, beforeFlush() {} }

test('the journal of leases and users forgets what precedes the history of keys', (t) => {
  const journal = new RecordJournal(NO_BACKEND)
  journal.keep()
  const change = (index: number, revision: number, keptRevision: number): void => {
    journal.put(Uint8Array.of(index), Uint8Array.of(1))
    journal.seal({ index, revision, time: 0, isCheckpoint: false }, keptRevision)
  }
  const indexesAfter = (from: number) => journal.after(from)?.map(({ index }) => index)
  change(1, 5, -1)
  change(2, 6, -1)
  t.same(indexesAfter(0), [1, 2])
  change(3, 9, 6)
  t.same(indexesAfter(1), [2, 3], 'a backup at the kept revision can still continue')
  t.equal(indexesAfter(0), undefined, 'an older one is told that changes are missing')
  t.end()
})

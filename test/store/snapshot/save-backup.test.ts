import { createHash } from 'node:crypto'
import { readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'tap'
import { saveBackup } from '../../../src/store/snapshot/index.ts'
import { temporaryDir } from '../../harness/processes.ts'

/** A snapshot of two pieces of `letter`, of which the second waits for `go`. */
async function* snapshotOf(letter: string, go: Promise<void>) {
  const blob = Buffer.alloc(1024 * 1024, letter)
  const piece = { remainingBytes: 0, version: '' }
  yield { ...piece, blob }
  await go
  yield { ...piece, blob }
  const sum = createHash('sha256').update(blob).update(blob).digest()
  yield { ...piece, blob: sum }
}

test("an earlier, slower snapshot save does not overwrite a later one's file", async (t) => {
  const dir = temporaryDir(t)
  const path = join(dir, 'backup.db')
  const begun = Promise.withResolvers<void>()
  const go = Promise.withResolvers<void>()
  const slow = saveBackup(snapshotOf('a', go.promise), path, () => begun.resolve())
  await begun.promise
  await saveBackup(snapshotOf('b', Promise.resolve()), path, () => {})
  go.resolve()
  await t.rejects(slow, { code: 'busy' })
  t.same(readdirSync(dir), ['backup.db'])
  t.notOk(readFileSync(path).subarray(0, -32).includes('a'), 'all of it is of the second')
})

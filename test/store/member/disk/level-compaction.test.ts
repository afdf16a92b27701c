import { readdirSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'tap'
import {
  bytesToLatin1,
  compareBytes,
  seededRandom,
  SILENT_LOG,
} from '../../../../src/base/index.ts'
import {
  compactParts,
  type CompactableLevelDb,
} from '../../../../src/store/member/disk/level/compaction.ts'
import { createLevelDisk } from '../../../../src/store/member/disk/level/level-disk.ts'
import { seedsOf } from '../../../harness/seeds.ts'
import { newFolder, NO_VALUE_FILES } from './disk-kinds.ts'

const MEGABYTE = 1024 * 1024
/** A part has no more, unless it is one record. */
const PART_BYTES = 16 * MEGABYTE

interface Sized {
  readonly key: Uint8Array
  readonly bytes: number
}

/** What lies between two keys, both included. */
function within(records: readonly Sized[], first: Uint8Array, last: Uint8Array): readonly Sized[] {
  return records.filter(({ key }) => compareBytes(first, key) <= 0 && compareBytes(key, last) <= 0)
}

test('LevelDB compaction covers the whole key range in small parts', async (t) => {
  for (const seed of seedsOf(t, 30)) {
    const random = seededRandom(seed)
    // As of members: a letter, and numbers that are close together.
    const records = Array.from({ length: 1 + random.below(200) }, (): Sized => {
      const key = new Uint8Array(9)
      key[0] = 100 + random.below(5)
      new DataView(key.buffer).setUint32(5, random.below(2 ** (8 + random.below(20))))
      return { key, bytes: 1 + random.below(9 * MEGABYTE) }
    })
    const left = new Set(records.map(({ key }) => bytesToLatin1(key)))
    const store: CompactableLevelDb = {
      approximateSize: async (first, last) =>
        within(records, first, last).reduce((sum, { bytes }) => sum + bytes, 0),
      compactRange: async (first, last) => {
        const part = within(records, first, last)
        const names = new Set(part.map(({ key }) => bytesToLatin1(key)))
        for (const name of names) left.delete(name)
        const bytes = await store.approximateSize(first, last)
        if (bytes > PART_BYTES && names.size > 2) t.fail(`seed ${seed}: ${bytes} bytes at once`)
      },
    }
    await compactParts(store, Uint8Array.of(0), Uint8Array.of(0xff), () => true)
    t.equal(left.size, 0, `seed ${seed}`)
  }
})

test('LevelDB compaction leaves most tables without overwritten keys untouched', async (t) => {
  const folder = newFolder()
  const store = await createLevelDisk(folder, SILENT_LOG, NO_VALUE_FILES).open('state')
  const tables = () => readdirSync(join(folder, 'state')).filter((name) => name.endsWith('.ldb'))
  const put = (at: number) =>
    store.batch([{ type: 'put', key: Uint8Array.of(at), value: new Uint8Array(MEGABYTE) }], {
      sync: false,
    })
  for (let at = 1; at <= 60; at++) await put(at)
  await store.compact()
  const before = tables()
  t.ok(before.length > 10)
  // A member writes at both ends of its keys, again and again.
  await put(1)
  await put(60)
  await store.compact()
  const kept = tables().filter((name) => before.includes(name))
  t.ok(
    kept.length > before.length / 2,
    `${kept.length} of ${before.length} tables are as they were`,
  )
  const size = await store.size()
  t.ok(size < 70 * MEGABYTE, `${size} bytes`)
  // Closed in the midst of one, which it waits for.
  await put(1)
  const compacted = store.compact()
  await store.close()
  await compacted
})

import { test } from 'tap'
import { concatBytes, aroundStore, latin1ToBytes, seededRandom } from '../../../src/base/index.ts'
import { readMirrored, writeMirrored } from '../../../src/store/member/disk/checksummed-file.ts'
import { reconcileWithVoteFile } from '../../../src/store/member/disk/open-member.ts'
import { appendToLog } from '../../../src/store/member/disk/append-to-log.ts'
import { VoteFile, readVoteFile } from '../../../src/store/member/disk/vote-file.ts'
import { openStateStore } from '../../../src/store/member/disk/checksummed-store.ts'
import { HistoryTrail } from '../../../src/store/state/mvcc/history/history-trail.ts'
import { newestCommon } from '../../../src/store/member/repair/divergence-check.ts'
import type { RaftStorageWrite } from '../../../src/store/raft/core/index.ts'
import { openRaftLog } from '../../../src/store/raft/log/index.ts'
import { MemoryDisk } from '../../../src/store/member/disk/memory/index.ts'
import { rushingClock } from './disk/disk-kinds.ts'

const SYNC = { sync: true }

test('a mirrored file is still read after either copy is damaged or lost', async (t) => {
  const disk = newDisk()
  t.equal(await readMirrored(disk, 'who'), undefined)
  await writeMirrored(disk, 'who', 'a line')
  for (const name of ['who', 'who.copy']) {
    const whole = (await disk.readFile(name)) ?? new Uint8Array()
    for (let at = 0; at < whole.length; at++) {
      const harmed = whole.slice()
      harmed[at] = (harmed[at] ?? 0) ^ 1
      await disk.writeFile(name, harmed)
      t.equal(await readMirrored(disk, 'who'), 'a line', `${name}, byte ${at}`)
      t.strictSame(await disk.readFile(name), whole, 'the other copy brings it back')
    }
    await disk.remove(name)
    t.equal(await readMirrored(disk, 'who'), 'a line')
  }
  await disk.writeFile('who', new Uint8Array(5))
  await disk.writeFile('who.copy', latin1ToBytes('a line\n'))
  await t.rejects(readMirrored(disk, 'who'), {
    code: 'damaged',
    message: /neither who nor its copy/,
  })
})

test('a vote file that is missing or fails its checksum reads as absent', async (t) => {
  const disk = newDisk()
  t.equal(await readVoteFile(disk), undefined)
  await disk.writeFile('promises', latin1ToBytes('{"term":7}\ncrc32c 00000000\n'))
  t.equal(await readVoteFile(disk), undefined)
})

test('the vote file check accepts a log tail overwritten by older-term entries', async (t) => {
  const disk = newDisk()
  const store = await disk.open('log')
  const options = { path: 'log', snapshot: () => undefined }
  const log = await openRaftLog(store, options)
  const write = (term: number, ...terms: readonly number[]): RaftStorageWrite => ({
    entries: terms.map((each, at) => {
      return { type: 'normal', index: at + 2, term: each, data: new Uint8Array(1) }
    }),
    hardState: { term, vote: 0n, commit: 1 },
    snapshot: undefined,
    replies: [],
  })
  const first = { type: 'normal', index: 1, term: 1, data: new Uint8Array(1) } as const
  await log.append([{ ...write(3), entries: [first] }])
  await log.append([write(3, 3)])
  const voteFile = new VoteFile(disk, log)
  await voteFile.begin()
  // The leader of term 4 has much from term 2, and sends its own entry last.
  for (const term of [4, 5]) {
    await appendToLog({ raftLog: log, voteFile }, [write(term, 2, 2)])
    await reconcileWithVoteFile(log, await readVoteFile(disk))
    t.equal(log.lastIndex(), 3)
  }
  await appendToLog({ raftLog: log, voteFile }, [write(5, 2, 2, 5)])
  await voteFile.close(undefined)
  t.strictSame((await readVoteFile(disk))?.end, { index: 4, term: 5 })
})

// Seed 2088214604: a member could take no state from its leader any more.
test('the state store is left closed when its first read fails', async (t) => {
  const disk = newDisk()
  const state = await openStateStore(disk, 'state-1')
  await state.batch([{ type: 'put', key: Uint8Array.of(1), value: Uint8Array.of(2) }], SYNC)
  await state.close()
  disk.failNextRead()
  await t.rejects(openStateStore(disk, 'state-1'), { code: 'io' })
  await disk.remove('state-1')
  t.notOk(await disk.exists('state-1'))
})

test('an open state store reports a lost record as damage, not as a missing key', async (t) => {
  const disk = newDisk()
  const store = await openStateStore(disk, 'state-1')
  const lost = latin1ToBytes('k1')
  const other = latin1ToBytes('k2')
  for (const key of [lost, other]) await store.batch([{ type: 'put', key, value: key }], SYNC)
  disk.damage('state-1', 'lostRecord', { ...seededRandom(1), below: () => 1 })
  t.throws(() => store.get(lost), { code: 'damaged', message: /the record 6b31 is gone/ })
  t.strictSame(store.get(other), other)
  t.equal(store.get(latin1ToBytes('k3')), undefined)
  const all = async (): Promise<void> => {
    // As it is read for another member.
    for await (const _ of store.snapshot().scan({})) continue
  }
  await t.rejects(all(), { code: 'damaged', message: /records are missing/ })
})

test('opening the state store detects a changed, lost or misplaced record', async (t) => {
  const disk = newDisk()
  const key = (at: number): Uint8Array => Uint8Array.of(107, at)
  const fresh = await openStateStore(disk, 'state-1')
  for (let at = 0; at < 20; at++) {
    const value = new Uint8Array(50).fill(at)
    await fresh.batch([{ type: 'put', key: key(at % 10), value }], SYNC)
  }
  await fresh.batch([{ type: 'del', key: key(3) }], SYNC)
  t.strictSame(fresh.get(key(4)), new Uint8Array(50).fill(14))
  await fresh.close()

  const plain = await disk.open('state-1')
  const old = plain.get(key(5)) ?? new Uint8Array()
  await plain.close()
  const tell = async (): Promise<number | string> => {
    let records = 0
    try {
      await (await openStateStore(disk, 'state-1', () => (records += 1))).close()
      return records
    } catch (error) {
      return String(error)
    }
  }
  const harm = async (value: Uint8Array | undefined, at = 5): Promise<void> => {
    const store = await disk.open('state-1')
    const write = { key: key(at), value: value ?? old }
    await store.batch(
      [value === undefined ? { type: 'del', ...write } : { type: 'put', ...write }],
      SYNC,
    )
    await store.close()
  }
  t.equal(await tell(), 9)
  await harm(undefined)
  t.match(await tell(), /records are missing/)
  await harm(concatBytes([old.subarray(0, 20), Uint8Array.of(0), old.subarray(21)]))
  t.match(await tell(), /the record 6b05 is unreadable/)
  await harm(old)
  t.equal(await tell(), 9)
  await harm(old, 3)
  t.match(await tell(), /the record 6b03 is unreadable/, 'a record in the place of another')
})

test('history checksums are compared at the newest revision most members have', (t) => {
  const marks = (...pairs: (readonly [number, number])[]) =>
    pairs.map(([revision, sum]) => ({ revision, sum }))
  const found = newestCommon(
    new Map([
      [1n, marks([63, 5], [127, 6], [130, 7])],
      [2n, marks([63, 5], [127, 6], [131, 8])],
      [3n, marks([63, 5], [127, 9], [130, 1])],
    ]),
  )
  t.equal(found.revision, 127)
  t.strictSame(
    [...found.sums],
    [
      [1n, 6],
      [2n, 6],
      [3n, 9],
    ],
  )
  t.end()
})

function newDisk(): MemoryDisk {
  return new MemoryDisk({ clock: rushingClock(), random: seededRandom(1) })
}

test('a lost history checksum resumes at the next block of revisions', (t) => {
  const one = new HistoryTrail()
  const other = new HistoryTrail()
  const write = (trail: HistoryTrail, from: number, to: number): void => {
    for (let revision = from; revision <= to; revision++)
      trail.add(revision, Uint8Array.of(revision))
  }
  write(one, 2, 9000)
  other.lose(5000)
  write(other, 5001, 8191)
  t.strictSame(other.marks, [])
  write(other, 8192, 9000)
  t.strictSame(other.marks.at(-1), one.marks.at(-1))
  const { sums } = newestCommon(new Map([one, other].map(({ marks }, at) => [BigInt(at), marks])))
  t.equal(sums.size, 2)
  const third = new HistoryTrail()
  if (one.stored !== undefined) third.restore(one.stored)
  write(third, 9001, 20_000)
  write(one, 9001, 20_000)
  t.strictSame(third.marks.slice(-10), one.marks.slice(-10), 'a restart goes on with it')
  write(one, 20_001, 20_001)
  third.add(20_001, Uint8Array.of(0))
  write(one, 20_002, 30_000)
  write(third, 20_002, 30_000)
  t.strictSame(third.marks.at(-1), one.marks.at(-1), 'a part knows nothing of the last')
  t.notSame(third.marks, one.marks, 'whose end is still compared')
  t.end()
})

test('a state store written in several batches is valid only after the last', async (t) => {
  const disk = newDisk()
  for (const ends of [true, false]) {
    const path = ends ? 'whole' : 'half'
    const store = await openStateStore(disk, path)
    for (const at of [1, 2]) {
      const write = { type: 'put', key: Uint8Array.of(107, at), value: new Uint8Array(5) } as const
      await store.batch([write], { sync: false, more: true })
    }
    if (ends) await store.batch([], SYNC)
    await store.close()
    let records = 0
    const again = openStateStore(disk, path, () => (records += 1))
    if (ends) await (await again).close()
    else await t.rejects(again, { code: 'damaged' }, 'the half is not taken for all')
    t.equal(records, 2)
  }
})

test('an open state store reports an earlier version of a record as damage', async (t) => {
  const key = latin1ToBytes('k1')
  const inner = await newDisk().open('state-1')
  let first: Uint8Array | undefined
  const stale = aroundStore(inner, { get: () => (first ??= inner.get(key)) })
  const store = await openStateStore(
    Object.assign(newDisk(), { open: async () => stale }),
    'state-1',
  )
  await store.batch([{ type: 'put', key, value: Uint8Array.of(1) }], SYNC)
  t.strictSame(store.get(key), Uint8Array.of(1))
  const outdated = { code: 'damaged', message: /the record 6b31 is outdated/ }
  await store.batch([{ type: 'put', key, value: Uint8Array.of(2) }], SYNC)
  t.throws(() => store.get(key), outdated)
  await store.batch([{ type: 'del', key }], SYNC)
  t.throws(() => store.get(key), outdated, 'also after its deletion')
})

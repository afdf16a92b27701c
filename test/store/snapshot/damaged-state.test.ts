// A damaged block of LevelDB can hide a record of a running member, or uncover its old version.
import { test } from 'tap'
import { writeBackup } from '../../../src/store/snapshot/index.ts'
import { rangeOf } from '../../../src/store/snapshot/stored-pages.ts'
import { errorText, seededRandom, type OrderedKeyValueDb } from '../../../src/base/index.ts'
import { BatchingBackend } from '../../../src/store/member/disk/batching-backend.ts'
import { openStateStore } from '../../../src/store/member/disk/checksummed-store.ts'
import { MemoryDisk } from '../../../src/store/member/disk/memory/index.ts'
import { realClock } from '../../../src/os/index.ts'
import { createStateMachine } from '../../../src/store/state/apply/index.ts'
import { AUTH_PREFIX } from '../../../src/store/state/auth/index.ts'
import { LEASE_PREFIX } from '../../../src/store/state/lease/index.ts'
import { leaseKey } from '../../../src/store/state/lease/record.ts'
import { DEAD_PREFIX, RECORD_PREFIX } from '../../../src/store/state/mvcc/index.ts'
import { present } from '../../harness/values.ts'
import { rushingClock } from '../member/disk/disk-kinds.ts'
import { randomLog, requestOf } from '../state/apply/log-entries.ts'
import { applyEntry } from '../state/apply/machine-world.ts'
import { putOf } from '../state/mvcc/requests.ts'
import { STORE } from './snapshot-files.ts'

const SYNC = { sync: true }
const MISSING = /is damaged: records are missing/

/** A state, and the store below its checksums. */
async function openState() {
  const disk = new MemoryDisk({ clock: rushingClock(), random: seededRandom(1) })
  const open = disk.open.bind(disk)
  let raw: OrderedKeyValueDb | undefined
  disk.open = async (path, visit) => (raw = await open(path, visit))
  const backend = new BatchingBackend(await openStateStore(disk, 'state-1'))
  return { backend, machine: createStateMachine({ backend }), raw: present(raw) }
}

async function collect<Item>(source: AsyncIterable<Item>): Promise<Item[]> {
  const items: Item[] = []
  for await (const item of source) items.push(item)
  return items
}

async function backupOutcome(backend: BatchingBackend): Promise<string> {
  const pinned = await backend.snapshot()
  try {
    await collect(writeBackup(pinned, STORE, realClock, '3.7.0'))
    return 'complete'
  } catch (error) {
    return errorText(error)
  } finally {
    await pinned.close()
  }
}

void test('a backup fails if the disk has lost any one record', async (t) => {
  const lost = new Set<number | undefined>()
  for (let seed = 1; seed <= 10; seed++) {
    const { backend, machine, raw } = await openState()
    for (const [at, entry] of randomLog(seededRandom(seed), 150).entries()) {
      applyEntry(machine, at + 1, entry)
      machine.store.compactStep(4)
    }
    t.equal(await backupOutcome(backend), 'complete')
    // The stored total, at key 0, is no part of a backup.
    const records = (await collect(raw.scan({ gte: Uint8Array.of(1) }))).flat()
    for (const [key, value] of records) {
      await raw.batch([{ type: 'del', key }], SYNC)
      t.match(
        await backupOutcome(backend),
        MISSING,
        `seed ${seed}: ${Buffer.from(key).toString('hex')}`,
      )
      await raw.batch([{ type: 'put', key, value }], SYNC)
      lost.add(key[0] === 1 ? key[1] : key[0])
    }
  }
  const kinds = [AUTH_PREFIX, DEAD_PREFIX, LEASE_PREFIX, RECORD_PREFIX]
  t.ok(lost.isSupersetOf(new Set(kinds)), 'the states had each kind of record')
})

void test('a backup fails without its stamps, also if the last page has dead marks', async (t) => {
  const { backend, machine, raw } = await openState()
  const apply = (request: Parameters<typeof requestOf>[0]): void => {
    const index = machine.appliedIndex + 1
    machine.applyNormal(index, 1, { ...requestOf(request), time: { term: 1, time: index } })
  }
  for (let at = 0; at <= 20; at++) apply({ put: putOf({ key: `key${at % 20}`, value: 'value' }) })
  await backend.flush(true)
  apply({ compaction: { revision: machine.store.revision, physical: false } })
  while (!machine.store.compactFinished) machine.store.compactStep(100)
  t.equal(await backupOutcome(backend), 'complete')
  const [stamps, marks] = (await collect(raw.scan(rangeOf(DEAD_PREFIX)))).flat()
  t.ok(marks, 'the only page has marks')
  await raw.batch([{ type: 'del', key: present(stamps)[0] }], SYNC)
  t.match(await backupOutcome(backend), MISSING)
})

void test('a backup fails if a revoked lease is back on the disk', async (t) => {
  const { backend, machine, raw } = await openState()
  machine.lessor.grant(7n, 60)
  await backend.flush(true)
  const key = Uint8Array.of(1, ...leaseKey(7n))
  const value = present(raw.get(key)).slice()
  machine.lessor.revoke(7n)
  t.equal(await backupOutcome(backend), 'complete')
  await raw.batch([{ type: 'put', key, value }], SYNC)
  t.match(await backupOutcome(backend), MISSING)
})

void test('writes after the pin do not count as damage', async (t) => {
  const { backend, machine } = await openState()
  const pinned = await backend.snapshot()
  machine.lessor.grant(7n, 60)
  await backend.flush(true)
  await t.resolves(collect(writeBackup(pinned, STORE, realClock, '3.7.0')))
  await pinned.close()
})

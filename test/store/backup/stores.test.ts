// Several stores that save to one place, also with one cluster id.
import { test } from 'tap'
import {
  backupName,
  describeOlderBackups,
  familiesAmong,
} from '../../../src/store/backup/archive/index.ts'
import {
  listBackups,
  sharedRevision,
  surveyBackups,
} from '../../../src/store/backup/archive/index.ts'
import type { BackupOwner, StoreMoment } from '../../../src/store/backup/archive/index.ts'
import { writeChainStart } from '../../../src/store/backup/changes/chain-start.ts'
import { generationAt } from '../../../src/store/backup/changes/choose-store.ts'
import {
  ChangeArchive,
  generationsOf,
  refuseUnrelated,
} from '../../../src/store/backup/changes/index.ts'
import {
  planRestore,
  takeSnapshot,
  type BackupPoint,
} from '../../../src/store/backup/changes/index.ts'
import { chainFileText, chainFolderName } from '../../../src/store/backup/changes/names.ts'
import { type TermStart, descendFrom, type StoreOrigin } from '../../../src/base/index.ts'
import { MemoryBucket } from '../../../src/verify/sim/members/memory-bucket.ts'
import { at, CLUSTER, NEVER, order, STORE, summed } from '../snapshot/snapshot-files.ts'

const idOf = (number: number): string => String(number).padStart(16, '0')
const OLD: BackupOwner = { clusterId: CLUSTER, identity: undefined }

function store(id: number, origin: StoreOrigin, clusterId = CLUSTER): BackupOwner {
  return { clusterId, identity: { id: idOf(id), origin, ancestors: [] } }
}

/** A restore gives a store another cluster id, and a recovery does not. */
function child(id: number, parent: BackupOwner, revision: number, isRecovery = false): BackupOwner {
  const { clusterId, identity } = parent
  const named = identity === undefined ? { revision } : { id: identity.id, clusterId, revision }
  const lineage = descendFrom(isRecovery ? 'recovered' : 'restored', named, identity?.ancestors)
  return { clusterId: isRecovery ? clusterId : idOf(id), identity: { id: idOf(id), ...lineage } }
}

function bucket(terms: TermStart[] = []) {
  const files = new Map<string, Buffer>()
  const place = new MemoryBucket(files)
  /** With `end`, the snapshot has changes that lead there. */
  const save = async (origin: StoreMoment, keep = 0, end?: StoreMoment): Promise<string> => {
    const snapshot = backupName(origin)
    if (end !== undefined) {
      const positionOf = ({ time, revision }: StoreMoment) => ({ time, revision, index: revision })
      const start = { ...positionOf(origin), revisionTime: 0 }
      const { id } = await writeChainStart(place, { snapshot, start, appliedIndex: 0 }, undefined)
      const name = chainFileText({ number: 1, to: positionOf(end), parent: id, id: '0'.repeat(12) })
      await place.below(chainFolderName(snapshot)).write(name, [Buffer.from('changes')])
    }
    await takeSnapshot(place, { ...order(origin, { keep }), terms }, [summed(64)], NEVER)
    return snapshot
  }
  const names = async () => (await listBackups(place)).map(({ name }) => name)
  return { files, place, save, names }
}

void test("a store neither counts, continues nor prunes another's backups with its cluster id", async (t) => {
  for (const lost of [STORE, OLD]) {
    const { files, place, save } = bucket()
    // Its only snapshot is empty, so no revision falls.
    await save(at(0, lost), 0, at(5))
    const before = [...files.keys()]
    const fresh = (minute: number) => at(minute, store(2, 'founded'))
    const found = await surveyBackups(place, fresh(10), undefined)
    t.match(found, { newest: undefined, warnings: [/also holds backups of (the|a) store/] })
    t.equal(await new ChangeArchive(place, async () => undefined).findTail(fresh(10)), undefined)
    for (const minute of [10, 11, 12]) await save(fresh(minute), 1)
    const head = `head-${fresh(12).clusterId}-${fresh(12).identity?.id}.json`
    t.same([...files.keys()], [...before, head, backupName(fresh(12))])
  }
})

void test('an upgraded store prunes its old backups, also those of an old member that led again', async (t) => {
  const { place, save, names } = bucket()
  const upgraded = store(1, 'upgraded')
  const origins = [at(0, OLD), at(1, upgraded), at(2, OLD)]
  for (const origin of origins) await save(origin, 2)
  t.same(await names(), origins.map(backupName), 'the old member deletes no newer kind')
  const found = await surveyBackups(place, at(3, upgraded), undefined)
  t.match(found, { newest: { name: backupName(at(2, OLD)) }, warnings: { length: 0 } })
  await save(at(3, upgraded), 2)
  t.same(await names(), [at(2, OLD), at(3, upgraded)].map(backupName))
})

void test('a restore finds the changes that an old member has added to an old chain', async (t) => {
  const { place, save } = bucket()
  const upgraded = store(1, 'upgraded')
  const old = await save(at(0, OLD), 0, at(9))
  await save(at(1, upgraded), 0, at(2))
  await save(at(2, upgraded), 0, at(3))
  t.match(await planRestore(place, await listBackups(place), undefined), { base: { name: old } })
})

void test('two upgraded stores with one cluster id both leave the old backups alone', async (t) => {
  const { save, names, place } = bucket()
  const old = await save(at(0, OLD))
  const other = await save(at(1, store(1, 'upgraded')))
  const own = await save(at(2, store(2, 'upgraded')), 1)
  t.same(await names(), [old, other, own])
  const all = await listBackups(place)
  t.equal(familiesAmong(all).length, 3)
  t.match(generationsOf(store(2, 'upgraded'), all), { length: 1, 0: { backups: [{ name: own }] } })
})

void test("a recovered store keeps its parent's backups, and is the one that is restored", async (t) => {
  const { place, save, names } = bucket()
  const parent = await save(at(0, { revision: 5 }), 0, at(1, { revision: 50 }))
  const recovered = (minute: number) => at(minute, { ...child(2, STORE, 20, true), revision: 30 })
  for (const minute of [2, 3]) await save(recovered(minute), 1)
  t.same(await names(), [parent, backupName(recovered(3))])
  const plan = await planRestore(place, await listBackups(place), undefined)
  t.match(plan, { base: { name: backupName(recovered(3)) }, doubt: undefined })
  t.same((await surveyBackups(place, recovered(4), undefined)).warnings, [])
})

void test('a store whose disks were set back keeps the changes that it has lost', async (t) => {
  const terms: TermStart[] = [[2, 2, at(0).time, at(0).revision, 0]]
  const { place, save, names } = bucket(terms)
  await save(at(0), 0, at(1))
  const lost = await save(at(1), 0, at(9))
  terms.push([3, 7, at(19).time, at(5).revision, at(5).time])
  // No name shows the loss, because the revision has passed the old one by the next backup.
  await save(at(30), 1, at(31))
  const last = await save(at(31), 1, at(32))
  t.same(await names(), [lost, last])
  const backups = await listBackups(place)
  const read = generationsOf(STORE, backups).map((one) => [one.backups[0]?.name, one.sharedUntil])
  t.same(
    read,
    [
      [last, Infinity],
      [lost, at(5).revision],
    ],
    'a rewind reads only what is shared',
  )
  const doubtAt = async (to: BackupPoint) => (await planRestore(place, backups, to)).doubt
  t.match(await doubtAt({ revision: at(7).revision }), 'has a lost history')
  t.equal(await doubtAt({ revision: at(4).revision }), undefined)
})

void test('stores are related only by restores and recoveries', async (t) => {
  const upgraded = store(5, 'upgraded')
  const cases: readonly (readonly [string, number, ...BackupOwner[]])[] = [
    ['two that were founded', 2, STORE, store(2, 'founded')],
    ['a founded one after one without an identity', 2, OLD, STORE],
    ['two that were upgraded', 2, upgraded, store(6, 'upgraded', idOf(6))],
    ['a grandchild', 1, STORE, child(3, child(2, STORE, 5), 9)],
    ['two children of a store that has no backups left', 1, child(2, STORE, 5), child(3, STORE, 4)],
    ['a child of another store', 2, STORE, child(3, store(2, 'founded'), 5)],
    ['a child of a store without an identity', 1, OLD, child(2, OLD, 5)],
    ['a child of an old backup of an upgraded store', 1, OLD, upgraded, child(2, OLD, 5)],
    ['two without an identity', 1, OLD, { ...OLD, clusterId: idOf(7) }],
  ]
  for (const [title, families, ...owners] of cases) {
    const { place, save } = bucket()
    for (const [minute, owner] of owners.entries()) await save(at(minute, owner))
    t.equal(familiesAmong(await listBackups(place)).length, families, title)
  }
})

void test('a refusal names the file of each unrelated store that has the point', async (t) => {
  const { place, save } = bucket()
  const first = await save(at(0), 0, at(4))
  const other = await save(at(1, store(2, 'founded')))
  const second = await save(at(4), 0, at(8))
  const refuse = async (to: BackupPoint | undefined) => {
    await refuseUnrelated(place, await listBackups(place), to, ({ name }, point) => {
      return `${name} ${JSON.stringify(point)}`
    })
  }
  await t.rejects(refuse(undefined), {
    message: `${other} undefined; for the store ${idOf(1)}, ${second} {"revision":9}`,
  })
  await t.rejects(refuse({ time: at(2).time }), { message: `${first} {"time":${at(2).time}}` })
})

void test("a store's past lies in its ancestors' backups up to the parting", async (t) => {
  const { place, save } = bucket()
  const parent = child(2, STORE, 5)
  const own = child(3, parent, 1003)
  t.same(
    [own, parent, STORE, child(4, STORE, 5), OLD].map((other) => sharedRevision(own, other)),
    [Infinity, 1003, 5, 0, 0],
  )
  const ofFirst = await save(at(0), 0, at(9))
  const ofParent = await save(at(10, { ...parent, revision: 1000 }), 0, at(15, { revision: 1005 }))
  const ofOwn = await save(at(20, { ...own, revision: 2000 }))
  await save(at(21, child(4, STORE, 5)))
  const generations = generationsOf(own, await listBackups(place))
  const read = async (from: BackupPoint, to = from) => {
    return (await generationAt(place, generations, from, to))?.backups[0]?.name
  }
  t.equal(await read({ revision: 3 }), ofFirst)
  t.equal(await read({ revision: 5 }), ofFirst)
  t.equal(await read({ revision: 5 }, { revision: 2000 }), ofParent, 'a listing goes on there')
  t.equal(await read({ time: at(12).time }), ofParent)
  t.equal(await read({ revision: 1004 }), ofOwn, 'the parent wrote it after the parting')
  t.equal(await read({ time: at(25).time }), ofOwn)
})

void test('an empty member is told of the backups with its cluster id', async (t) => {
  const { place, save } = bucket()
  const describe = () => describeOlderBackups(place, BigInt(`0x${CLUSTER}`))
  await save(at(0, store(9, 'founded', idOf(9))))
  t.equal(await describe(), undefined)
  const old = await save(at(1, OLD))
  t.match(
    await describe(),
    `a store without an identity (cluster ${CLUSTER}), the newest of which is ${old}`,
  )
  const restored = await save(at(2, child(2, STORE, 5)))
  t.match(await describe(), `the store ${idOf(2)}, the newest of which is ${restored}`)
})

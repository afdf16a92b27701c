import { test } from 'tap'
import { LIVE, type VolumeVersion } from '../../../src/kube/api/objects/volume-version.ts'
import { backupPoint, choosePoint, isNewest } from '../../../src/machines/restores/claims/points.ts'
import { newestFirst } from '../../../src/kube/api/backups/claim-data.ts'
import { nodePoint, type RestorePoint } from '../../../src/machines/restores/claims/points.ts'
import { checkIntact } from '../../../src/machines/restores/claims/saved-namespace.ts'
import { backupName } from '../../../src/store/backup/archive/index.ts'
import { at } from '../../store/snapshot/snapshot-files.ts'

const HOUR = 3_600_000
const first = (position: number): VolumeVersion => ({ epoch: 'u/10', past: [], position })
const second = (position: number): VolumeVersion => ({ epoch: 'u/20', past: ['u/10'], position })
const rival = (position: number): VolumeVersion => ({ epoch: 'u/30', past: ['u/10'], position })

function backup(name: string, hour: number, version?: VolumeVersion): RestorePoint {
  const saved = { id: name.padEnd(64, '0'), volume: 'v', backup: name, claim: 'n/c', group: [] }
  return backupPoint({ ...saved, time: hour * HOUR, version }, '/backups')
}

function onNode(
  kind: 'files' | 'replica' | 'aside',
  hour: number,
  version?: VolumeVersion,
): RestorePoint {
  return nodePoint({ kind, volume: 'v', time: hour * HOUR, version }, 'a', 'live')
}

function choose(points: readonly RestorePoint[], choice = {}, isPrimaryLost = false): RestorePoint {
  return choosePoint(newestFirst(points), choice, { claim: 'n/c', isPrimaryLost })
}

void test('restore points are ordered by volume version, not by timestamp', async (t) => {
  const live = onNode('files', 5, second(LIVE))
  const aside = onNode('aside', 4, first(LIVE))
  const late = backup('late', 3, second(1))
  const postdated = backup('postdated', 99, first(7))
  const unversioned = backup('old', 1)
  const sorted = newestFirst([unversioned, postdated, aside, late, live])
  t.same(sorted, [live, late, aside, postdated, unversioned])
  t.same(
    sorted.filter((one) => isNewest(one, sorted)),
    [live],
  )
  t.equal(choose(sorted), late)
  t.equal(choose(sorted, { time: 4.5 * HOUR }), aside)
  t.equal(choose(sorted, { time: 6 * HOUR }), aside, 'the live files are of no time in the past')
  t.throws(
    () => choose(sorted, { time: 0 }),
    /no restore point from 1970-01-01T00:00:00Z or earlier/,
  )
})

void test("another cluster's backup does not rank as newer for its higher revision", async (t) => {
  const version = { epoch: 'w/90000', past: [], position: 1 }
  const foreign = { ...backup('foreign', 1, version), volume: 'w' }
  const own = backup('own', 2, first(1))
  const sorted = newestFirst([foreign, own])
  t.same(sorted, [own, foreign])
  t.notOk(isNewest(foreign, sorted))
  t.equal(choose(sorted), own)
})

void test('a restore point can be selected by a unique prefix of its ID', async (t) => {
  const points = [backup('abcd1', 1), backup('abcd2', 2)]
  t.equal(choose(points, { point: 'abcd1' }), points[0])
  t.throws(() => choose(points, { point: 'abcd' }), /several restore points/)
  t.throws(() => choose(points, { point: '' }), /has no restore point/)
  t.throws(() => choose([onNode('files', 1)]), /no backup of n\/c was found/)
})

void test('with the primary lost, a restore picks the newer of replica and backup', async (t) => {
  const saved = backup('saved', 2, first(5))
  const lost = (replica: RestorePoint) => choose([replica, saved], {}, true)
  t.equal(lost(onNode('replica', 3, first(4))), saved, 'also if a clock says otherwise')
  t.match(lost(onNode('replica', 1, first(5))), { kind: 'replica' })
  t.match(lost(onNode('replica', 1, second(1))), { kind: 'replica' })
  t.equal(choose([onNode('replica', 3, first(9)), saved]), saved, 'a live primary has all of it')
  t.throws(() => lost(onNode('replica', 1)), /replica on a of \S+T01:00:00Z, or .*T02:00:00Z/)
})

void test('a restore refuses to pick between diverged backups, but orders unversioned ones by time', async (t) => {
  const forked = [backup('a', 1, second(1)), backup('b', 2, rival(1))]
  t.throws(() => choose(forked), /cannot tell which files of n\/c are newer/)
  t.match(choose([backup('a', 1), backup('b', 2)]), { name: 'b' })
  t.match(choose([backup('a', 1), backup('b', 2, first(1))]), { name: 'b' })
})

void test('a restore requires --point if the backup that it would pick is damaged', async (t) => {
  const older = backup('aaaa', 1, first(1))
  const newer = backup('bbbb', 2, first(5))
  const torn = { ...newer, saved: { ...newer.saved, damage: 'torn' } } as RestorePoint
  const advice = /backup bbbb .* is damaged: torn; .* --point aaaa0000 for .*, or --point bbbb0000/
  t.throws(() => choose([older, torn]), advice)
  t.throws(() => choose([older, torn], { time: 3 * HOUR }), advice)
  t.throws(() => choose([torn]), /no other backup is intact/)
  t.equal(choose([older, torn], { point: 'bbbb' }), torn)
  t.throws(() => choose([older, torn, onNode('replica', 1, first(3))], {}, true), /for the replica/)
  t.match(choose([torn, onNode('replica', 3, first(6))], {}, true), { kind: 'replica' })
})

void test("a namespace restore requires --backup if a claim's backup is damaged", async (t) => {
  const saved = [undefined, 'torn'].map((damage, time) => {
    return {
      id: '',
      volume: 'v',
      claim: 'n/c',
      group: [],
      backup: backupName(at(time)),
      time,
      damage,
    }
  })
  const name = backupName(at(1))
  t.throws(() => checkIntact(saved, name, 'n'), /n.c in .* damaged: torn; pass --backup \S+-r1.db/)
  t.doesNotThrow(() => checkIntact(saved, name, 'other'))
  t.doesNotThrow(() => checkIntact(saved, name, 'n', () => {}))
})

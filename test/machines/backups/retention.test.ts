import { test } from 'tap'
import {
  newestComplete,
  type ResticVolumeSnapshot,
} from '../../../src/kube/addons/local-volumes/backups/restic.ts'
import type { PersistentVolume } from '../../../src/kube/api/generated/core.ts'
import { VOLUME_MARKS } from '../../../src/kube/api/objects/local-volumes.ts'
import { savedOf, savedText } from '../../../src/kube/api/objects/volume-backup.ts'
import { parseVersion } from '../../../src/kube/api/objects/volume-version.ts'
import type { BackupVerificationLedger } from '../../../src/store/backup/verify/ledger.ts'
import { expiredSnapshots, nextSaved } from '../../../src/machines/backups/repository/retention.ts'

const clusterId = 'a'.repeat(16)
const identity = { id: 'b'.repeat(16), origin: 'founded', ancestors: [] } as const
const owner = { clusterId, identity }
const DB = { claim: '', bound: 'db', volumes: new Map([['db', undefined]]) }

/** One snapshot of the volume `db` for each version, in the order of time. */
function snapshots(...versions: readonly string[]): readonly ResticVolumeSnapshot[] {
  return versions.map((text, time) => ({
    id: `${time}`,
    volume: 'db',
    claim: '',
    backup: `keelson-${clusterId}-${identity.id}-20260102T03000${time}Z-r${time}.db`,
    group: ['db'],
    time,
    version: parseVersion(text),
  }))
}

function expired(saved: readonly ResticVolumeSnapshot[]): string {
  const rules = { owner, backups: [], claims: [DB] }
  return expiredSnapshots(saved, rules)
    .map(({ id }) => id)
    .join()
}

void test("retention keeps the volumes of another store's backups", async (t) => {
  const other = { clusterId, identity: { ...identity, id: 'c'.repeat(16) } }
  t.equal(expiredSnapshots(snapshots('', ''), { owner, backups: [], claims: [] }).length, 2)
  t.same(expiredSnapshots(snapshots('', ''), { owner: other, backups: [], claims: [] }), [])
})

void test('retention orders volume backups by version before timestamp', async (t) => {
  const wrongClock = snapshots('1:u/9:u/5', '7:u/5')
  t.equal(newestComplete(wrongClock).get('db')?.id, '0')
  t.equal(expired(wrongClock), '1')
  t.equal(expired(snapshots('', '', '1:u/5', '2:u/5')), '0,1,2', 'those of 0.4 go by their time')
  t.equal(expired(snapshots('1:u/7:u/5', '2:u/7:u/5', '1:u/8:u/5')), '0', 'both lineages stay')
})

void test("a PersistentVolume's backup annotation follows the repository's newest snapshot", async (t) => {
  const saved = snapshots('1:u/5', '2:u/5')
  const newest = nextSaved(DB, undefined, { place: '/a', saved })
  t.match(newest, { time: 1, place: '/a', version: { position: 2 } })
  t.equal(nextSaved(DB, newest, { place: '/a', saved: [] }), undefined)
  t.equal(nextSaved(DB, newest, { place: '/b', saved: saved.slice(0, 1) }), newest)
  const read = (text: string) => {
    const metadata = { annotations: { [VOLUME_MARKS.saved]: text } }
    return savedOf({ metadata } as unknown as PersistentVolume)
  }
  t.match(newest && read(savedText(newest)), newest)
  for (const text of ['', '[]', '{"backup":"b","time":1e99}']) t.equal(read(text), undefined)
})

void test('after a failed trial restore, a volume relies only on backups verified since', async (t) => {
  const saved = snapshots('1:u/5', '2:u/5', '3:u/5')
  const failed = { 2: { volume: 'db', time: 10, damage: 'torn' } }
  const earlier = { 0: { volume: 'db', time: 5 } }
  const mark = (proofs: BackupVerificationLedger['proofs']) =>
    nextSaved(DB, undefined, { place: '/a', saved, proofs })
  t.match(mark(earlier), { time: 2, provenAt: 5 })
  t.match(mark({ ...earlier, ...failed }), { time: 2, damage: 'torn' })
  const proofs = { ...failed, 0: { volume: 'db', time: 11 } }
  t.match(mark(proofs), { time: 0, provenAt: 11, newerDamage: 'torn' })
  const rules = { owner, backups: [], claims: [DB], proofs }
  t.match(expiredSnapshots(saved, rules), { length: 1, 0: { id: '1' } }, 'the intact one stays')
})

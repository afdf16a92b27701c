import { test } from 'tap'
import type { PersistentVolume } from '../../src/kube/api/generated/core.ts'
import { VOLUME_MARKS } from '../../src/kube/api/objects/local-volumes.ts'
import { parseVersion } from '../../src/kube/api/objects/volume-version.ts'
import { reasonsToLeave } from '../../src/machines/restores/volumes/after-store-plan.ts'
import { conflictOf, lossesOf } from '../../src/machines/removal/losses.ts'

void test('a machine restore takes over all volumes of a lost node, or none of them', async (t) => {
  const volume = (name: string, node: string, bytes?: number, ...replicas: string[]) => {
    return { name, node, bytes, replicas }
  }
  const reasons = reasonsToLeave(
    [
      volume('own', 'new', 900e6),
      volume('fits', 'a', 60e6, 'b'),
      volume('unsaved', 'a'),
      volume('small', 'b', 10e6),
      volume('large', 'b', 40e6),
      volume('fits-too', 'c', 40e6),
      volume('in-use', 'alive', 1),
      volume('replicated', 'd', 0, 'alive'),
      volume('beside', 'd', 0),
    ],
    { own: ['new'], running: new Set(['alive']), freeBytes: 100e6 },
  )
  const noRoom = 'the volumes of b need 50 MB, and new has room for 40 MB'
  const hasReplica = 'alive still runs, and has a replica of a volume of d'
  t.strictSame(Object.fromEntries(reasons), {
    unsaved: 'no complete backup contains this volume',
    small: noRoom,
    large: noRoom,
    'in-use': 'its machine alive still runs, and may have newer data',
    replicated: hasReplica,
    beside: hasReplica,
  })
})

void test('machine remove reports a conflict if a backup may be newer than the replica', async (t) => {
  const fate = (ofBackup: string | undefined, ofReplica: string | undefined, time?: number) => {
    const saved = JSON.stringify({ backup: 'last.db', time: 60_000, version: ofBackup })
    const metadata = { name: 'pv', annotations: { [VOLUME_MARKS.saved]: saved } }
    const spec = { claimRef: { namespace: 'shop', name: 'db' } }
    const volume = { metadata, spec, status: {} } as unknown as PersistentVolume
    const replica = { node: 'b', has: 'copy', version: parseVersion(ofReplica), time } as const
    return { volume, fate: 'failsOver', why: 'its node a is not ready', replica } as const
  }
  t.match(
    conflictOf(fate('5:u/1', '4:u/1', 120_000)),
    /last.db of \S+00:01:00Z is newer than the replica on b of \S+00:02:00Z/,
    'versions outrank clocks',
  )
  t.equal(conflictOf(fate('5:u/1', '5:u/1', 0)), undefined)
  t.equal(conflictOf(fate('5:u/1', '1:u/9:u/1', 0)), undefined)
  t.match(conflictOf(fate('5:u/8:u/1', '9:u/9:u/1', 120_000)), 'may be newer', 'two branches')
  t.match(conflictOf(fate(undefined, '4:u/1', 0)), 'may be newer', 'a backup of Keelson 0.4')
  const older = fate(undefined, '4:u/1', 120_000)
  t.equal(conflictOf(older), undefined)
  t.match(lossesOf(older), [/replica on b of \S+00:02:00Z/, /last.db of \S+00:01:00Z/])
})

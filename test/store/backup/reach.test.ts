import { test } from 'tap'
import { backupsAmong } from '../../../src/store/backup/archive/index.ts'
import { writeChainStart } from '../../../src/store/backup/changes/chain-start.ts'
import { chainFileText, chainFolderName } from '../../../src/store/backup/changes/names.ts'
import { chainBeyond, reach } from '../../../src/store/backup/changes/reach.ts'
import { MemoryBucket } from '../../../src/verify/sim/members/memory-bucket.ts'
import { present } from '../../harness/values.ts'

const NEW_YEAR = Date.parse('2026-01-01T00:00:00Z')

/** A state of a store that has applied one entry a second. */
const state = (revision: number, index: number) => {
  return { revision, index, time: NEW_YEAR + 1000 * index, revisionTime: 0 }
}

async function saveChain(place: MemoryBucket, start: State, end?: State): Promise<string> {
  const snapshot = `keelson-d68d1ea027168d16-20260101T0000${start.index}Z-r${start.revision}.db`
  await place.write(snapshot, [Buffer.from('snapshot')])
  const chain = await writeChainStart(place, { snapshot, start, appliedIndex: 0 }, undefined)
  if (end === undefined) return snapshot
  const name = chainFileText({ number: 1, to: end, parent: chain.id, id: '0'.repeat(12) })
  await place.below(chainFolderName(snapshot)).write(name, [Buffer.from('changes')])
  return snapshot
}

type State = ReturnType<typeof state>

test('the restore of a revision goes on with the chain that has its last changes of leases', async (t) => {
  const place = new MemoryBucket(new Map())
  // The leader went on with the older chain, because the bucket failed during the snapshot.
  const continued = await saveChain(place, state(5, 10), state(9, 30))
  await saveChain(place, state(7, 20))
  const [older, newest] = backupsAmong(await place.list())
  const own = await reach(place, present(newest))
  t.equal((await chainBeyond(place, own, [present(older)], { revision: 7 }))?.snapshot, continued)
  t.equal(await chainBeyond(place, own, [], { revision: 7 }), undefined)
})

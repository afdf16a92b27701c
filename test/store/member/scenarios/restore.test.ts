import { test } from 'tap'
import { restoreState } from '../../../../src/store/snapshot/restore-state.ts'
import { sleep } from '../../../../src/base/index.ts'
import { ALL_KEYS } from '../../../../src/verify/workloads/random-operation.ts'
import { ignoreFaults } from '../../../../src/verify/workloads/lease-load.ts'
import { judgeRun } from '../../../../src/verify/judge/judge-run.ts'
import { readMember } from '../../../../src/verify/workloads/member-state.ts'
import type { Client } from '../../../../src/client/index.ts'
import {
  KeyValueHistoryModel,
  isOk,
  judgeRevisions,
  type FinalMemberState,
  type RevisionSeen,
} from '../../../../src/verify/judge/index.ts'
import { restoreMember } from '../../../../src/store/member/index.ts'
import { sha1 } from '../../../../src/os/index.ts'
import { between } from '../../../../src/verify/sim/index.ts'
import { MemberSimWorkload } from '../../../../src/verify/sim/members/member-sim-workload.ts'
import { openBackup } from '../../snapshot/memory-backup.ts'
import { SimulatedStore } from '../simulated-store.ts'
import { seedsOf } from '../../../harness/seeds.ts'

const LOAD = { clients: 3, thinkMs: 60, workloads: [], compactEveryMs: 0, replaceEveryMs: 0 }
const BUMP = 1_000_000
/** Members agree by then, and watches and observers have heard of it. */
const QUIET_MS = 5_000
const LOOK_MS = 100

test('S24: a restore with a revision bump lowers no revision and cancels old watches', async (t) => {
  for (const seed of seedsOf(t, 2)) {
    const { before, load, restored, rig, seenRevisions } = await liveAndRestore(seed, BUMP)
    const { cluster, world } = rig
    const saved = restored.revision - BUMP
    const history = new KeyValueHistoryModel(before[0]?.events ?? [])
    const { records, tapes } = load
    const acked = records.filter(isOk).filter(({ returned }) => returned < restored.askedAt)
    t.ok(saved >= Math.max(...acked.map(({ outcome }) => outcome.revision)), `seed ${seed}`)
    t.ok(saved < history.lastRevision, 'writes went on behind the backup')

    const client = load.connect()
    const watch = client.watch('chaos/new', { startRevision: restored.revision })
    const { revision } = await world.settle(client.put('chaos/new', 'v'))
    t.equal(revision, restored.revision + 1, 'writes go on above all that was')
    const told = await world.settle(watch[Symbol.asyncIterator]().next())
    t.match(told.value, { type: 'events', revision }, 'who watches anew is told of them')
    await world.runFor(QUIET_MS)

    for (const name of cluster.names) {
      const { kvs } = await world.settle(readMember(name, load.channel(name), 0, QUIET_MS))
      const old = kvs.filter(({ modRevision }) => modRevision < revision)
      t.strictSame(old, history.range(ALL_KEYS, saved), `${name} has the keys of the backup`)
      const last = seenRevisions.findLast(({ observer }) => observer === name)
      t.equal(last?.revision, revision, 'and its observer has come along')
    }
    for (const { compactedAt, spec } of tapes) {
      t.equal(compactedAt, restored.revision, `the watch ${spec.name} is told that history is gone`)
    }
    const watches = tapes.map((tape) => tape.record(history.lastRevision))
    const evidence = { members: before, records, revisions: seenRevisions, watches }
    t.strictSame(judgeRun({ ...evidence, compactedAt: [restored.revision] }).violations, [])
  }
})

test('a restore without a bump lowers the revision and cancels no watch, as in etcd', async (t) => {
  const { load, rig, seenRevisions } = await liveAndRestore(1, 0)
  await rig.world.runFor(QUIET_MS)
  t.equal(judgeRevisions(seenRevisions).length, rig.cluster.names.length)
  t.notOk(load.tapes.some(({ outrun }) => outrun))
})

/** A backup under load, more writes, and all disks lost; observers and watches outlive it. */
async function liveAndRestore(seed: number, bump: number) {
  const rig = new SimulatedStore(seed, {})
  const { cluster, world } = rig
  await rig.led()
  const load = new MemberSimWorkload(world, cluster, LOAD)
  const seenRevisions: RevisionSeen[] = []
  for (const name of cluster.names) void observe(load, name, seenRevisions)
  await world.runFor(between(world.random, 500, 2_000))
  const askedAt = load.context.clock.now() - load.context.zero
  const file = await world.settle(save(load.connect()))
  await world.runFor(between(world.random, 500, 2_000))
  await world.settle(load.end())
  await world.runFor(QUIET_MS)
  const before: FinalMemberState[] = []
  for (const name of cluster.names) {
    const { revision } = rig.member(name).store
    before.push(await world.settle(readMember(name, load.channel(name), revision, QUIET_MS)))
  }
  for (const name of cluster.names) rig.crash(name)
  let revision = 0
  for (const name of cluster.names) {
    revision = (await world.settle(restore(rig, name, file, bump))).revision
    rig.restart(name)
    await world.runFor(between(world.random, 0, 2_000))
  }
  await rig.led()
  return { before, load, restored: { askedAt, revision }, rig, seenRevisions }
}

/** Asks one member for its own revision, as long as the world lasts. */
async function observe(
  load: MemberSimWorkload,
  observer: string,
  seen: RevisionSeen[],
): Promise<void> {
  const client = load.connect([observer])
  const { clock } = load.context
  for (;;) {
    const found = await ignoreFaults(client.range(ALL_KEYS.key, { serializable: true }))
    if (found !== undefined) seen.push({ observer, revision: found.revision, atMs: clock.now() })
    await sleep(clock, LOOK_MS)
  }
}

async function save(client: Client): Promise<Uint8Array> {
  const blobs: Uint8Array[] = []
  for await (const { blob } of client.snapshot()) blobs.push(blob)
  return Buffer.concat(blobs)
}

/** As `snapshot restore` does, onto a new disk. */
function restore({ cluster }: SimulatedStore, name: string, file: Uint8Array, bump: number) {
  const { disk } = cluster.process(name)
  disk.replace()
  const options = {
    name,
    initialCluster: cluster.names.map((each) => `${each}=${cluster.peerUrl(each)}`).join(','),
    initialClusterToken: 'restored',
    initialAdvertisePeerUrls: [cluster.peerUrl(name)],
  }
  const lineage = { origin: 'restored', ancestors: [], raisedTo: bump } as const
  return restoreMember(disk, sha1, options, { hash: 1n, lineage }, (state) =>
    restoreState(openBackup(file), state, bump),
  )
}

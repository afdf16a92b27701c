import { test } from 'tap'
import { latin1ToBytes, type MemberNetwork } from '../../../src/base/index.ts'
import {
  CRASH_POINTS,
  FailpointRegistry,
  pointedDisk,
  pointedNetwork,
} from '../../../src/store/process/failpoints/index.ts'
import { method } from '../../../src/proto/index.ts'
import { http2Engine } from '../../../src/rpc/http2/index.ts'
import { temporaryDir } from '../../harness/processes.ts'
import { until } from '../../harness/until.ts'
import { SimulatedStore } from '../../store/member/simulated-store.ts'
import { launchLoneMember } from '../../harness/store/lone-member.ts'
import { freeAddresses } from '../../harness/store/address.ts'
import { present } from '../../harness/values.ts'

const FOREVER = { aborted: false }
/** At the edges that a simulated member does not have. */
const OUTSIDE = /Send$|^before(?:SendWatch|SyncWatch|Move|Progress)/

test('a simulated cluster reaches every disk failpoint', async (t) => {
  const reached = new Set<string>()
  const points = new FailpointRegistry((name) => reached.add(name))
  for (const name of CRASH_POINTS) points.set(name, 'panic')
  const rig = new SimulatedStore(1, {
    snapshotCount: 20,
    snapshotCatchupEntries: 5,
    throughDisk: (disk) => pointedDisk(disk, points),
  })
  const leader = await rig.led()
  for (let at = 0; at < 200; at++) {
    rig.put('m1', 10_000)
    if (at % 20 === 0) await rig.world.runFor(10)
  }
  await rig.world.runFor(1000)
  await rig.putAll('m1', 10)
  t.notOk(reached.has('compactBeforeCommitBatch'), 'nothing was compacted yet')
  const away = rig.cluster.names.find((name) => rig.member(name) !== leader) ?? ''
  rig.crash(away)
  const name = rig.cluster.leader() ?? ''
  await rig.putAll(name, 100)
  t.notOk(reached.has('raftBeforeSaveSnap'), 'nobody was sent a state yet')
  const key = latin1ToBytes('key-1')
  for (let at = 0; at < 200; at++) {
    await rig.world.settle(leader.propose({ put: { key, value: new Uint8Array(500) } }, FOREVER))
  }
  const compaction = { revision: leader.store.revision, physical: false }
  await rig.world.settle(leader.propose({ compaction }, FOREVER))
  rig.restart(away)
  await rig.up(away)
  await rig.world.runFor(20_000)
  const wanted = CRASH_POINTS.filter((name) => !OUTSIDE.test(name))
  t.same([...reached].toSorted(), [...wanted].toSorted())
})

test("failpoints run gofail's sleep, panic, return and off terms, with counts", async (t) => {
  const died: string[] = []
  const points = new FailpointRegistry((name) => died.push(name))
  const slept = async (): Promise<boolean> => {
    const begun = performance.now()
    await points.reach('beforeCommit')
    return performance.now() - begun > 15
  }
  t.equal(await slept(), false)
  points.set('beforeCommit', '2*sleep("20ms")->1*off->sleep(20)')
  t.same([await slept(), await slept(), await slept(), await slept()], [true, true, false, true])
  points.set('beforeCommit', 'panic')
  void points.reach('afterCommit')
  t.same(died, [])
  void points.reach('beforeCommit')
  t.same(died, ['beforeCommit'])
  points.clear('beforeCommit')
  t.equal(points.list.get('beforeCommit'), '')
  points.set('beforeCommit', '1*return')
  await t.rejects(Promise.resolve(points.reach('beforeCommit')), { code: 'io' }, 'a disk refuses')
  t.throws(() => points.set('afterCommit', 'return'), { code: 'badPayload' }, 'it is written then')
  for (const bad of ['boom', 'sleep', 'sleep(soon)', '']) {
    t.throws(() => points.set('beforeCommit', bad), { code: 'badPayload' }, bad)
  }
  t.throws(() => points.set('nowhere', 'panic'), { code: 'unknownPoint' })
})

test('peer frames that a failpoint delays are still sent in order', async (t) => {
  const points = new FailpointRegistry(() => {})
  const sent: number[] = []
  const link = { post: (frame: Uint8Array) => sent.push(frame[0] ?? 0) > 0, close: () => {} }
  const network = { connect: () => link } as unknown as MemberNetwork
  let leads = true
  const peer = pointedNetwork(network, points, () => leads).connect([], () => {})
  const post = (frame: number): void => void peer.post(Uint8Array.of(frame))
  post(1)
  points.set('raftBeforeLeaderSend', '1*sleep(20)')
  for (const frame of [2, 3]) post(frame)
  leads = false
  post(4)
  t.same(sent, [1])
  await until('all are sent', () => sent.length === 4)
  t.same(sent, [1, 2, 3, 4])
  post(5)
  t.equal(sent.length, 5, 'and then nobody waits any more')
  points.set('raftBeforeSave', '1*sleep(20)->1*return')
  post(6)
  t.equal(sent.length, 5, 'who stands still before a write is not heard either')
  await until('it is sent', () => sent.length === 6)
  post(7)
  t.equal(sent.length, 7, 'what a disk refuses is no matter of the network')
  await t.rejects(Promise.resolve(points.reach('raftBeforeSave')), { code: 'io' })
})

test("failpoints are set through gofail's HTTP and env API, and kill the process", async (t) => {
  const dir = temporaryDir(t)
  const [address] = await freeAddresses(['default'], { hasMetrics: true })
  // The port that was reserved for metrics serves the failpoints.
  const { metrics: control, ...own } = present(address)
  const { url } = own
  const start = (variables: object) =>
    launchLoneMember(t, 'keelson', dir, own, [], { env: { ...process.env, ...variables } })
  const ask = async (name: string, verb = 'GET', body?: string) => {
    const options = body === undefined ? { method: verb } : { method: verb, body }
    const reply = await fetch(`${control}/${name}`, options)
    return `${reply.status} ${await reply.text()}`
  }
  const key = latin1ToBytes('k')
  const member = start({ GOFAIL_HTTP: new URL(present(control)).host })
  await member.says('ready to serve')
  const lines = (await ask('')).split('\n')
  t.equal(lines.length, CRASH_POINTS.length + 1)
  t.equal(lines[0], '200 afterCommit=')
  t.match(await ask('nowhere'), /^404 /)
  t.match(await ask('afterCommit', 'PUT', 'boom'), /^400 boom: want panic/)
  t.equal(await ask('beforeSendWatchResponse', 'PUT', 'panic'), '204 ')
  t.equal(await ask('beforeSendWatchResponse'), '200 panic\n')
  t.equal(await ask('beforeSendWatchResponse', 'DELETE'), '204 ')
  const channel = http2Engine.connect(url)
  t.teardown(() => channel.close())
  const put = () => channel.unary(method('etcdserverpb.KV', 'Put'), { key })
  await put()
  t.equal(await ask('raftBeforeSave', 'PUT', 'panic'), '204 ')
  await t.rejects(put())
  t.same(await member.exited, { code: null, signal: 'SIGKILL' })
  t.match(member.stderr, /^panic: failpoint raftBeforeSave$/m)
  const watched = 'beforeSendWatchResponse=panic'
  const again = start({ GOFAIL_FAILPOINTS: watched })
  await again.says('ready to serve')
  const { kvs } = await channel.unary(method('etcdserverpb.KV', 'Range'), { key })
  t.equal(kvs[0]?.version, 1, 'the second put was on no disk')
  const watch = channel.stream(method('etcdserverpb.Watch', 'Watch'))
  watch.send({ createRequest: { key } })
  t.match(
    await again.exited,
    { signal: 'SIGKILL' },
    'also at the other edge, and from the start on',
  )
  watch.cancel()
})

test('a member recovers from a crash between receiving a snapshot and logging it', async (t) => {
  let died = false
  const points = new FailpointRegistry(() => {
    died = true
    rig.crash('m3')
  })
  const rig: SimulatedStore = new SimulatedStore(2, {
    snapshotCount: 20,
    snapshotCatchupEntries: 5,
    throughDisk: (disk) => pointedDisk(disk, points),
  })
  await rig.led()
  rig.crash('m3')
  await rig.led()
  await rig.putAll(rig.cluster.leader() ?? '', 100)
  points.set('applyBeforeOpenSnapshot', '1*panic')
  rig.restart('m3')
  await rig.world.runUntil(() => died, 20_000)
  rig.restart('m3')
  await rig.up('m3')
  t.match(rig.world.trace.recent(1000).join('\n'), 'Recovering from snapshot backend')
  t.same(await rig.faults('m3'), [])
})

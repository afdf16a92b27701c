import { test } from 'tap'
import { latin1ToBytes, seededRandom } from '../../../src/base/index.ts'
import type { Caller, MemberOptions, RunningMember } from '../../../src/store/member/index.ts'
import { ClientConnection } from '../../../src/store/member/load/accounts.ts'
import { Proposals } from '../../../src/store/member/loop/proposals.ts'
import { WriteWindow } from '../../../src/store/member/loop/write-window.ts'
import { MEMBER_DEFAULTS } from '../../../src/store/member/options.ts'
import { FloodBrake } from '../../../src/store/member/upkeep/flood-brake.ts'
import { createWorld } from '../../../src/verify/sim/index.ts'
import { SimulatedStore } from './simulated-store.ts'

// Whole members whose pipeline holds about four writes.

const FLOOD = { aborted: false, peer: '10.0.0.1:1' }
const QUIET = { aborted: false, peer: '10.0.0.1:2' }

async function start(settings: Partial<MemberOptions> = {}) {
  const writeWindow = { costMin: 16 * 1024, costMax: 16 * 1024 }
  const rig = new SimulatedStore(1, { members: 3, settings: { writeWindow, ...settings } })
  const leader = await rig.led()
  const follower = rig.member(rig.cluster.names.find((name) => rig.member(name) !== leader) ?? '')
  return { rig, world: rig.world, leader, follower }
}

/** Resolves with the put's revision, or with the code of its error. */
async function put(member: RunningMember, caller: Caller, bytes = 10): Promise<number | string> {
  const request = { put: { key: latin1ToBytes('k'), value: new Uint8Array(bytes) } }
  return member.propose(request, caller).then(
    (reply) => reply.put?.header?.revision ?? 0,
    (error: unknown) => (error as { code: string }).code,
  )
}

function flood(member: RunningMember, count: number, bytes = 10, caller: Caller = FLOOD) {
  return Promise.all(Array.from({ length: count }, () => put(member, caller, bytes)))
}

test("a quiet client's write overtakes a flood, whose writes keep their order", async (t) => {
  const { world, leader, follower } = await start()
  for (const member of [leader, follower]) {
    await world.settle(member.linearizable())
    const before = member.store.revision
    const flooded = flood(member, 200)
    const quiet = Number(await world.settle(put(member, QUIET)))
    t.ok(quiet - before <= 6, `it is write ${quiet - before}`)
    const revisions = (await world.settle(flooded)).map(Number)
    t.strictSame(
      revisions,
      revisions.toSorted((a, b) => a - b),
    )
    t.equal(revisions.at(-1), before + 201)
  }
})

test('a lease expires on time behind a flood that takes longer than its TTL', async (t) => {
  const { world, leader } = await start()
  await world.settle(leader.propose({ leaseGrant: { ID: 7n, TTL: 2 } }, QUIET))
  const since = world.clock.now()
  await world.runFor(1900)
  void flood(leader, 5000)
  await world.runUntil(() => !leader.lessor.has(7n), 10_000)
  t.ok(world.clock.now() - since < 2200, `after ${world.clock.now() - since} ms`)
  t.ok(leader.status().proposalsPending > 2500, 'the flood still waits')
})

test('when the queue is full, the refusals go to the client that has filled it', async (t) => {
  const { world, follower } = await start({ pendingBytesMax: 100_000 })
  const flooded = flood(follower, 200, 1000)
  const quiet = flood(follower, 5, 1000, QUIET)
  t.ok((await world.settle(quiet)).every(Number.isInteger))
  const outcomes = await world.settle(flooded)
  const refused = outcomes.filter((outcome) => outcome === 'tooManyRequests').length
  t.ok(refused > 100, `${refused} are refused`)
  t.equal(follower.store.revision, 1 + 205 - refused, 'none of those is applied')
})

test('under lasting overload a quiet client gets no error', async (t) => {
  const { world, follower } = await start()
  const flooded = []
  const quiet = []
  for (let step = 0; step < 60; step++) {
    flooded.push(flood(follower, 400))
    quiet.push(put(follower, QUIET))
    await world.runFor(100)
  }
  t.ok((await world.settle(Promise.all(quiet))).every(Number.isInteger))
  const outcomes = (await world.settle(Promise.all(flooded))).flat()
  t.ok(outcomes.includes('tooManyRequests'), 'the flood is refused')
})

test('a held write whose caller has left is never applied', async (t) => {
  const { world, leader } = await start()
  const leaving = { ...FLOOD }
  const flooded = flood(leader, 10)
  const left = flood(leader, 10, 10, leaving)
  leaving.aborted = true
  await world.settle(flooded)
  t.strictSame(new Set(await world.settle(left)), new Set(['cancelled']))
  t.equal(leader.store.revision, 11)
})

test('held writes are applied after the leader has died', async (t) => {
  const { rig, world, leader, follower } = await start()
  const flooded = flood(follower, 200)
  rig.crash(leader.identity.name)
  const outcomes = await world.settle(flooded)
  t.ok(outcomes.slice(50).every(Number.isInteger), 'only those on their way may be lost')
})

test('a member that is far behind with applying refuses only a flood, and feeds the log no more', async (t) => {
  const world = createWorld(1)
  const window = new WriteWindow(world.clock, MEMBER_DEFAULTS.writeWindow, () => true)
  const limits = { timeoutMs: 7000, queueBytesMax: Infinity }
  const proposals = new Proposals(world.clock, seededRandom(1), limits, window)
  const offer = (caller: Caller): boolean => {
    const account = new ClientConnection(caller, () => {})
    if (proposals.isCrowdedFor(account, true)) return false
    proposals.newId()
    proposals.add(new Uint8Array(10), caller, account).then(undefined, () => {})
    return true
  }
  const admitted = Array.from({ length: 3000 }, () => offer(FLOOD)).filter(Boolean).length
  t.equal(admitted, proposals.queued + 1000)
  t.ok(offer(QUIET) && offer(QUIET))
  t.equal(proposals.held, 1000, "the flood's newest writes have made room")

  const queuedAfterStall = async (isBehind: boolean): Promise<number> => {
    proposals.release(isBehind)
    await world.runFor(1000)
    proposals.release(isBehind)
    return proposals.queued
  }
  const inWindow = proposals.queued
  t.equal(await queuedAfterStall(true), inWindow)
  t.ok((await queuedAfterStall(false)) > inWindow, 'another stall widens the window')
})

test("a member that lags with applying slows its peers' floods, but not their quiet clients", async (t) => {
  const floodMs = async (lags: boolean, hasClient = true) => {
    const { rig, world, leader, follower } = await start()
    const read = { range: { key: latin1ToBytes('k') } }
    if (hasClient) follower.load.admit(QUIET, read, 0)
    await world.runFor(1000)
    // Simulated applying takes no time, so the backlog is made up.
    const replication = { loop: { applier: { backlog: 1, waitingSince: -Infinity } } }
    const transport = { peers: () => [{ id: leader.identity.id }] }
    const context = { deps: follower.deps, transport }
    const peerCalls = { serve: () => {}, ask: follower.peerCalls.ask.bind(follower.peerCalls) }
    const brake = new FloodBrake(
      context as never,
      replication as never,
      peerCalls as never,
      follower.load.mix,
    )
    const began = world.clock.now()
    let isOver = false
    const flooded = flood(leader, 600).then(() => (isOver = true))
    // A new flood has as much credit as the quiet client.
    await world.runFor(20)
    let quietMs = 0
    while (!isOver) {
      if (lags) brake.applied()
      const since = world.clock.now()
      await world.settle(put(leader, QUIET))
      quietMs = Math.max(quietMs, world.clock.now() - since)
      await world.runFor(10)
    }
    await flooded
    t.equal(await rig.led(), leader)
    return { ms: world.clock.now() - began, quietMs }
  }
  const [usual, braked, unused] = [
    await floodMs(false),
    await floodMs(true),
    await floodMs(true, false),
  ]
  t.ok(braked.ms > 1.3 * usual.ms && braked.ms < 2.2 * usual.ms, `${usual.ms}, ${braked.ms} ms`)
  t.ok(braked.quietMs < usual.quietMs + 10, `${usual.quietMs}, ${braked.quietMs} ms`)
  t.ok(unused.ms < 1.1 * usual.ms, 'a member without clients may lag')
})

import { test } from 'tap'
import { latin1ToBytes } from '../../src/base/index.ts'
import type { Caller, MemberOptions, RunningMember } from '../../src/member/index.ts'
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

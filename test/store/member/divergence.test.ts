import { test } from 'tap'
import { decodeJson, EMPTY_BYTES, encodeJson, SILENT_LOG } from '../../../src/base/index.ts'
import type { ProposedRequest } from '../../../src/store/member/api.ts'
import type { RunningMember } from '../../../src/store/member/index.ts'
import { DivergenceCheck } from '../../../src/store/member/repair/divergence-check.ts'
import { AlarmAction, AlarmType } from '../../../src/proto/index.ts'
import type { StoredMemberRecord } from '../../../src/store/state/membership/index.ts'
import { sumOfMembers } from '../../../src/store/state/membership/record.ts'
import { divergenceReports } from '../../../src/verify/sim/index.ts'
import { seedsOf } from '../../harness/seeds.ts'
import { SimulatedStore } from './simulated-store.ts'

const MENDS = { settings: { mendsDisk: true } }
const LEASE = 7n
const SETUP: readonly ProposedRequest[] = [
  { authUserAdd: { name: 'bob' } },
  { authUserAdd: { name: 'alice' } },
  { authRoleAdd: { name: 'reader' } },
  { authUserGrantRole: { user: 'bob', role: 'reader' } },
  { leaseGrant: { ID: LEASE, TTL: 3_600 } },
]

/** Each has one member pass over a request that the others apply. */
const FAULTS = {
  roles: {
    plant: ({ auth }: RunningMember) => void (auth.revokeRole = () => {}),
    request: { authUserRevokeRole: { name: 'bob', role: 'reader' } },
    isLeft: ({ auth }: RunningMember) => auth.user('bob')?.roles.length !== 0,
  },
  leases: {
    plant: ({ lessor }: RunningMember) => {
      const revoke = lessor.revoke.bind(lessor)
      lessor.revoke = (id) => (id === LEASE ? lessor.keysNow(id) : revoke(id))
    },
    request: { leaseRevoke: { ID: LEASE } },
    isLeft: ({ lessor }: RunningMember) => lessor.has(LEASE),
  },
} as const

for (const [what, { plant, request, isLeft }] of Object.entries(FAULTS)) {
  for (const isBusy of [false, true]) {
    test(`a member whose ${what} diverge is rebuilt while the cluster is ${isBusy ? 'busy' : 'idle'}`, async (t) => {
      for (const seed of seedsOf(t, 1)) {
        for (const leads of [false, true]) {
          const rig = await prepared(seed)
          const leader = rig.cluster.leader() ?? ''
          const [follower = '', sound = ''] = rig.cluster.names.filter((name) => name !== leader)
          const name = leads ? leader : follower
          const odd = rig.member(name)
          if (isBusy) {
            // So that the members never answer at the same index.
            rig.world.setWeather({ latencyMs: [15, 25] })
            keepWriting(rig, sound)
          }
          plant(odd)
          await propose(rig, sound, request)
          await rig.world.settle(odd.linearizable())
          t.ok(isLeft(odd), `seed ${seed}: ${name} differs`)
          const aside = () => rig.member(sound).status().aside
          await rig.world.runUntil(() => aside().length > 0, 11_000)
          t.strictSame(aside(), [odd.identity.id])
          await rig.world.runUntil(() => aside().length === 0, 30_000)
          t.notOk(isLeft(rig.member(name)), 'it has the state of the others')
          t.strictSame(rig.member(sound).status().alarms, [], 'nobody was kept from writing')
          t.equal(accusations(rig), 1)
        }
      }
    })
  }
}

test('the state checksum covers alarms, versions and lease checkpoints, and survives a restart', async (t) => {
  const rig = await prepared(1, { members: 1 })
  const alarm = { action: AlarmAction.ACTIVATE, alarm: AlarmType.NOSPACE, memberID: 5n }
  const requests: readonly ProposedRequest[] = [
    { leaseCheckpoint: { checkpoints: [{ ID: LEASE, remainingTTL: 3_000 }] } },
    { downgradeInfoSet: { enabled: true, ver: '3.5.0' } },
    { clusterVersionSet: { ver: '3.5.0' } },
    { alarm },
  ]
  const sum = async (): Promise<unknown> => {
    const asked = rig.member('m1').upkeep.answer('trail/marks', EMPTY_BYTES)
    const answer = decodeJson(await rig.world.settle(asked ?? Promise.reject(new Error('none'))))
    return (answer?.['allRecords'] as number[][] | undefined)?.at(-1)?.[1]
  }
  await rig.world.runFor(100)
  const sums = [await sum()]
  for (const request of requests) {
    await propose(rig, 'm1', request)
    sums.push(await sum())
  }
  t.equal(new Set(sums).size, requests.length + 1)
  // So that it is read from the state, and not applied again.
  await rig.world.settle(rig.member('m1').stop())
  rig.crash('m1')
  rig.restart('m1')
  await rig.led()
  t.equal(await sum(), sums.at(-1))
})

test('healthy members report no divergence under load, restarts and membership changes', async (t) => {
  for (const seed of seedsOf(t, 1)) {
    const rig = await prepared(seed, { snapshotCount: 100, snapshotCatchupEntries: 5 })
    // Only then may a member be added.
    await rig.world.runFor(6_000)
    keepWriting(rig, 'm1')
    await rig.grow('m1', 'm4', true)
    rig.crash('m2')
    await rig.world.runFor(2_000)
    rig.restart('m2')
    await rig.world.runFor(6_000)
    await rig.shrink('m1', 'm4')
    rig.crash('m3')
    rig.restart('m3')
    await rig.world.runFor(11_000)
    t.equal(accusations(rig), 0, `seed ${seed}`)
  }
})

test('the divergence check compares checksums only at the same index', async (t) => {
  const same = [[256, 1]]
  const other = [[256, 2]]
  t.strictSame(await told(same, other), [3n])
  t.strictSame(await told(same, [[257, 2]]), [], 'another index')
})

test('the membership checksum covers IDs, URLs, flags, published names and removed members', (t) => {
  const one = { ID: 1n, name: 'a', peerURLs: ['p', 'q'], clientURLs: [], isLearner: false }
  const sum = (member: StoredMemberRecord, ...removed: bigint[]) =>
    sumOfMembers({ members: new Map([[member.ID, member]]), removed: new Set(removed) })
  t.equal(sum(one, 2n, 3n), sum({ ...one, name: 'b', peerURLs: ['q', 'p'] }, 3n, 2n))
  const changes = [
    {},
    { ID: 2n },
    { peerURLs: ['p'] },
    { isLearner: true },
    { joining: true } as const,
    { clientURLs: ['c'] },
    { clientURLs: ['c'], name: 'b' },
  ]
  const sums = [sum(one, 2n), ...changes.map((change) => sum({ ...one, ...change }))]
  t.equal(new Set(sums).size, sums.length)
  t.end()
})

async function prepared(seed: number, options = {}): Promise<SimulatedStore> {
  const rig = new SimulatedStore(seed, { ...MENDS, ...options })
  await rig.led()
  for (const request of SETUP) await propose(rig, 'm1', request)
  return rig
}

async function propose(rig: SimulatedStore, name: string, request: ProposedRequest): Promise<void> {
  await rig.world.settle(rig.member(name).propose(request, { aborted: false }))
}

/** Leases too, so that the sums never rest. */
function keepWriting(rig: SimulatedStore, name: string, ID = 100n): void {
  rig.put(name)
  for (const request of [{ leaseGrant: { ID, TTL: 60 } }, { leaseRevoke: { ID: ID - 20n } }]) {
    rig
      .member(name)
      .propose(request, { aborted: false })
      .then(undefined, () => {})
  }
  rig.world.clock.after(10, () => keepWriting(rig, name, ID + 1n))
}

function accusations({ world }: SimulatedStore): number {
  return divergenceReports(world.trace.recent(Infinity)).length
}

/** Who has an alarm after a leader with the sum 1 at index 256 has had these answers. */
async function told(...answers: readonly number[][][]): Promise<readonly bigint[]> {
  const odd: bigint[] = []
  await new DivergenceCheck(SILENT_LOG, {
    self: 1n,
    peers: () => [2n, 3n],
    trail: () => ({ applied: 256, marks: [], records: [{ index: 256, sum: 1 }] }),
    caughtUp: async () => {},
    ask: async (peer) =>
      encodeJson({ applied: 256, marks: [], allRecords: answers[Number(peer) - 2] }),
    raise: async (ids) => void odd.push(...ids),
    aside: () => [],
    setAside: async (id) => odd.push(id),
    doubt: undefined,
  }).run()
  return odd
}

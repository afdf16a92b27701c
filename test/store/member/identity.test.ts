// How members come to know their store, and what they do when they meet another.
import { test } from 'tap'
import {
  haveParted,
  latin1ToBytes,
  seededRandom,
  TWO_STORES,
  type TermStart,
} from '../../../src/base/index.ts'
import { readIdentity, writeIdentity } from '../../../src/store/member/disk/data-dir.ts'
import {
  NO_VOTE,
  nextBallot,
  tryBallot,
  voteOn,
} from '../../../src/store/member/identity/agreement.ts'
import type { IdProposal, IdVote } from '../../../src/store/member/identity/agreement.ts'
import { listSetAside, recoverAlone, takeBackSetAside } from '../../../src/store/member/index.ts'
import { readKey } from '../../../src/store/state/mvcc/index.ts'
import { createWorld } from '../../../src/verify/sim/index.ts'
import { peerUrl, SimSite, type SimMachine } from '../../../src/verify/sim/unattended/sim-site.ts'
import { seedsOf } from '../../harness/seeds.ts'
import { present } from '../../harness/values.ts'

function setUp(founders: number, seed = 1) {
  const world = createWorld(seed)
  const site = new SimSite(world, {
    name: 'a',
    founders,
    token: 'etcd-cluster',
    backups: undefined,
    place: { files: new Map(), isReachable: true },
    aroundCrash: (crash) => crash(),
  })
  const at = (number: number): SimMachine => present(site.machines[number - 1])
  const member = (number: number) => present(at(number).member)
  const start = async (...numbers: number[]): Promise<void> => {
    for (const number of numbers) site.turnOn(at(number))
    await world.runUntil(() => numbers.every((number) => at(number).isReady))
  }
  return {
    world,
    site,
    at,
    member,
    start,
    idOf: (number: number) => member(number).storeIdentity?.id,
    stop: (...numbers: number[]) => numbers.forEach((number) => site.turnOff(at(number))),
    logged: (text: string) => world.trace.recent(Infinity).some((line) => line.includes(text)),
    has: (number: number, key: string) => {
      const { store } = member(number)
      return readKey(store, key, store.revision) !== undefined
    },
    put: async (number: number, key: string): Promise<void> => {
      const put = { key: latin1ToBytes(key), value: latin1ToBytes('v') }
      await world.settle(member(number).propose({ put }, { aborted: false }))
      await world.runFor(2_000)
    },
    grow: async (): Promise<void> => {
      const names = [...site.machines.map(({ name }) => name), `m${site.machines.length + 1}`]
      const name = present(names.at(-1))
      const request = { type: 'add', peerURLs: [peerUrl(name)], isLearner: false } as const
      await world.settle(member(1).changeMembers(request, new AbortController().signal))
      site.add(name, names, 'existing')
      await start(names.length)
      await world.runFor(2_000)
    },
  }
}

void test('proposers whose messages are lost and interleaved never choose two ids', async (t) => {
  let decided = 0
  for (const seed of seedsOf(t, 300)) {
    const random = seededRandom(seed)
    const votes: IdVote[] = Array.from({ length: 3 + random.below(3) }, () => NO_VOTE)
    const delay = async (): Promise<boolean> => {
      for (let turns = random.below(30); turns > 0; turns--) await Promise.resolve()
      return random.next() < 0.8
    }
    const propose = async (self: number): Promise<string | undefined> => {
      const ask = async (at: number, proposal: IdProposal): Promise<IdVote[]> => {
        if (at !== self && !(await delay())) return []
        const vote = (votes[at] = voteOn(present(votes[at]), proposal))
        return (await delay()) ? [vote] : []
      }
      const poll = async (proposal: IdProposal) =>
        (await Promise.all(votes.map((_, at) => ask(at, proposal)))).flat()
      for (let tries = 0; tries < 5; tries++) {
        const ballot = nextBallot([present(votes[self])], String(self))
        const id = await tryBallot(ballot, `${self}/${tries}`, votes.length, poll)
        if (id !== undefined) return id
      }
      return undefined
    }
    const chosen = new Set(await Promise.all(votes.map((_, self) => propose(self))))
    chosen.delete(undefined)
    if (chosen.size > 1) t.fail(`seed ${seed} chose ${[...chosen].join()}`)
    decided += chosen.size
  }
  t.ok(decided > 0 || process.env['SEED'] !== undefined, `${decided} runs chose an id`)
})

void test('two histories have parted if they have other leaders at one index', (t) => {
  const first = [2, 4, 100, 1, 0] as const
  const ours = { applied: 20, term: 3, terms: [first, [3, 10, 200, 5, 0]] } as const
  const parted = (applied: number, term: number, ...terms: TermStart[]): boolean => {
    const theirs = { applied, term, terms }
    t.equal(haveParted(theirs, ours), haveParted(ours, theirs))
    return haveParted(ours, theirs)
  }
  t.notOk(parted(9, 2, first), 'a member that is behind')
  t.notOk(parted(10, 3, first, [3, 10, 0, 5, 0]), 'an undated term')
  t.notOk(parted(90, 9, [9, 80, 900, 50, 0]), 'a list that is too short')
  t.ok(parted(12, 2, first), 'a term that went on')
  t.ok(parted(8, 3, first, [3, 7, 0, 3, 0]), 'a term that began earlier')
  t.ok(parted(11, 3, first, [3, 10, 201, 5, 0]), 'a term that recurs')
  t.same(
    [parted(9, 2), parted(12, 2), parted(30, 2), parted(30, 3)],
    [false, true, true, false],
    'no list',
  )
  t.end()
})

void test('founders that start in any order and crash at any moment get one identity', async (t) => {
  const ids = new Set<string | undefined>()
  const seeds = seedsOf(t, 12)
  for (const seed of seeds) {
    const { world, site, at, start, idOf } = setUp(3, seed)
    for (let round = 0; round < 6; round++) {
      const machine = at(1 + world.random.below(3))
      if (world.random.below(3) === 0) site.turnOff(machine)
      site.turnOn(machine)
      await world.runFor(world.random.below(2) * 500 + world.random.below(30))
    }
    await start(1, 2, 3)
    t.same([idOf(2), idOf(3)], [idOf(1), idOf(1)], `seed ${seed}`)
    ids.add(present(idOf(1)))
  }
  t.equal(ids.size, seeds.length, 'each store has its own')
})

void test('the survivor of two lost disks and the new store leave each other alone', async (t) => {
  const { world, site, at, member, start, stop, put, has, idOf } = setUp(3)
  await start(1, 2, 3)
  await put(1, 'old')
  const old = idOf(1)
  stop(1, 2, 3)
  for (const number of [2, 3]) at(number).process.disk.replace()
  await start(2, 3)
  await put(2, 'new')
  site.turnOn(at(1))
  await world.runFor(30_000)
  t.same([has(1, 'old'), has(1, 'new'), has(2, 'old'), has(2, 'new')], [true, false, false, true])
  t.equal(member(1).identity.clusterId, member(2).identity.clusterId)
  t.same(
    [1, 2, 3].map((number) => member(number).status().foreign.length),
    [2, 1, 1],
  )

  stop(1, 2, 3)
  await world.settle(recoverAlone({ disk: at(1).process.disk, random: world.random }))
  await start(1)
  t.ok(has(1, 'old'))
  t.not(idOf(1), old)
  t.match(member(1).storeIdentity, { origin: 'recovered', ancestors: [{ id: old, revision: 2 }] })
})

void test('members that a recovery has left behind stop when they return', async (t) => {
  const { world, site, at, member, start, stop, logged } = setUp(3)
  await start(1, 2, 3)
  stop(1, 2, 3)
  await world.settle(recoverAlone({ disk: at(1).process.disk, random: world.random }))
  await start(1)
  for (const number of [2, 3]) site.turnOn(at(number))
  await world.runFor(1_500)
  for (const name of ['m2', 'm3']) t.ok(logged(`${name} ends: the member has been permanently`))
  t.same(member(1).status().foreign, [])
})

void test('the first member of a grown store founds none, and joins once it is added', async (t) => {
  const { world, site, at, member, start, stop, put, has, grow, idOf, logged } = setUp(1)
  await start(1)
  await put(1, 'k')
  await grow()
  await grow()
  const { id } = member(1).identity
  stop(1)
  at(1).process.disk.replace()
  site.turnOn(at(1))
  await world.runFor(10_000)
  t.ok(logged('has run before, but its data is not here'))
  t.notOk(at(1).member)
  const { signal } = new AbortController()
  await world.settle(member(2).changeMembers({ type: 'remove', id }, signal))
  const request = { type: 'add', peerURLs: [peerUrl('m1')], isLearner: false } as const
  await world.settle(member(2).changeMembers(request, signal))
  await start(1)
  t.same([has(1, 'k'), idOf(1)], [true, idOf(2)])
})

void test('a store that was founded in a partition stops when the older one calls', async (t) => {
  const { world, site, at, start, stop, put, has, grow, logged } = setUp(1)
  await start(1)
  await grow()
  await grow()
  stop(1)
  at(1).process.disk.replace()
  const cut = () => world.partition([['a-m1'], ['a-m2', 'a-m3']])
  cut()
  await start(1)
  await put(1, 'mine')
  await world.runFor(5_000)
  world.heal()
  await world.runUntil(() => logged('m1 ends: another store has a leader'), 2_000)
  cut()
  await world.runFor(10_000)
  t.notOk(at(1).isReady, 'a restart out of reach does not make it serve again')
  await put(2, 'the older store goes on')

  site.turnOff(at(1))
  await world.settle(recoverAlone({ disk: at(1).process.disk, random: world.random }))
  await start(1)
  t.ok(has(1, 'mine'), 'an operator can still keep it')
})

void test('a majority on older disks does not overwrite the member that has more', async (t) => {
  const { world, site, at, member, start, stop, put, has } = setUp(3)
  await start(1, 2, 3)
  const images = [2, 3].map((number) => at(number).process.disk.image())
  await put(1, 'later')
  stop(1, 2, 3)
  for (const number of [2, 3]) at(number).process.disk.replace(images[number - 2])
  await start(2, 3)
  // So many that the leader would send a snapshot.
  for (let count = 0; count < 30; count++) await put(2, `other-${count}`)
  site.turnOn(at(1))
  await world.runFor(30_000)
  t.same([has(1, 'later'), has(1, 'other-0'), has(2, 'later')], [true, false, false])
  for (const number of [1, 2]) t.match(member(number).status().foreign, [{ why: 'partedHistory' }])
})

void test('a member that has lost its log takes no state from a majority on older disks', async (t) => {
  const { world, site, at, start, stop, put, has, logged } = setUp(3)
  await start(1, 2, 3)
  const images = [2, 3].map((number) => at(number).process.disk.image())
  await put(1, 'later')
  stop(1, 2, 3)
  for (const number of [2, 3]) at(number).process.disk.replace(images[number - 2])
  await start(2, 3)
  await put(2, 'other')
  at(1).process.disk.lose('log')
  site.turnOn(at(1))
  await world.runFor(30_000)
  t.ok(logged(`m1 error: ${TWO_STORES}`))
  stop(1, 2, 3)
  await world.settle(recoverAlone({ disk: at(1).process.disk, random: world.random }))
  await start(1)
  t.ok(has(1, 'later'))
})

for (const fault of ['is set back to before it grew', 'was restored, and loses its disk']) {
  void test(`the first member of a grown store stops if it ${fault}`, async (t) => {
    const { world, site, at, start, stop, put, grow } = setUp(1)
    const isRestored = fault.includes('restored')
    if (isRestored) await world.settle(site.restore())
    await start(1)
    const image = isRestored ? undefined : at(1).process.disk.image()
    await grow()
    await grow()
    stop(1, 2, 3)
    at(1).process.disk.replace(image)
    await start(1)
    await start(2, 3)
    await world.runFor(5_000)
    t.same([site.hasYielded, at(1).isReady], [true, false])
    await put(2, 'the grown store goes on')
  })
}

void test('a forgotten member without a quorum does not stop a new store', async (t) => {
  const { world, site, at, member, start, stop, put, grow } = setUp(3)
  await start(1, 2, 3)
  await grow()
  stop(1, 2, 3, 4)
  for (const number of [1, 2, 3]) at(number).process.disk.replace()
  await start(1, 2, 3)
  site.turnOn(at(4))
  await world.runFor(10_000)
  await put(1, 'k')
  t.same([site.hasYielded, member(1).status().foreign.length], [false, 1])
})

void test('a member that differs sets its data aside, and a recovery can use that', async (t) => {
  const { world, at, member, start, stop, put, has, logged } = setUp(3)
  await start(1, 2, 3)
  const { store } = member(1)
  const apply = store.put.bind(store)
  store.put = (request, leases) => apply({ ...request, key: latin1ToBytes('only here') }, leases)
  await put(2, 'k')
  await world.runUntil(() => logged("rebuilt from a peer's snapshot") && at(1).isReady)
  t.same([has(1, 'k'), has(1, 'only here')], [true, false])
  stop(1, 2, 3)
  const deps = { clock: world.clock, disk: at(1).process.disk, random: world.random }
  t.same(await world.settle(listSetAside(deps.disk)), ['set-aside-1'])
  await world.settle(takeBackSetAside(deps, 'set-aside-1'))
  await world.settle(recoverAlone(deps))
  await start(1)
  t.ok(has(1, 'only here'))
  t.same(await world.settle(listSetAside(deps.disk)), ['set-aside-1', 'set-aside-2'])
})

void test('a store without an identity gets one, also at a member that returns later', async (t) => {
  const { world, at, member, start, stop, put, has, idOf } = setUp(3)
  await start(1, 2, 3)
  stop(1, 2, 3)
  for (const { disk } of [1, 2, 3].map((number) => at(number).process)) {
    const record = present(await world.settle(readIdentity(disk)))
    await world.settle(writeIdentity(disk, { ...record, store: undefined }))
    disk.lose('birth')
  }
  await start(1, 2)
  await world.runUntil(() => idOf(1) !== undefined && idOf(2) !== undefined, 5_000)
  await put(1, 'k')
  await start(3)
  await world.runFor(2_000)
  t.same([idOf(2), idOf(3), has(3, 'k')], [idOf(1), idOf(1), true])
  t.equal(member(3).storeIdentity?.origin, 'upgraded')
})

void test('a start does not erase a member that has lost only its small files', async (t) => {
  for (const alsoLost of ['birth', 'log', 'state-1']) {
    const { world, site, at, start, stop, put, logged } = setUp(1)
    await start(1)
    await put(1, 'k')
    stop(1)
    const { disk } = at(1).process
    for (const file of ['member.json', 'member.json.copy', 'promises', alsoLost]) disk.lose(file)
    const { stores } = disk
    site.turnOn(at(1))
    await world.runFor(5_000)
    t.ok(logged('member.json and its copy are missing'), `without ${alsoLost}`)
    t.same([at(1).isReady, disk.stores], [false, stores])
  }
})

void test('a learner whose leader has ended says that it has none', async (t) => {
  const { world, site, member, start, stop } = setUp(1)
  await start(1)
  const request = { type: 'add', peerURLs: [peerUrl('m2')], isLearner: true } as const
  await world.settle(member(1).changeMembers(request, new AbortController().signal))
  site.add('m2', ['m1', 'm2'], 'existing')
  await start(2)
  await world.runFor(5_000)
  t.notOk(member(2).status().raft.isLeaderSilent)
  stop(1)
  await world.runFor(5_000)
  t.ok(member(2).status().raft.isLeaderSilent)
})

import { test } from 'tap'
import { latin1ToBytes } from '../../../../src/base/index.ts'
import type { ProposedRequest } from '../../../../src/store/member/index.ts'
import { SimulatedStore } from '../simulated-store.ts'
import { seedsOf } from '../../../harness/seeds.ts'

const FOREVER = new AbortController().signal
const key = latin1ToBytes('k')

test('S12: a txn that mixes reads and writes sends its watch events once on each member', async (t) => {
  for (const seed of seedsOf(t, 1)) {
    const rig = new SimulatedStore(seed, {})
    const leader = await rig.led()
    const { cluster, world } = rig
    const told = cluster.names.map((name) => {
      const events: string[] = []
      rig.member(name).watchHub.watch({
        span: { from: 'k', to: 'l' },
        startRevision: 1,
        without: { puts: false, deletes: false },
        sink: {
          ready: true,
          deliver: (batch) => events.push(`${batch.revision}: ${batch.events.length}`),
          compacted: () => events.push('compacted'),
        },
      })
      return events
    })
    const read = { requestRange: { key, rangeEnd: latin1ToBytes('l') } }
    const put = (name: string) => ({ requestPut: { key: latin1ToBytes(name), value: key } })
    for (let round = 0; round < 20; round++) {
      const success = [read, put('k'), read, put('k2'), read]
      await world.settle(leader.propose({ txn: { success } }, FOREVER))
      await world.settle(leader.propose({ txn: { success: [read] } }, FOREVER))
    }
    for (const name of cluster.names) await world.settle(rig.member(name).linearizable())
    await world.runFor(100)
    const due = Array.from({ length: 20 }, (_, at) => `${at + 2}: 2`)
    for (const events of told) t.strictSame(events, due, `seed ${seed}`)
  }
})

test('S18: anonymous puts through a member that missed AuthEnable are still refused', async (t) => {
  for (const seed of seedsOf(t, 2)) {
    const rig = new SimulatedStore(seed, {})
    const leader = await rig.led()
    const { cluster, world } = rig
    const away = cluster.names.find((name) => name !== cluster.leader()) ?? ''
    const ask = (request: ProposedRequest) => world.settle(leader.propose(request, FOREVER))
    await ask({ authUserAdd: { name: 'root', hashedPassword: 'aGFzaA==' } })
    await ask({ authRoleAdd: { name: 'root' } })
    await ask({ authUserGrantRole: { user: 'root', role: 'root' } })
    // It still hears nothing, but is heard: it takes requests as if auth were disabled.
    const others = cluster.names.filter((name) => name !== away)
    for (const other of others) world.cut(other, away)
    await ask({ authEnable: {} })
    const { revision } = leader.store
    const lagging = rig.member(away)
    t.notOk(lagging.auth.enabled, 'it does not know')
    const outcomes = Array.from({ length: 5 }, () =>
      Promise.resolve(lagging.propose({ put: { key, value: key } }, FOREVER)).then(
        () => 'done',
        () => 'refused',
      ),
    )
    await world.runFor(500)
    world.heal()
    const answers = await world.settle(Promise.all(outcomes))
    t.notOk(answers.includes('done'), `seed ${seed}: nobody may put without a name`)
    for (const name of cluster.names) {
      await world.settle(rig.member(name).linearizable())
      t.equal(rig.member(name).store.revision, revision, `${name} has not changed`)
      t.ok(rig.member(name).auth.enabled)
    }
  }
})

test('S38: a rolling upgrade with snapshots loses nothing and raises the cluster version', async (t) => {
  for (const seed of seedsOf(t, 1)) {
    const settings = { clusterVersion: '3.6.0' }
    const rig = new SimulatedStore(seed, { snapshotCount: 20, snapshotCatchupEntries: 5, settings })
    await rig.led()
    const { cluster, world } = rig
    for (const name of cluster.names) {
      rig.crash(name)
      settings.clusterVersion = '3.7.0'
      const [other = ''] = cluster.names.filter((each) => each !== name)
      await rig.led()
      await rig.putAll(other, 60)
      rig.restart(name)
      await rig.up(name)
      t.strictSame(await rig.faults(name), [], `seed ${seed}: ${name} is upgraded`)
    }
    const versions = (): readonly (string | undefined)[] =>
      cluster.names.map((name) => rig.member(name).clusterVersion())
    await world.runUntil(() => versions().every((version) => version === '3.7.0'), 10_000)
    t.strictSame(versions(), ['3.7.0', '3.7.0', '3.7.0'])
  }
})

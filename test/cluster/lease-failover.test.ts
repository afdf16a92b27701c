// Leases end by the real clock, so this file is not in the quick suite.
import { setTimeout as wait } from 'node:timers/promises'
import t, { type Test } from 'tap'
import { method } from '../../src/proto/index.ts'
import { until } from './processes.ts'
import { persistently, startCluster, text, type TestCluster } from './test-cluster.ts'

const leaseGrant = method('etcdserverpb.Lease', 'LeaseGrant')
const leaseTimeToLive = method('etcdserverpb.Lease', 'LeaseTimeToLive')
const leaseRevoke = method('etcdserverpb.Lease', 'LeaseRevoke')

t.test('kill -9 of the leader: puts and leases go on, and leases end', async (t) => {
  const cluster = await startCluster(t, 3)
  const leader = await cluster.leader()
  const other = (leader + 1) % 3
  const grant = (TTL: number): Promise<bigint> =>
    cluster
      .channel(other)
      .unary(leaseGrant, { TTL })
      .then(({ ID }) => ID)
  const long = await grant(60)
  const grantedAt = performance.now()
  const short = await grant(3)
  await cluster.put(other, 'lease/long', 'v', long)
  await cluster.put(other, 'lease/short', 'v', short)
  // Half of the short lease's time passes under the old leader.
  await wait(1500)

  const killedAt = performance.now()
  await cluster.member(leader).kill()
  await persistently(() => cluster.put(other, 'after', 'v'))
  const gap = performance.now() - killedAt
  t.ok(gap < 10_000, `puts go on after ${gap.toFixed()} ms`)

  await leaseIs(t, cluster, other, long, 60, 'after a change of leader')
  await until(
    'the short lease ends',
    async () => (await keyCount(cluster, other, 'lease/short')) === 0,
  )
  const lived = (performance.now() - grantedAt) / 1000
  // The new leader may know no more than its whole time, and gives an election timeout beside it.
  t.ok(lived > 3 && lived < 12, `it ended after ${lived.toFixed(1)} s`)

  const second = await grant(3)
  await cluster.put(other, 'lease/second', 'v', second)
  await Promise.all(cluster.processes.members.map((member) => member.kill()))
  await cluster.processes.start(30_000)
  await leaseIs(t, cluster, leader, long, 60, 'after a restart of all')
  t.equal(await keyCount(cluster, leader, 'lease/second'), 1, 'no client could renew it meanwhile')
  await until(
    'it ends',
    async () => (await keyCount(cluster, leader, 'lease/second')) === 0,
    30_000,
  )
  await cluster.channel(leader).unary(leaseRevoke, { ID: long })
  t.equal(await keyCount(cluster, other, 'lease/long'), 0, 'and its key goes with a lease')
})

async function leaseIs(
  t: Test,
  cluster: TestCluster,
  at: number,
  ID: bigint,
  granted: number,
  when: string,
): Promise<void> {
  const reply = await cluster.channel(at).unary(leaseTimeToLive, { ID, keys: true })
  t.equal(reply.grantedTTL, granted, `the lease has its time ${when}`)
  t.ok(reply.TTL > granted - 20 && reply.TTL <= granted + 2, `${reply.TTL} s are left ${when}`)
  t.strictSame(reply.keys.map(text), ['lease/long'], `its key is attached ${when}`)
}

async function keyCount(cluster: TestCluster, at: number, key: string): Promise<number> {
  return (await persistently(() => cluster.get(at, key))).count
}

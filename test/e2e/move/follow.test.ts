import { execFileSync } from 'node:child_process'
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout as wait } from 'node:timers/promises'
import t, { test } from 'tap'
import { metricValue, pick, seededRandom, type Random } from '../../../src/base/index.ts'
import { op, prefix, type Client } from '../../../src/client/index.ts'
import { method } from '../../../src/proto/index.ts'
import { readMetrics } from '../../../src/store/health/read-metrics.ts'
import { until } from '../../harness/until.ts'
import { untilServes } from '../../harness/store/running-cluster.ts'
import { ended, NEEDS_ETCD, NEW_ETCD, OLD_ETCD, type TestMove } from './test-move.ts'
import { contentOf, restoreEtcd, setUp } from './set-up.ts'

const seed = Number(process.env['SEED'] ?? Date.now() % 1e9)
t.comment(`SEED=${seed}`)

/** Makes every kind of write, and returns the last revision. It ends with a delete. */
async function churn(client: Client, random: Random): Promise<number> {
  const key = () => `k/${random.below(10)}/${random.below(10)}`
  const leases = [...(await client.lease.list())]
  for (let n = 0; n < 150; n++) {
    const draw = random.below(20)
    if (draw < 2 || leases.length < 2) leases.push((await client.lease.grant(600 + n)).id)
    else if (draw < 3)
      await client.lease.revoke(leases.splice(random.below(leases.length), 1)[0] ?? 0n)
    else if (draw < 4) await client.delete(prefix(key().slice(0, -1)))
    else if (draw < 7) await client.delete(key())
    else if (draw < 10)
      await client
        .txn()
        .then(op.put(`t${key()}`, ''), op.delete(key()))
        .commit()
    else await client.put(key(), `${n}`, { lease: draw < 15 ? pick(random, leases) : 0n })
  }
  await client.put('last', '')
  return (await client.delete('last')).revision
}

async function cutOver(rig: TestMove, ...flags: string[]): Promise<string> {
  const { code, said } = await ended(rig.move('cut-over', '--stop-etcd', rig.killCommand, ...flags))
  if (code !== 0) throw new Error(said)
  return said
}

for (const etcd of [OLD_ETCD, NEW_ETCD]) {
  test(
    `a move follows etcd ${etcd?.version} through restarts and compactions`,
    NEEDS_ETCD,
    async (t) => {
      const { rig, member, client } = await setUp(t, { etcd })
      const random = seededRandom(seed)
      const compact = (revision: number) => client.compact(revision, { physical: true })
      await compact(await churn(client, random))
      await rig.start()
      await rig.untilFollowing()
      t.equal((await fetch(`${rig.metricsUrl()}/readyz`)).status, 503, 'a follower is not ready')
      t.equal((await fetch(`${rig.metricsUrl()}/livez`)).status, 200)
      await churn(client, random)

      await rig.killEtcd()
      await rig.untilProblem(/etcd does not answer/)
      t.match(await ended(rig.move('status')), { code: 1, said: /problem +etcd does not answer/ })
      member.launch()
      await untilServes(member)
      await churn(client, random)
      await rig.untilFollowing()

      await rig.killKeelson()
      await compact((await churn(client, random)) - 40)
      await rig.start()
      await rig.untilFollowing()
      t.match(rig.log(), /etcd has compacted its history up to revision \d+, past the copy at \d+/)

      await rig.start()
      const compacted = (await churn(client, random)) - 60
      await rig.untilFollowing()
      await compact(compacted)
      await until('the compaction is repeated', async () => {
        const metrics = await readMetrics(rig.metricsUrl(), undefined)
        return metricValue(metrics, 'etcd_debugging_mvcc_compact_revision') === compacted
      })
      const status = await ended(rig.move('status', '--output=json'))
      t.match(JSON.parse(status.said), {
        phase: 'following',
        lag: 0,
        members: [{ state: 'waiting' }],
      })

      const content = await contentOf(client)
      const past = await client.getPrefix('k/', { revision: compacted })
      await cutOver(rig)
      t.strictSame(await contentOf(client), content, 'keys, history and leases are the same')
      t.same(await client.getPrefix('k/', { revision: compacted }), past)
      t.match(
        await cutOver(rig),
        /Keelson began to serve at revision/,
        'a second run finds it done',
      )
      t.match(await ended(rig.move('abort')), { code: 1, said: /Keelson already serves clients/ })

      await rig.start('--move-from=')
      t.strictSame(await contentOf(client), content, 'also after a restart without the flag')
      t.match(readFileSync(join(rig.dataDir(), 'member/member.json'), 'utf8'), '"format":6')
    },
  )

  test(
    `a move copies the users of etcd ${etcd?.version} as they are at the cut-over`,
    NEEDS_ETCD,
    async (t) => {
      const { rig, client } = await setUp(t, { etcd })
      const auth = (name: string, request: object) =>
        rig.client().call(method('etcdserverpb.Auth', name as 'UserAdd'), request)
      for (const name of ['app', 'gone']) await auth('UserAdd', { name, password: 'old' })
      await auth('RoleAdd', { name: 'reader' })
      await auth('RoleGrantPermission', { name: 'reader', perm: { key: Buffer.from('k') } })
      await auth('UserGrantRole', { user: 'app', role: 'reader' })
      await client.put('k', 'v')
      await rig.enableAuth()
      await auth('AuthDisable', {})
      await rig.start()
      await rig.untilFollowing()

      // Enabling leaves the auth revision alone, and a new password shows in no list.
      for (const change of ['AuthEnable', 'UserChangePassword']) {
        const command = rig.move('cut-over', '--by-hand', '--accept-users')
        await command.says('Stop etcd now')
        await auth(change, { name: 'app', password: 'new' })
        const said = /users or roles changed during the cut-over.*\netcd is not fenced/
        t.match(await ended(command), { code: 1, said }, `${change} behind the fence ends it`)
      }
      await auth('UserDelete', { name: 'gone' })
      t.match(await ended(rig.move('status')), { code: 1, said: /^problem .*--accept-users/m })
      await t.rejects(cutOver(rig), /review them in etcd/, 'they are not taken unasked')
      await cutOver(rig, '--accept-users')
      const app = rig.client({ user: 'app', password: 'new' })
      t.equal((await app.get('k'))?.valueText, 'v')
      await t.rejects(app.put('k', 'w'), /permission denied/)
      await t.rejects(client.get('k'), /user name is empty/)
      for (const user of ['app', 'gone']) {
        await t.rejects(rig.client({ user, password: 'old' }).get('k'), /authentication failed/)
      }
    },
  )
}

test(
  'a moved lease does not expire during the cut-over, and gets its full TTL',
  NEEDS_ETCD,
  async (t) => {
    const { rig, client } = await setUp(t)
    await rig.start()
    await rig.untilFollowing()
    const long = await client.lease.grant(600)
    const short = await client.lease.grant(3)
    const renewal = client.lease.keepAlive(short.id)
    await client.put('short', '', { lease: short.id })
    const command = rig.move('cut-over', '--by-hand')
    await command.says('Stop etcd now')
    renewal.stop()
    await wait(5000)
    const killedAt = performance.now()
    await rig.killEtcd()
    t.match(await ended(command), { code: 0 })
    const { ttl } = await client.lease.timeToLive(long.id)
    t.ok(ttl >= 599 - (performance.now() - killedAt) / 1000, `${ttl} of 600 s are left`)
    await until(
      'the abandoned lease expires',
      async () => (await client.get('short')) === undefined,
    )
    t.ok(performance.now() - killedAt >= 3000)
  },
)

test(
  'moving back to etcd by snapshot keeps revisions, history and leases',
  NEEDS_ETCD,
  async (t) => {
    const { rig, client } = await setUp(t, { etcd: OLD_ETCD })
    const random = seededRandom(seed)
    await client.compact((await churn(client, random)) - 50, { physical: true })
    await rig.start()
    await rig.untilFollowing()
    await cutOver(rig)
    await churn(client, random)
    const content = await contentOf(client)
    const watch = client.watch('back', { startRevision: content.revision + 1 })

    const file = join(rig.dir, 'back.db')
    const endpoints = `--endpoints=${rig.endpoints.join()}`
    const save = (path: string) =>
      ended(rig.keelson('snapshot', 'save', '--fence', path, endpoints))
    t.not((await save(join(rig.dir, 'missing/back.db'))).code, 0)
    t.strictSame(await contentOf(client), content, 'a save that fails leaves no fence')
    t.match(await save(file), { code: 0, said: /alarm disarm/ })
    await t.rejects(client.put('lost', ''), /corrupt cluster/)

    await restoreEtcd(rig, file)
    await t.rejects(rig.client().put('early', ''), /corrupt cluster/)
    execFileSync('etcdctl', ['alarm', 'disarm', endpoints])
    t.strictSame(await contentOf(client), content)
    await client.put('back', '')
    t.match((await watch[Symbol.asyncIterator]().next()).value, { revision: content.revision + 1 })
  },
)

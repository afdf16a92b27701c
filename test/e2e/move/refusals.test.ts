import { cpSync, existsSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'tap'
import { freePorts } from '../../../src/os/index.ts'
import { AlarmAction, AlarmType, method } from '../../../src/proto/index.ts'
import { occupy } from '../../harness/processes.ts'
import { until } from '../../harness/until.ts'
import { writeTlsFiles } from '../../harness/store/mutual-tls.ts'
import { untilServes } from '../../harness/store/running-cluster.ts'
import { ended, NEEDS_ETCD, type TestMove } from './test-move.ts'
import { ALARM, contentOf, setUp } from './set-up.ts'
import type { HealthFinding } from '../../../src/base/health/finding.ts'

/** The findings of `keelson move check` that are not ok, and its exit status. */
async function check(rig: TestMove, ...more: string[]): Promise<string> {
  const program = rig.keelson('move', 'check', '--output=json', ...rig.flags(), ...more)
  const { code, said } = await ended(program)
  if (program.stdout === '') return `${code} ${said}`
  const { findings } = JSON.parse(program.stdout) as { findings: HealthFinding[] }
  const lines = findings.filter(({ level }) => level !== 'ok')
  return [code, ...lines.map(({ level, message }) => `${level}: ${message}`)].join(' ')
}

const cutOver = (rig: TestMove) => ended(rig.move('cut-over', '--stop-etcd', rig.killCommand))

test('keelson move check reports each obstacle, and changes nothing', NEEDS_ETCD, async (t) => {
  const { rig, client } = await setUp(t, { hasTls: true })
  await rig.fill(1)
  const content = await contentOf(client)
  const other = await writeTlsFiles(join(rig.dir, 'other'))
  const taken = await occupy(t)
  t.equal(await check(rig), '0')
  const obstacles: [string[], RegExp][] = [
    [['--max-request-bytes=1572800'], /^1 failure: etcd accepts more than --max-request-bytes/],
    [['--max-txn-ops=127'], /^1 failure: etcd accepts more than --max-txn-ops/],
    [['--quota-backend-bytes=500000'], /^1 .*failure: etcd holds 1.\d MB, more than the quota/],
    [
      [`--cert-file=${other.cert}`, `--key-file=${other.key}`],
      /^1 failure: A client of etcd would fail/,
    ],
    [[`--trusted-ca-file=${other.ca}`], /^1 failure: A client of etcd would fail/],
    [
      ['--advertise-client-urls=https://db.test:2379'],
      /^1 failure: .*would fail at https:..db.test/,
    ],
    [['--trusted-ca-file=', '--client-cert-auth=false'], /^1 .*etcd demands client certificates/],
    [
      [`--listen-client-urls=${rig.endpoints[0]?.replace('https', 'http')}`],
      /^1 .*etcd serves TLS/,
    ],
    [[`--listen-peer-urls=${taken}`], /^1 failure: .*already in use/],
    [[`--listen-client-urls=${taken.replace('http', 'https')}`], /^1 failure: .*already in use/],
    [[`--data-dir=${rig.etcd.dataDirs[0]}`], /^1 failure: .*holds etcd's data/],
    [[`--move-from-cacert=${other.ca}`], /^1 failure: etcd does not answer: .*certificate/],
    [['--listen-peer-urls=http://0.0.0.0:2390'], /^1 failure: etcd's peers use TLS/],
    [['--initial-cluster-state=existing'], /^1 failure: A move creates a new cluster/],
    [['--initial-cluster=k1=https://127.0.0.1:2380'], /^1 failure: the initial cluster has k1/],
    [['--listen-client-urls=https://127.0.0.2:2379'], /^1 failure: etcd also serves/],
    [['--config-file=k.yml'], /^2 .*--config-file k.yml: ENOENT/],
    [['--max-wals=9'], /^0 warning: --max-wals has no effect/],
    [['--no-such-flag'], /^2 .*unknown option/],
    [['--move-from='], /^2 .*--move-from/],
  ]
  for (const [flags, said] of obstacles) t.match(await check(rig, ...flags), said, flags.join(' '))
  t.strictSame(await contentOf(client), content)
  t.notOk(existsSync(rig.dataDir()))
})

test(
  'a move refuses an etcd with an alarm or an oversized value, and leaves it as is',
  NEEDS_ETCD,
  async (t) => {
    const limit = '--max-request-bytes=4000000'
    const { rig, client } = await setUp(t, { flags: [limit, '--auto-compaction-retention=9h'] })
    await client.put('large', 'x'.repeat(3_000_000))
    t.match(await check(rig, limit), /^0 warning: etcd runs with --auto-compaction-retention/)
    await rig.start('--quota-backend-bytes=1000000')
    await rig.untilProblem(/more than the quota of 1.0 MB; raise --quota-backend-bytes/)
    await rig.start()
    await rig.untilFollowing()
    await until('the status names the limit', async () =>
      /cannot take over: etcd accepts more/.test((await ended(rig.move('status'))).said),
    )
    t.match(await cutOver(rig), {
      code: 1,
      said: /The key "large" has 3000005 bytes.*--max-request-bytes/,
    })

    await rig.start(limit)
    await rig.untilFollowing()
    for (const name of ['NOSPACE', 'CORRUPT'] as const) {
      const alarm = { alarm: AlarmType[name], memberID: 0xabn }
      await client.call(ALARM, { ...alarm, action: AlarmAction.ACTIVATE })
      const content = await contentOf(client)
      const said = new RegExp(`an alarm of its own, ${name} of member ab`)
      t.match(await check(rig, limit), said)
      t.match(await cutOver(rig), { code: 1, said })
      t.match(await ended(rig.move('status')), { code: 1, said })
      t.match(await ended(rig.move('abort')), { code: 1, said })
      t.strictSame(await contentOf(client), content)
      await client.call(ALARM, { ...alarm, action: AlarmAction.DEACTIVATE })
    }
    t.match(await cutOver(rig), { code: 0 })
    t.equal((await client.get('large'))?.value.length, 3_000_000)
  },
)

test(
  'move check and cut-over warn of an etcd listener that Keelson will not serve',
  NEEDS_ETCD,
  async (t) => {
    const url = `http://127.0.0.1:${(await freePorts(1))[0]}`
    const { rig } = await setUp(t, { flags: [`--listen-metrics-urls=${url}`] })
    const warning = `etcd listens at ${url} (--listen-metrics-urls), and nothing will answer there`
    t.match(await check(rig), `0 warning: ${warning}`)
    await rig.start()
    await rig.untilFollowing()
    t.match(await cutOver(rig), { code: 0, said: `Warning: ${warning}` })
    await t.rejects(fetch(`${url}/health`))
    await rig.start(`--listen-metrics-urls=${url}`)
    await until('the advice brings the port back', () =>
      fetch(`${url}/health`).then(
        ({ ok }) => ok,
        () => false,
      ),
    )
  },
)

test(
  'a move reports that etcd rejects its login, and rereads the password file',
  NEEDS_ETCD,
  async (t) => {
    const { rig, client } = await setUp(t)
    await client.call(method('etcdserverpb.Auth', 'UserAdd'), {
      name: 'app',
      password: 'hush-hush',
    })
    await rig.enableAuth()
    const file = join(rig.dir, 'other-password')
    writeFileSync(file, 'hush-hush')
    const wrong = `--move-from-password-file=${file}`
    t.match(await check(rig, wrong), /^1 failure: etcd refuses the user .*authentication failed/)
    t.match(await check(rig, wrong, '--move-from-user=app'), /refuses the user .*permission denied/)
    t.match(await check(rig, '--move-from-user=', '--move-from-password-file='), /refuses the user/)
    await rig.start(wrong)
    await rig.untilProblem(/etcd refuses the user/)
    t.match(await cutOver(rig), { code: 1, said: /refuses the user/ })
    t.equal((await fetch(`${rig.metricsUrl()}/readyz`)).status, 503)
    t.notMatch(rig.log(), 'hush-hush')
    writeFileSync(file, `${rig.login?.password}\r\n`)
    await t.resolves(rig.untilFollowing(), 'the mended file is read without a restart')
  },
)

test(
  'the cut-over is refused if etcd was restored to older data during the move',
  NEEDS_ETCD,
  async (t) => {
    const { rig, member, client } = await setUp(t)
    const replace = async (from: string, to: string) => {
      await rig.killEtcd()
      rmSync(to, { recursive: true, force: true })
      cpSync(from, to, { recursive: true })
      member.launch()
      await untilServes(member)
    }
    await client.put('a', '1')
    await replace(member.dataDir, join(rig.dir, 'saved'))
    await client.put('b', 'before the restore')
    await rig.start()
    await rig.untilFollowing()
    await replace(join(rig.dir, 'saved'), member.dataDir)
    await rig.untilProblem(/etcd has gone back from revision 3 to 2/)
    await client.put('b', 'after the restore.')
    await until('the copy has no lag', async () => (await rig.status())?.sourceRevision === 3)
    t.match(await ended(rig.move('status')), { code: 1, said: /etcd has gone back/ })
    t.match(await cutOver(rig), { code: 1, said: /the key "b" differs from etcd's at revision 3/ })
    await t.resolves(client.put('c', ''))
  },
)

test(
  'a member refuses a data directory that does not match its --move-from flag',
  NEEDS_ETCD,
  async (t) => {
    const { rig, client } = await setUp(t)
    const refusal = async (...flags: string[]) => {
      await rig.start(...flags)
      await until('the member exits', () => !rig.members[0]?.running)
      t.notMatch(rig.log(), '"level":"fatal"', 'a start script would erase the data after that')
      return rig.members[0]?.lastLogLine()
    }
    t.match(await ended(rig.move('status')), { code: 1, said: /no member with --move-from runs/ })
    await rig.start()
    await rig.untilFollowing()
    await rig.killEtcd()
    t.match(await refusal('--move-from='), /unfinished move from etcd/)
    t.match(await refusal(`--data-dir=${rig.etcd.dataDirs[0]}`), /holds etcd's data/)
    rmSync(rig.dataDir(), { recursive: true })
    await rig.start('--move-from=')
    await client.put('own', '')
    t.match(await refusal(), /needs a cluster without data/)
  },
)

import { resolve } from 'node:path'
import { Command } from 'commander'
import { test } from 'tap'
import { parseServerFlags } from '../../src/cli/flags/parse-server-flags.ts'
import { withSettings } from '../../src/cli/flags/setting-options.ts'
import { buildProgram } from '../../src/cli/program.ts'
import { proxyFromEnv } from '../../src/rpc/index.ts'
import { adoptKeys, parseVariables } from '../../src/machines/layout/service-environment.ts'
import {
  checkMemberHere,
  memberGivenOf,
  memberSetup,
} from '../../src/machines/process/member-flags.ts'
import type { MachineRecord } from '../../src/machines/layout/machine.ts'
import { keepClusterOffProxy } from '../../src/machines/settings/apply.ts'
import { CONTROL_PLANE_SETTINGS } from '../../src/kube/settings/control-plane.ts'
import { INIT_SETTINGS } from '../../src/machines/settings/machine.ts'
import { OBJECT_SERVE_SETTINGS } from '../../src/kube/settings/object-serve.ts'
import {
  givenBy,
  readSettings,
  type ParsedSettings,
  type SettingsTable,
} from '../../src/base/settings/setting.ts'
import { UP_SETTINGS } from '../../src/local/up/settings.ts'
import { controlPlaneFlags } from '../../src/local/up/member-flags.ts'
import { setVariables } from '../rpc/forward-proxy.ts'

async function parse<Rows extends SettingsTable>(
  table: Rows,
  line: string,
): Promise<ParsedSettings<Rows>> {
  return new Promise((done, fail) => {
    const command = withSettings(new Command().exitOverride(), table, async (read) => done(read))
    command.parseAsync(line.split(' '), { from: 'user' }).catch(fail)
  })
}

test('object serve, init, join and up have all control plane flags they do not set', async (t) => {
  const lacking = (...path: string[]) => {
    const command = path.reduce<Command | undefined>(
      (parent, name) => parent?.commands.find((one) => one.name() === name),
      buildProgram(),
    )
    const has = command?.options.map((option) => option.name()) ?? []
    return Object.keys(CONTROL_PLANE_SETTINGS).filter((name) => !has.includes(name))
  }
  const chosen = [
    'advertise-object-address',
    'listen-object-urls',
    'object-egress-socket',
    'object-keys-dir',
  ]
  t.same(lacking('object', 'serve'), [])
  t.same([lacking('init'), lacking('join')], [chosen, chosen])
  t.same(lacking('up'), [...chosen, 'audit-log-path'])
})

test('object serve accepts the flag names of server and its own older names', async (t) => {
  const wanted = { listenObjectUrls: ['http://a:1'], objectKeysDir: 'k', scheduler: false }
  for (const line of [
    '--listen-object-urls http://a:1 --object-keys-dir k --scheduler=false',
    '--listen-url http://a:1 --keys-dir k --no-scheduler',
  ]) {
    t.has(await parse(OBJECT_SERVE_SETTINGS, line), wanted, line)
  }
  t.has(await parse(OBJECT_SERVE_SETTINGS, '--no-controllers'), {
    noControllers: true,
    controllers: ['*'],
  })
})

test('control plane flags of keelson up are passed to its members', async (t) => {
  const line = '--members 1 --tls-san a --tls-san b,c --no-scheduler --event-ttl 2h --addons none'
  const [args = []] = await controlPlaneFlags(await parse(UP_SETTINGS, line))
  const flags = { tlsSan: ['a', 'b', 'c'], scheduler: false, eventTtl: 7_200_000, addons: ['none'] }
  t.has(await parseServerFlags(args, {}), { type: 'run', flags })
})

test('flags of keelson init are passed to its member, with paths made absolute', async (t) => {
  const line = '--tls-san new --backup-to b --oidc-ca-file ca --server-flag=--snapshot-count=7'
  const chosen = await memberGivenOf(await parse(INIT_SETTINGS, `${line} --keep-history 6h`))
  const given = { ...givenBy(['--tls-san=old', '--pre-vote=false']), ...chosen }
  const record = { name: 'a', ip: '192.0.2.1', given, peers: [], isLearner: false }
  t.has((await memberSetup('/machine', record)).flags, {
    tlsSan: ['new'],
    backupTo: resolve('b'),
    oidcCaFile: resolve('ca'),
    snapshotCount: 7,
    preVote: false,
    autoCompactionNearQuota: true,
    autoCompactionRetention: '6h',
  })
})

test('keelson init rejects flags with which its member could not start', async (t) => {
  const dir = t.testdir()
  const check = (...serverFlags: string[]) =>
    checkMemberHere(
      dir,
      { name: 'a', ip: '192.0.2.1', given: givenBy(serverFlags), peers: [], isLearner: false },
      'here',
    )
  await t.resolves(check('--tls-san=a', '--backup-schedule='))
  await t.rejects(check('--service-node-port-range=2-1'), /not a port range/)
  await t.rejects(check('--backup-to=', '--backup-keep=5'), /--backup-to/)
  await t.rejects(check('--encryption-provider-config=none.yaml'), /none\.yaml/)
  const read = async (flag: string) => memberGivenOf(await parse(INIT_SETTINGS, flag))
  await t.rejects(read('--server-flag=--client-cert-auth=false'), /cannot set/)
  await t.rejects(read('--server-flag=--no-such=1'), /unknown option/)
})

void test("the service's environment file is parsed as systemd parses it", async (t) => {
  const lines = [
    '# A=0',
    'A=a+b/c= ',
    ' B = "x \\"y\\""',
    "C='$1\\'",
    'export D=1',
    'E=one\\',
    'two',
  ]
  t.same(parseVariables(lines.join('\n')), { A: 'a+b/c=', B: 'x "y"', C: '$1\\', E: 'onetwo' })
})

void test('keelson up validates --agent-flag values and makes their paths absolute', async (t) => {
  const read = (...flags: string[]) => readSettings(UP_SETTINGS, { 'agent-flag': flags }).agentFlag
  t.same(read('--pod-manifest-path=static', '--no-dns'), [
    `--pod-manifest-path=${process.cwd()}/static`,
    '--no-dns',
  ])
  t.throws(() => read('--system-reserved=memory=1GB'), /--system-reserved: want a quantity/)
})

void test("commands adopt the service's proxy, and cluster addresses bypass the proxy", async (t) => {
  setVariables(t, { HTTPS_PROXY: '', NO_PROXY: '', no_proxy: 'own.test' })
  for (const name of ['HTTPS_PROXY', 'https_proxy', 'NO_PROXY']) delete process.env[name]
  adoptKeys({ https_proxy: 'proxy.test:3128', NO_PROXY: 'far.test' })
  const given = { 'service-cluster-ip-range': ['10.9.0.0/16'] }
  const flags = { clusterDomain: 'home.test', clusterCidr: '10.8.0.0/16' }
  keepClusterOffProxy({ ip: '192.0.2.1', flags, member: { given } } as unknown as MachineRecord)
  const inside = ['192.0.2.1', '10.8.1.1', '10.9.1.1', 's3.shop.svc', 's3.shop.svc.home.test']
  const proxied = [...inside, 'own.test', 'far.test'].filter((host) =>
    proxyFromEnv(new URL(`https://${host}`), process.env),
  )
  t.same(proxied, ['far.test'])
})

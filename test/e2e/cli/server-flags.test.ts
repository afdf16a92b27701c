import { spawn, spawnSync } from 'node:child_process'
import { once } from 'node:events'
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import t, { test } from 'tap'
import { SILENT_LOG } from '../../../src/base/index.ts'
import { authOptions } from '../../../src/store/settings/options/auth-options.ts'
import { opensslCiphers, refuseSuites } from '../../../src/store/settings/options/cipher-suites.ts'
import { notifyReady } from '../../../src/os/supervisor/notify-ready.ts'
import { parseServerFlags } from '../../../src/cli/flags/parse-server-flags.ts'
import { upkeepOptions } from '../../../src/store/settings/options/upkeep-options.ts'
import { SERVER_SETTINGS, type ServerSettings } from '../../../src/machines/member/settings.ts'
import { refuseFlags } from '../../../src/machines/member/check-settings.ts'

// What `keelson server` makes of flags, variables and etcd's file.

const folder = mkdtempSync(join(tmpdir(), 'keelson-flags-'))
t.teardown(() => rmSync(folder, { recursive: true }))

type Environment = Readonly<Record<string, string>>

async function read(args: readonly string[], environment: Environment = {}) {
  const ask = await parseServerFlags(args, environment)
  if (ask.type !== 'run') throw new Error(`${ask.type}: ${JSON.stringify(ask)}`)
  return ask
}

/** The one sentence that the arguments are refused with. */
async function refusal(args: readonly string[]): Promise<string | undefined> {
  const ask = await parseServerFlags(args, {})
  if (ask.type === 'refused') return ask.message
  return ask.type === 'run' ? refuseFlags(ask.flags) : ask.type
}

test('the server accepts every etcd 3.7 flag at its default value without a warning', async (t) => {
  t.equal(Object.keys(SERVER_SETTINGS).length, 110 + 65, 'all but --version, and 65 of our own')
  const args = Object.entries(SERVER_SETTINGS).map(([name, row]) => `--${name}=${row.default}`)
  const { warnings } = await read(args.filter((arg) => !arg.startsWith('--config-file')))
  t.same(warnings, [])
})

test('the server rejects invalid flags with a specific message for each', async (t) => {
  const cases: readonly (readonly [readonly string[], RegExp])[] = [
    [['-no-such-flag'], /unknown option '--no-such-flag'/],
    [['--name'], /'--name <text>' argument missing/],
    [['excess'], /too many arguments/],
    [['--snapshot-count', '-5'], /"-5" for --snapshot-count: want a number of 0 or more/],
    [['--pre-vote=perhaps'], /"perhaps" for --pre-vote: want true or false/],
    [['--grpc-keepalive-interval=5'], /"5" for --grpc-keepalive-interval: want a duration/],
    [['--listen-client-urls=127.0.0.1:1'], /for --listen-client-urls: want URLs/],
    [['--feature-gates=Speed=true'], /: unrecognized feature gate: Speed$/],
    [
      ['--feature-gates=LeaseCheckpoint=false,LeaseCheckpointPersist=true'],
      /requires enabling feature gate LeaseCheckpoint/,
    ],
    [
      ['--feature-gates=LeaseCheckpoint=much'],
      /want LeaseCheckpoint=true or LeaseCheckpoint=false/,
    ],
    [['--discovery-fallback=proxy'], /--discovery-fallback is not supported, leave it out: there/],
    [['--v2-deprecation=not-yet'], /^invalid value "not-yet" for flag -v2-deprecation: invalid/],
    [['--config-file=/none'], /^--config-file \/none: ENOENT/],
    [['--tls-min-version=TLS1.1'], /^--tls-min-version must be TLS1\.2 or TLS1\.3$/],
    [['--tls-min-version=TLS1.3', '--tls-max-version=TLS1.2'], /is above --tls-max-version$/],
    [['--cipher-suites=TLS_ROT13'], /^--cipher-suites: unknown cipher suite TLS_ROT13$/],
    [['--cipher-suites=TLS_RSA_WITH_RC4_128_SHA'], /lacks \S+RC4_128_SHA; add another/],
    [['--peer-key-file=x'], /^--peer-cert-file and --peer-key-file must be given together$/],
    [['--listen-peer-urls=https://127.0.0.1:1'], /^--peer-cert-file and .* to listen on https:/],
    [['--peer-cert-allowed-cn=m1'], /^--peer-cert-allowed-cn needs --peer-client-cert-auth or/],
    [['--auth-token=secret'], /^--auth-token must be simple or jwt,OPTIONS$/],
    [['--auth-token=simple,ttl'], /^--auth-token: options must be name=value$/],
    [['--auth-token=jwt,ttl=soon'], /^--auth-token: ttl must be a duration such as 5m$/],
    [['--client-crl-file=x'], /^--client-crl-file needs --client-cert-auth or --trusted-ca-file$/],
    [['--auto-compaction-mode=weekly'], /for --auto-compaction-mode: want periodic or revision$/],
    [
      ['--auto-compaction-retention=soon'],
      /^--auto-compaction-retention must be a number of revisions/,
    ],
    [['--prefix-quota=/a/=1GB'], /^--prefix-quota must be PREFIX=BYTES, or a PREFIX/],
    [['--compact-hash-check-time=0s'], /^--compact-hash-check-time must be greater than 0$/],
    [['--enable-log-rotation'], /^--enable-log-rotation needs exactly one file in --log-outputs$/],
    [
      ['--enable-log-rotation', '--log-outputs=x', '--log-rotation-config-json={"maxsize":"1"}'],
      /^--log-rotation-config-json: maxsize must be a number of 0 or more$/,
    ],
  ]
  for (const [args, wanted] of cases) t.match(await refusal(args), wanted, args.join(' '))
})

test('an empty --auth-token makes every login fail', async (t) => {
  const { flags } = await read(['--auth-token='])
  const { signedTokens } = (await authOptions(flags, SILENT_LOG)).callers
  const login = async (): Promise<void> => {
    await signedTokens?.sign({ username: 'u', authRevision: 1 })
  }
  await t.rejects(login(), { code: 'authenticationFailed' })
  t.equal(signedTokens?.verify('any.1'), undefined)
})

test('the server parses auto-compaction, corruption check and prefix quota flags', async (t) => {
  const options = async (...args: string[]) => upkeepOptions((await read(args)).flags)
  t.match(await options(), {
    alarmEndsItself: true,
    compactNearQuota: false,
    leaseCheckpoint: true,
    corruptCheckMs: 0,
    compactHashCheckMs: 0,
    initialCorruptCheck: false,
    autoCompaction: { mode: 'periodic', retention: 0 },
  })
  const retention = async (...args: string[]) => (await options(...args)).autoCompaction.retention
  t.equal(await retention('--auto-compaction-retention=2'), 7_200_000, 'hours')
  t.equal(await retention('--auto-compaction-retention=90s'), 90_000)
  const revisions = ['--auto-compaction-mode=revision', '--auto-compaction-retention=1000']
  t.equal(await retention(...revisions), 1000)
  t.equal((await options('--feature-gates=CompactHashCheck=true')).compactHashCheckMs, 60_000)
  t.strictSame((await options('--prefix-quota=/a=b/=1000,/c/,é')).prefixQuotas, [
    { prefix: '/a=b/', bytes: 1000 },
    { prefix: '/c/', bytes: Infinity },
    { prefix: '\xc3\xa9', bytes: Infinity },
  ])
  const twice = await options('--prefix-quota=/a/=1', '--prefix-quota', '/b/=2')
  t.match(twice.prefixQuotas, [{ prefix: '/a/' }, { prefix: '/b/' }], 'none is lost')
})

test('server flags override environment variables, which override defaults', async (t) => {
  const { flags, warnings } = await read(
    ['--pre-vote=false', '-snapshot-count', '7', '--memory-mlock'],
    {
      ETCD_SNAPSHOT_COUNT: '8',
      ETCD_HEARTBEAT_INTERVAL: '50',
      ETCD_NAME: '',
      ETCD_NO_SUCH_FLAG: '1',
      ETCD_UNSUPPORTED_ARCH: 'arm64',
    },
  )
  t.equal(flags.preVote, false)
  t.equal(flags.memoryMlock, true, 'a bare boolean is true')
  t.equal(flags.snapshotCount, 7, 'a flag beats its variable')
  t.equal(flags.heartbeatInterval, 50, 'a variable beats the default')
  t.equal(flags.name, 'default', 'an empty variable is none')
  t.same(warnings, [
    'variables whose flag is given are ignored: ETCD_SNAPSHOT_COUNT',
    'unknown variables are ignored: ETCD_NO_SUCH_FLAG',
    '--memory-mlock has no effect: the store is LevelDB',
  ])
})

test('the server accepts the experimental and obsolete flags of older etcd versions', async (t) => {
  const { flags, warnings } = await read(
    [
      '--experimental-initial-corrupt-check=true',
      '--max-snapshots',
      '5',
      '--enable-v2=false',
      '--experimental-watch-progress-notify-interval=5s',
      '--experimental-memory-mlock',
    ],
    {
      ETCD_EXPERIMENTAL_COMPACT_HASH_CHECK_ENABLED: 'true',
      ETCD_EXPERIMENTAL_SNAPSHOT_CATCHUP_ENTRIES: '9',
      ETCD_SNAPSHOT_CATCHUP_ENTRIES: '8',
    },
  )
  t.ok(flags.featureGates.InitialCorruptCheck && flags.featureGates.CompactHashCheck)
  t.equal(flags.watchProgressNotifyInterval, 5000)
  t.equal(flags.snapshotCatchupEntries, 8, 'the new name counts')
  t.same(warnings, [
    '--enable-v2 is obsolete and has no effect',
    '--max-snapshots is deprecated in 3.6 and will be decommissioned in 3.8',
    '--memory-mlock has no effect: the store is LevelDB',
  ])
})

test('--feature-gates sets single gates, and AllAlpha sets all the other alpha gates', async (t) => {
  const gates = async (text: string): Promise<ServerSettings> =>
    (await read([`--feature-gates=${text}`])).flags
  const some = await gates('InitialCorruptCheck=true,FastLeaseKeepAlive=false')
  t.equal(some.featureGates.InitialCorruptCheck, true)
  t.equal(some.featureGates.FastLeaseKeepAlive, false)
  t.equal(some.featureGates.TxnModeWriteWithSharedBuffer, true, 'on by default')
  t.equal(some.featureGates.CompactHashCheck, false)
  const all = await gates('PriorityRequest=false,AllAlpha=true')
  t.same([all.featureGates.CompactHashCheck, all.featureGates.PriorityRequest], [true, false])
})

test("with --config-file, the server ignores etcd's other flags and variables", async (t) => {
  const path = join(folder, 'etcd.conf.yml')
  writeFileSync(
    path,
    `# With its sections, empty values and keys of older etcds.
name: 'from-file'
data-dir:
snapshot-count: 77
grpc-keepalive-interval: 600000000000
discovery-fallback: 'proxy'
proxy: 'off'
experimental-compact-hash-check-time: 120000000000
initial-cluster:
log-outputs: [stderr, /tmp/log]
client-transport-security:
  cert-file:
  client-cert-auth: true
  allowed-cn: [root, admin]
peer-transport-security:
  auto-tls: true
  skip-client-san-verification: true
socket-options:
  reuse-address: true
feature-gates: CompactHashCheck=true
`,
  )
  const { flags, warnings } = await read(['--config-file', path, '--name=flag'], {
    ETCD_SNAPSHOT_COUNT: '8',
  })
  t.equal(flags.name, 'from-file')
  t.equal(flags.snapshotCount, 77)
  t.equal(flags.grpcKeepaliveInterval, 600_000, 'durations are nanoseconds there')
  t.equal('data-dir' in flags.given, false)
  t.same(flags.logOutputs, ['stderr', '/tmp/log'])
  t.same(flags.clientCertAllowedCn, ['root', 'admin'])
  t.ok(flags.clientCertAuth && flags.peerAutoTls)
  t.ok(flags.peerSkipClientSanVerification && flags.socketReuseAddress)
  t.ok(flags.featureGates.CompactHashCheck)
  t.equal(flags.compactHashCheckTime, 120_000)
  t.same(warnings, [
    '--config-file is given, so these flags of etcd are ignored: snapshot-count, name',
    `${path}: unknown key discovery-fallback`,
    '--proxy is obsolete and has no effect',
  ])
  const byVariable = await read([], { ETCD_CONFIG_FILE: path })
  t.equal(byVariable.flags.name, 'from-file')
  writeFileSync(path, 'name: [')
  t.match(await refusal(['--config-file', path]), /^--config-file .*etcd\.conf\.yml: /)
  writeFileSync(path, 'name: a\ndiscovery-password: *hunter2 [')
  t.match(await refusal(['--config-file', path]), /\.yml: yaml: line 2, column /)
  t.notMatch(await refusal(['--config-file', path]), /hunter2/, 'what it says is not repeated')
  writeFileSync(path, 'peer-transport-security: &tls\n  cert-file: *tls')
  const endless = /\.yml: yaml: line 2, column 14: an anchor's value contains itself$/
  t.match(await refusal(['--config-file', path]), endless)
  writeFileSync(path, '{"heartbeat-interval": "soon"}')
  t.match(await refusal(['--config-file', path]), /"soon" for --heartbeat-interval/)
})

void test('the server parses the YAML of a config file as etcd does', async (t) => {
  const path = join(folder, 'etcd.yml')
  const args = (contents: string | Buffer): string[] => {
    writeFileSync(path, contents)
    return ['--config-file', path]
  }
  const merged = await read(
    args(`
peer-transport-security: &tls {cert-file: peer.crt, trusted-ca-file: ca.crt, client-cert-auth: yes}
client-transport-security: {<<: *tls, cert-file: client.crt}
client-cert-auth: false
Name: one
pre-vote: no
quota-backend-bytes: 8_589_934_592
initial-cluster-token: 12345678901234567890
---
`),
  )
  t.same(merged.warnings, [])
  t.equal(merged.flags.clientCertAuth, true)
  t.equal(merged.flags.trustedCaFile, 'ca.crt')
  t.equal(merged.flags.certFile, 'client.crt')
  t.equal(merged.flags.name, 'one')
  t.equal(merged.flags.preVote, false)
  t.equal(merged.flags.quotaBackendBytes, 2 ** 33)
  t.equal(merged.flags.initialClusterToken, '12345678901234567890')
  t.equal((await read(args('# name: one\n'))).flags.name, 'default')
  const utf16 = Buffer.from('\uFEFFname: one\r\n', 'utf16le')
  t.equal((await read(args(utf16))).flags.name, 'one')
  for (const [text, why] of [
    ['client-transport-security: {client-cert-oauth: on}', /key \S+oauth; .* client-cert-auth,/],
    ['Peer-Transport-Security: {ca-file: a}', /unknown key Peer-Transport-Security\.ca-file/],
    ['peer-transport-security: [auto-tls: true]', /peer-transport-security must be a section/],
    ['initial-cluster: {one: "http://a:1"}', /initial-cluster: want a value or a list/],
  ] as const) {
    t.match(await refusal(args(text)), why)
  }
})

test('a cipher suite that Node.js lacks is left out when others remain', (t) => {
  const suites = ['TLS_RSA_WITH_3DES_EDE_CBC_SHA', 'TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256']
  t.equal(refuseSuites(suites), undefined)
  t.equal(opensslCiphers(suites), 'ECDHE-RSA-AES128-GCM-SHA256')
  t.end()
})

void test('the server sends READY=1 to an abstract NOTIFY_SOCKET', async (t) => {
  const missing = ['python3', 'systemd-notify'].find((name) => spawnSync(name, ['--version']).error)
  if (missing !== undefined) return void t.pass('READY=1', { skip: `NOT TESTED: no ${missing}` })
  const name = `keelson-test-${process.pid}`
  const script = `import socket
s = socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM)
s.bind("\\0${name}")
s.settimeout(20)
print(end="bound", flush=True)
print(end=s.recv(99).decode())`
  const { stdout } = spawn('python3', ['-c', script])
  await once(stdout, 'data')
  const [[message]] = await Promise.all([once(stdout, 'data'), notifyReady(`@${name}`, SILENT_LOG)])
  t.equal(String(message), 'READY=1')
})

test("a setting of Keelson's own works, or the start is refused", async (t) => {
  const path = join(folder, 'own.yml')
  writeFileSync(path, 'name: from-file\nread-mode: lease\n')
  const variables = { ETCD_READ_MODE: 'safe', ETCD_LOCAL_ORIGINS_ONLY: 'true' }
  const { flags, warnings } = await read(['--config-file', path, '--backup-to=/saved'], variables)
  t.match(flags, { backupTo: '/saved', readMode: 'lease', localOriginsOnly: true })
  t.same(warnings, [])

  t.match(await refusal(['--audit-log-path=audit.log']), /audit-log-path .* needs --listen-object/)
  t.match(await refusal(['--move-from-cacert=ca.crt']), /needs --move-from$/)
  writeFileSync(path, 'backup-too: /saved\n')
  t.match(await refusal(['--config-file', path]), /did you mean backup-to\?/)
  await t.rejects(read([], { ETCD_BACKUPS_TO: '/saved' }), /did you mean ETCD_BACKUP_TO\?/)
  const ofService = { ETCD_BACKUP_PORT: 'tcp://10.0.0.1:80', ETCD_BACKUP_SERVICE_HOST: '10.0.0.1' }
  t.match((await read([], ofService)).warnings, [/unknown variables are ignored/])
})

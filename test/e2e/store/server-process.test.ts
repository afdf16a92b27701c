import { existsSync, mkdirSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs'
import { connect as connectTcp } from 'node:net'
import { dirname, join } from 'node:path'
import { setTimeout as wait } from 'node:timers/promises'
import { test, type Test } from 'tap'
import { connect } from '../../../src/client/index.ts'
import { method, type PutResponse, type RangeResponse } from '../../../src/proto/index.ts'
import { http2Engine } from '../../../src/rpc/http2/index.ts'
import { freePorts } from '../../../src/os/index.ts'
import { lockAgainstStarts } from '../../../src/store/process/start-lock.ts'
import { countOf, errorsIn, parseLog, readLog } from './log-lines.ts'
import { MAIN, occupy, startKeelson, startProgram, temporaryDir } from '../../harness/processes.ts'
import type { Program } from '../../harness/program.ts'
import { until, eventually, PATIENCE_MS } from '../../harness/until.ts'
import { bytes, text } from '../../harness/values.ts'
import { putsAround, startStore } from '../../harness/store/test-store.ts'
import { launchLoneMember } from '../../harness/store/lone-member.ts'
import { addressFlags, type MemberAddress } from '../../harness/store/address.ts'

// What a program that starts etcd relies on, of `keelson server` in its place.

const rangeMethod = method('etcdserverpb.KV', 'Range')
const READY = 'ready to serve client requests'
const FAST_ELECTION = ['--heartbeat-interval=30', '--election-timeout=300']
const PATH_ONLY = { PATH: process.env['PATH'] }

/** Where a lone member listens and lives. */
interface Place {
  readonly dir: string
  readonly client: string
  readonly peer: string
  readonly metrics: string
}

async function newPlace(t: Test): Promise<Place> {
  const [client = '', peer = '', metrics = ''] = (await freePorts(3)).map(
    (port) => `http://127.0.0.1:${port}`,
  )
  return { dir: join(temporaryDir(t), 'data'), client, peer, metrics }
}

function addressOf({ client, peer, metrics }: Place): MemberAddress {
  return { name: 'lone', url: client, peer, metrics, cluster: `lone=${peer}` }
}

/** The flags that make a lone member live there. */
function flagsOf(place: Place): readonly string[] {
  return [...addressFlags(place.dir, addressOf(place)), ...FAST_ELECTION]
}

function startLone(t: Test, place: Place, more: readonly string[] = []): Program {
  const flags = [...FAST_ELECTION, ...more]
  return launchLoneMember(t, 'keelson', place.dir, addressOf(place), flags, { env: PATH_ONLY })
}

async function put(url: string, key: string, value: string): Promise<PutResponse> {
  const channel = http2Engine.connect(url)
  const request = { key: bytes(key), value: bytes(value) }
  const call = channel.unary(method('etcdserverpb.KV', 'Put'), request, { deadlineMs: 5000 })
  return call.finally(() => channel.close())
}

async function get(url: string, key: string): Promise<RangeResponse> {
  const channel = http2Engine.connect(url)
  const request = { key: bytes(key) }
  const call = channel.unary(rangeMethod, request, { deadlineMs: 5000 })
  return call.finally(() => channel.close())
}

async function valueOf(url: string, key: string): Promise<string | undefined> {
  const { kvs } = await get(url, key)
  return kvs[0] && text(kvs[0].value)
}

/** The one line that a refused start ends with; fails unless it is exactly one. */
async function refused(t: Test, program: Program, code: number): Promise<string> {
  t.strictSame(await program.exited, { code, signal: null }, `status ${code}`)
  t.equal(program.stdout, '')
  const lines = program.stderr.trimEnd().split('\n')
  t.equal(lines.length, 1, program.stderr)
  return lines[0] ?? ''
}

/** What a member that cannot go on logs as its reason. */
async function reasonOf(t: Test, program: Program): Promise<string> {
  t.strictSame(await program.exited, { code: 1, signal: null })
  const errors = errorsIn(parseLog(program.stderr))
  t.equal(errors.length, 1, 'one line says why')
  return errors[0]?.error ?? ''
}

test('the server exits with status 2 and one line on an unknown flag or invalid value', async (t) => {
  const cases: readonly (readonly [readonly string[], RegExp])[] = [
    [['--no-such-flag=1'], /unknown option '--no-such-flag=1'/],
    [['--heartbeat-interval=soon'], /"soon" for --heartbeat-interval: want a whole number/],
    [['--log-level=loud'], /for --log-level: want debug or info or warn or/],
    [['--initial-cluster-state=maybe'], /for --initial-cluster-state: want new or existing/],
    [['--heartbeat-interval=100', '--election-timeout=499'], /at least 5 times/],
    [['--election-timeout=50001'], /at most 50000 ms/],
    [['--logger=foo'], /for --logger: want zap/],
    [['--metrics=foo'], /for --metrics: want basic or extensive/],
    [['--cert-file=x'], /--cert-file and --key-file must be given together$/],
    [
      ['--listen-client-urls=https://127.0.0.1:1', '--advertise-client-urls=https://127.0.0.1:1'],
      /--cert-file and --key-file are required to listen on https:\/\/127\.0\.0\.1:1$/,
    ],
    [['--max-concurrent-streams=0'], /--max-concurrent-streams must be at least 1$/],
    [['--read-mode=fast'], /read-mode/],
    [
      ['--listen-client-urls=http://127.0.0.1:1'],
      /--advertise-client-urls is required when --listen-client-urls is set explicitly$/,
    ],
  ]
  const dir = temporaryDir(t)
  for (const [args, expected] of cases) {
    const program = startKeelson(t, ['server', ...args], { env: PATH_ONLY, cwd: dir })
    t.match(await refused(t, program, 2), expected, args.join(' '))
  }
  const env = { ...PATH_ONLY, ETCD_ELECTION_TIMEOUT: 'long' }
  const program = startKeelson(t, ['server'], { env, cwd: dir })
  t.match(await refused(t, program, 2), /"long" for --election-timeout: want a whole number/)
  const log = join(dir, 'none', 'log')
  const unlogged = startKeelson(t, ['server', `--log-outputs=${log}`], { env: PATH_ONLY, cwd: dir })
  t.match(await refused(t, unlogged, 1), `keelson server: --log-outputs: ENOENT`)
  t.equal(existsSync(join(dir, 'default.etcd')), false, 'nothing was made')
})

test("server --version prints an etcd Version line that etcd's test harnesses can parse", async (t) => {
  for (const flag of ['--version', '-version']) {
    const program = startKeelson(t, ['server', flag], { env: PATH_ONLY })
    t.strictSame(await program.exited, { code: 0, signal: null })
    const [first = '', second = ''] = program.stdout.split('\n')
    const [, major, minor] = /^etcd Version: (\d+)\.(\d+)\.\d+$/.exec(first) ?? []
    t.ok(Number(major) === 3 && Number(minor) >= 6, first)
    t.match(second, /^Keelson Version: \d+\.\d+\.\d+(-dev)?$/)
    t.equal(program.stderr, '')
  }
})

test("the server accepts etcd's flag forms and ETCD_ variables, and stops cleanly on SIGTERM", async (t) => {
  const place = await newPlace(t)
  mkdirSync(place.dir, { mode: 0o700 })
  const socket = join(place.dir, 'client.sock')
  const [port] = await freePorts(1)
  const local = `http://localhost:${port}`
  const args = [
    'server',
    '--name',
    'right',
    '-data-dir',
    place.dir,
    `-listen-client-urls=${place.client},${local},unix:${socket}`,
    '--listen-peer-urls',
    place.peer,
    '--pre-vote',
    '--strict-reconfig-check=false',
    '--logger=zap',
    '--log-outputs=stderr',
    '--read-mode=lease',
  ]
  const env = {
    ...PATH_ONLY,
    ETCD_NAME: 'wrong',
    ETCD_ADVERTISE_CLIENT_URLS: place.client,
    ETCD_INITIAL_ADVERTISE_PEER_URLS: place.peer,
    ETCD_LISTEN_METRICS_URLS: place.metrics,
    ETCD_UNSUPPORTED_ARCH: 'arm64',
    ETCD_VERIFY: 'all',
  }
  const member = startKeelson(t, args, { env })
  await member.says(READY)
  const { header } = await put(place.client, 'k', 'v')
  t.equal(header?.revision, 2, 'a fresh store is at revision 1')
  t.equal(await valueOf(place.client, 'k'), 'v')
  t.equal(await valueOf(local, 'k'), 'v', 'a URL may name localhost')
  t.equal(await valueOf(`unix:${socket}`, 'k'), 'v', 'and be a unix socket')
  const channel = http2Engine.connect(place.client)
  const list = await channel.unary(method('etcdserverpb.Cluster', 'MemberList'), {})
  channel.close()
  t.match(list.members, [{ name: 'right', clientURLs: [place.client], peerURLs: [place.peer] }])
  const health = await fetch(`${place.metrics}/readyz`)
  t.equal(await health.text(), 'ok\n', 'a variable gave the metrics address')
  t.ok(existsSync(join(place.dir, 'member')))
  t.equal(statSync(place.dir).mode & 0o777, 0o700)

  const before = parseLog(member.stderr).length
  for (let at = 0; at < 20; at++) await put(place.client, `k${at}`, 'v')
  t.equal(parseLog(member.stderr).length, before, 'nothing is logged per request')

  member.signal('SIGSTOP')
  // The length of the fault.
  await wait(300)
  member.signal('SIGCONT')
  t.equal(await valueOf(place.client, 'k7'), 'v', 'a stop and a continue change nothing')

  t.strictSame(await member.end('SIGTERM'), { code: null, signal: 'SIGTERM' })
  t.equal(member.stdout, '')
  const lines = parseLog(member.stderr)
  t.strictSame(errorsIn(lines), [])
  for (const { level, ts, caller, msg } of lines) {
    t.ok(['info', 'warn'].includes(level))
    t.ok(Math.abs(Date.parse(ts) - Date.now()) < 60_000)
    t.ok(caller !== '' && msg !== '')
  }
  t.equal(countOf(lines, READY), 1)
  t.notMatch(member.stderr, '\u001b')
})

test('the server exits with shell status 143 on SIGTERM, and stops cleanly on SIGINT', async (t) => {
  const place = await newPlace(t)
  const command = `"$0" dist/src/cli/main.js server "$@" & pid=$!
    echo "pid $pid"; trap 'kill -TERM $pid' TERM; wait $pid; wait $pid; echo "status $?"`
  const args = ['-c', command, process.execPath, ...flagsOf(place)]
  const shell = startProgram(t, 'sh', args, { env: PATH_ONLY })
  await shell.says(READY)
  shell.signal('SIGTERM')
  await shell.exited
  t.match(shell.stdout, /^status 143$/m)

  const again = startLone(t, place)
  await again.says(READY)
  t.strictSame(await again.end('SIGINT'), { code: null, signal: 'SIGINT' })
  t.strictSame(errorsIn(parseLog(again.stderr)), [])
})

/** What this member alone knows of a key as soon as it answers anybody. */
async function firstAnswer(url: string, key: string): Promise<RangeResponse> {
  const channel = http2Engine.connect(url)
  try {
    const ask = () => channel.unary(rangeMethod, { key: bytes(key), serializable: true })
    return await eventually('the member answers', ask, PATIENCE_MS, 5)
  } finally {
    channel.close()
  }
}

test('a member keeps all acknowledged writes after SIGKILL and a restart', async (t) => {
  const place = await newPlace(t)
  const first = startLone(t, place)
  await first.says(READY)
  const revisions = new Map<string, number>()
  for (let at = 0; at < 50; at++) {
    const { header } = await put(place.client, `k${at}`, `v${at}`)
    revisions.set(`k${at}`, header?.revision ?? 0)
  }
  await first.end('SIGKILL')
  const second = startLone(t, place, [
    '--initial-cluster=other=http://127.0.0.1:1',
    '--initial-cluster-token=other',
    '--initial-cluster-state=existing',
  ])
  const [newest] = (await firstAnswer(place.client, 'k49')).kvs
  t.equal(newest && text(newest.value), 'v49', 'no read is older than the last life')
  await second.says(READY)
  for (const [key, revision] of revisions) {
    const [kv] = (await get(place.client, key)).kvs
    t.strictSame([kv && text(kv.value), kv?.modRevision], [key.replace('k', 'v'), revision])
  }
  t.pass('--initial-cluster and its like are ignored where a member lives')
  t.strictSame(errorsIn(parseLog(second.stderr)), [])

  const third = startLone(t, { ...(await newPlace(t)), dir: place.dir })
  t.match(await reasonOf(t, third), /member\/log is (in use|locked|open)|another process/)
  t.equal(await valueOf(place.client, 'k7'), 'v7', 'the member that runs there goes on')
  t.equal(existsSync(join(place.dir, 'member', 'debug.sock')), true, 'with its socket')
})

test('of servers that start together on a new directory, one gets it', async (t) => {
  const place = await newPlace(t)
  const servers = Array.from({ length: 4 }, () => startLone(t, place))
  const running = (): Program[] => servers.filter(({ ending }) => ending === undefined)
  await until('all but one have ended', () => running().length <= 1)
  const [winner] = running()
  for (const server of servers.filter((each) => each !== winner)) {
    t.match(await reasonOf(t, server), /in use by another process/)
  }
  await winner?.says(READY)
  await put(place.client, 'kept', 'safe')
  await winner?.end('SIGKILL')
  await startLone(t, place).says(READY)
  t.equal(await valueOf(place.client, 'kept'), 'safe')
})

test(
  'the server leaves the new log of another start alone, although that log is closed',
  { skip: process.platform !== 'linux' && 'needs Linux' },
  async (t) => {
    const place = await newPlace(t)
    const written = join(place.dir, 'member', 'log', 'written')
    mkdirSync(dirname(written), { recursive: true })
    writeFileSync(written, '')
    t.teardown(await lockAgainstStarts(place.dir))
    t.match(await reasonOf(t, startLone(t, place)), `${place.dir} is in use by another process`)
    t.ok(existsSync(written))
  },
)

test('the server exits with status 1 and names the address if a port is in use', async (t) => {
  const place = await newPlace(t)
  const taken = await occupy(t)
  for (const part of ['client', 'peer', 'metrics'] as const) {
    const program = startLone(t, { ...place, [part]: taken })
    const reason = await reasonOf(t, program)
    t.match(reason, taken.replace('http://', ''), `${part}: ${reason}`)
    t.match(reason, /in use/)
    t.notMatch(program.stderr, READY)
  }
})

test('the server refuses an unusable data directory and leaves it unchanged', async (t) => {
  const place = await newPlace(t)
  const first = startLone(t, place)
  await first.says(READY)
  await put(place.client, 'kept', 'safe')
  await first.end('SIGTERM')

  const identity = join(place.dir, 'member', 'member.json')
  const good = readFileSync(identity, 'utf8')
  const write = (text: string): void => {
    for (const copy of [identity, `${identity}.copy`]) writeFileSync(copy, text)
  }
  write(good.replace(/"format":\d+/, '"format":99'))
  const newer = await reasonOf(t, startLone(t, place))
  t.match(newer, /has format 99, this Keelson reads up to \d+/)
  write(good.replace(/"format":\d+/, '"format":1'))
  const older = await reasonOf(t, startLone(t, place))
  t.match(older, /has format 1, of a Keelson before its first release: remove/)
  write(good.slice(0, 20))
  t.match(
    await reasonOf(t, startLone(t, place)),
    /member\.json in the data directory is unreadable/,
  )

  const etcd = await newPlace(t)
  for (const part of ['wal', 'snap']) {
    mkdirSync(join(etcd.dir, 'member', part), { recursive: true })
    writeFileSync(join(etcd.dir, 'member', part, '0'), 'of etcd')
  }
  t.match(await reasonOf(t, startLone(t, etcd)), /holds "snap", which is not Keelson's/)
  t.equal(readFileSync(join(etcd.dir, 'member', 'wal', '0'), 'utf8'), 'of etcd')

  const file = await newPlace(t)
  writeFileSync(file.dir, 'a file')
  t.match(await reasonOf(t, startLone(t, file)), file.dir, 'the path is named')

  if (process.platform === 'linux') {
    const nowhere = startLone(t, { ...(await newPlace(t)), dir: '/proc/nowhere/data' })
    t.match(await reasonOf(t, nowhere), /ENOENT.*\/proc\/nowhere/)
  }

  const stranger = startLone(t, await newPlace(t), ['--name=stranger'])
  t.match(await reasonOf(t, stranger), /is called stranger, but the initial cluster has only lone/)

  writeFileSync(identity, good)
  const again = startLone(t, place)
  await again.says(READY)
  t.equal(await valueOf(place.client, 'kept'), 'safe', 'nothing was lost on the way')
})

test('a member exits and logs the cause when a disk write fails', async (t) => {
  const place = await newPlace(t)
  const member = startLone(t, place)
  await member.says(READY)
  await put(place.client, 'k', 'v')
  // What is open can still be written; the next file cannot be made.
  rmSync(join(place.dir, 'member', 'state-1'), { recursive: true })
  const large = 'x'.repeat(500_000)
  await t.rejects(
    async () => {
      for (let at = 0; at < 100; at++) await put(place.client, `k${at}`, large)
    },
    { code: 'Unavailable' },
  )
  t.match(await reasonOf(t, member), new RegExp(`${place.dir}.*(No such file|ENOENT)`))
})

test('one of three members does not log readiness until there is a leader', async (t) => {
  const cluster = await startStore(t, 3)
  const { processes } = cluster
  await Promise.all(processes.members.map((member) => member.end('SIGTERM', 10_000)))
  const alone = cluster.member(0)
  const before = countOf(readLog(alone.logFile), READY)
  alone.launch()
  await until('it listens', () =>
    cluster.status(0).then(
      () => true,
      () => false,
    ),
  )
  // Nothing may happen, for longer than an election takes.
  await wait(1500)
  t.equal(countOf(readLog(alone.logFile), READY), before, 'no leader, not ready')
  const stops = () => countOf(readLog(alone.logFile), 'stopped')
  const stopsBefore = stops()
  await alone.end('SIGTERM', 10_000)
  t.equal(stops(), stopsBefore + 1, 'without a quorum it ends by itself')
  t.equal(countOf(readLog(alone.logFile), READY), before, 'nor while it stops')
  await cluster.start()
  await cluster.put(0, 'at once', 'v')
  t.pass('a call right after the line succeeds')
})

// scenarios/leadership shows on virtual time that no put waits for an election timeout.
test('a leader transfers leadership on SIGTERM under load', async (t) => {
  const cluster = await startStore(t, 3)
  for (let round = 1; round <= 3; round++) {
    const leader = await cluster.leader()
    const member = cluster.member(leader)
    const handovers = () => countOf(readLog(member.logFile), 'handed leadership over')
    const before = handovers()
    await putsAround(cluster, (leader + 1) % 3, () => member.end('SIGTERM', 10_000))
    t.equal(handovers(), before + 1, `round ${round}`)
    await cluster.start()
  }
  for (const { name, logFile } of cluster.processes.members) {
    t.strictSame(errorsIn(readLog(logFile)), [], `${name} met no error`)
  }
})

test('a member with another cluster token cannot join, and does not disturb the cluster', async (t) => {
  const cluster = await startStore(t, 3, ['--initial-cluster-token=ours'])
  await cluster.put(0, 'before', 'v')
  const leader = await cluster.leader()
  const at = (leader + 1) % 3
  const { name, url, peer, metrics = '', cluster: initial } = cluster.member(at)
  await cluster.member(at).end('SIGTERM', 10_000)

  const dir = join(temporaryDir(t), 'data')
  const intruder = startLone(t, { dir, client: url, peer, metrics }, [
    `--name=${name}`,
    `--initial-cluster=${initial}`,
    '--initial-cluster-token=theirs',
  ])
  // With another token it founds a cluster of its own, as etcd's would, which nobody else joins.
  await cluster.put(leader, 'meanwhile', 'v')
  // Nothing may happen, for longer than an election takes.
  await wait(1500)
  t.notMatch(intruder.stderr, READY)
  await intruder.end('SIGKILL')

  await cluster.start()
  t.equal(await cluster.value(at, 'before'), 'v')
  t.equal(await cluster.value(at, 'meanwhile'), 'v', 'the rightful member is back and up to date')
  for (const { name, logFile } of cluster.processes.members) {
    t.strictSame(errorsIn(readLog(logFile)), [], `${name} met no error`)
  }
})

void test('idle connections are refused before they take the descriptors of the store', async (t) => {
  const place = await newPlace(t)
  const line = ['--nofile=400:400', process.execPath, MAIN, 'server', ...flagsOf(place)]
  const member = startProgram(t, 'prlimit', line)
  await member.says(READY)
  await using client = connect({ endpoints: [place.client] })
  await client.put('first', 'v')
  const idle = Array.from({ length: 450 }, () => {
    const socket = connectTcp(Number(new URL(place.client).port), '127.0.0.1')
    socket.on('error', () => {}).resume()
    socket.write('PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n\0\0\0\x04\0\0\0\0\0')
    return socket
  })
  t.teardown(() => idle.forEach((socket) => socket.destroy()))
  await member.says('near the limit of open files')
  // So much that both stores need new files.
  for (let at = 0; at < 100; at++) await client.put(`k/${at}`, new Uint8Array(400_000))
  for (const socket of idle) socket.destroy()
  await eventually('a new client is served', () => put(place.client, 'last', 'v'))
  t.equal(member.ending, undefined)
})

import {
  existsSync,
  lstatSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  statSync,
  writeFileSync,
} from 'node:fs'
import { join } from 'node:path'
import { test, type Test } from 'tap'
import { DgramSocket } from 'node-unix-socket'
import { srvCluster, type SrvResolver } from '../../../src/store/process/srv-cluster.ts'
import { RotatingFile } from '../../../src/os/log/rotating-file.ts'
import { method } from '../../../src/proto/index.ts'
import { http2Engine } from '../../../src/rpc/http2/index.ts'
import { freePorts } from '../../../src/os/index.ts'
import { errorsIn, parseLog } from './log-lines.ts'
import { MAIN, startProgram, temporaryDir } from '../../harness/processes.ts'
import type { Program } from '../../harness/program.ts'
import { until } from '../../harness/until.ts'
import { bytes } from '../../harness/values.ts'
import { startStore } from '../../harness/store/test-store.ts'
import { addressFlags } from '../../harness/store/address.ts'

// `keelson server` where an etcd stood: started by its name, its file, its supervisor.

const READY = 'ready to serve client requests'

/** Puts a program named `etcd` into `dir`, as who replaces etcd would. */
function installShim(dir: string): string {
  const path = join(dir, 'etcd')
  const line = `exec ${process.execPath} ${MAIN} server "$@"`
  writeFileSync(path, `#!/bin/sh\n${line}\n`, { mode: 0o755 })
  return path
}

interface EtcdShim {
  readonly dir: string
  readonly client: string
  readonly web: string
  readonly flags: readonly string[]
  start(more?: readonly string[], env?: NodeJS.ProcessEnv): Program
}

async function newShim(t: Test): Promise<EtcdShim> {
  const dir = temporaryDir(t)
  const etcd = installShim(dir)
  const [client = '', peer = '', web = ''] = (await freePorts(3)).map(
    (port) => `http://127.0.0.1:${port}`,
  )
  const flags = [
    ...addressFlags(join(dir, 'data'), { name: 'lone', url: client, peer, cluster: '' }),
    '--heartbeat-interval=30',
    '--election-timeout=300',
  ]
  const start = (more: readonly string[] = flags, env: NodeJS.ProcessEnv = {}): Program =>
    startProgram(t, etcd, more, { cwd: dir, env: { PATH: process.env['PATH'], ...env } })
  return { dir, client, web, flags, start }
}

async function put(url: string, key: string): Promise<void> {
  const channel = http2Engine.connect(url)
  const call = channel.unary(method('etcdserverpb.KV', 'Put'), { key: bytes(key) })
  await call.finally(() => channel.close())
}

test('the server runs under the name etcd with a config file, and sends READY=1 to systemd', async (t) => {
  const rig = await newShim(t)
  const file = join(rig.dir, 'etcd.conf.yml')
  const lines = rig.flags.map((flag) => flag.replace('--', '').replace('=', ': '))
  writeFileSync(file, `${lines.join('\n')}\nlog-outputs: [stdout, ${rig.dir}/etcd.log]\n`)
  const socket = new DgramSocket()
  const path = join(rig.dir, 'notify')
  socket.bind(path)
  t.teardown(() => socket.close())
  const told = new Promise((resolve) => socket.once('data', resolve))

  const debug = { GODEBUG: 'madvdontneed=1,http2debug=2' }
  const member = rig.start(['--config-file', file], { NOTIFY_SOCKET: path, ...debug })
  t.equal(String(await told), 'READY=1')
  await member.says(READY)
  await put(rig.client, 'k')
  t.strictSame(await member.end('SIGTERM'), { code: null, signal: 'SIGTERM' })
  const authority = `":authority" = "${new URL(rig.client).host}"`
  t.match(member.stderr, /^[^\n]* http2: decoded hpack field header field [^\n]*\n$/, 'one request')
  t.ok(member.stderr.endsWith(`${authority}\n`))
  t.equal(readFileSync(join(rig.dir, 'etcd.log'), 'utf8'), member.stdout, 'both say the same')
  t.same(errorsIn(parseLog(member.stdout)), [])

  const untold = rig.start(rig.flags, { NOTIFY_SOCKET: `${path}.none` })
  await untold.says('cannot tell systemd that this member is ready')
  await put(rig.client, 'k')
  await untold.end('SIGTERM')
})

test('the server honours --log-format=console, --listen-client-http-urls and --wal-dir', async (t) => {
  const rig = await newShim(t)
  const wal = join(rig.dir, 'fast-disk')
  const more = [`--listen-client-http-urls=${rig.web}`, `--wal-dir=${wal}`, '--unsafe-no-fsync']
  const first = rig.start([...rig.flags, ...more, '--log-format=console', '--max-wals=7'])
  await first.says(READY)
  t.match(first.stderr, '"snapshot-catchup-entries":5000', 'as etcd tells its own')
  t.match(first.stderr, /^\d{4}-[\d:T.-]+Z\twarn\tkeelson\/server\t--max-wals has no effect: the/m)
  await put(rig.client, 'k')
  const body = JSON.stringify({ key: Buffer.from('k').toString('base64') })
  const reply = await fetch(`${rig.web}/v3/kv/range`, { method: 'POST', body })
  t.match(await reply.json(), { count: '1' }, 'the gateway is there')
  await t.rejects(fetch(`${rig.client}/health`), 'and no longer where gRPC is')
  t.ok(lstatSync(join(rig.dir, 'data', 'member', 'log')).isSymbolicLink())
  t.ok(readdirSync(join(wal, 'log')).includes('CURRENT'), 'LevelDB lives there')
  await first.end('SIGKILL')

  const elsewhere = rig.start([...rig.flags, `--wal-dir=${join(rig.dir, 'other')}`])
  t.equal((await elsewhere.exited).code, 1)
  t.match(elsewhere.stderr, `the log of this member is in ${wal}`)
  const again = rig.start()
  await again.says(READY)
  await again.end('SIGTERM')

  const stranger = [...rig.flags, `--data-dir=${join(rig.dir, 'data-2')}`, `--wal-dir=${wal}`]
  const refused = rig.start(stranger)
  t.equal((await refused.exited).code, 1)
  t.match(refused.stderr, /holds the log of a member whose data directory is not this one/)
})

test('members bootstrap a cluster through --discovery-endpoints', async (t) => {
  const registry = await startStore(t, 1)
  const [endpoint = ''] = registry.processes.members.map(({ url }) => url)
  await registry.put(0, '/_etcd/registry/tok/_config/size', '2')
  const root = http2Engine.connect(endpoint)
  await root.unary(method('etcdserverpb.Auth', 'UserAdd'), { name: 'root', password: 'pass' })
  await root.unary(method('etcdserverpb.Auth', 'UserGrantRole'), { user: 'root', role: 'root' })
  await root.unary(method('etcdserverpb.Auth', 'AuthEnable'), {})
  root.close()
  const flags = [`--discovery-endpoints=${endpoint}`, '--discovery-token=tok']
  const logins = [
    ['--discovery-user=root:pass'],
    ['--discovery-user=root', '--discovery-password=pass'],
  ]
  const rigs = [await newShim(t), await newShim(t)]
  const members = rigs.map((rig, at) => {
    return rig.start([...rig.flags, ...flags, ...(logins[at] ?? []), `--name=m${at}`])
  })
  await Promise.all(members.map((member) => member.says(READY)))
  const channel = http2Engine.connect(rigs[0]?.client ?? '')
  const list = await channel.unary(method('etcdserverpb.Cluster', 'MemberList'), {})
  channel.close()
  t.same(list.members.map(({ name }) => name).toSorted(), ['m0', 'm1'])
  const late = await newShim(t)
  const third = late.start([...late.flags, ...flags, ...(logins[0] ?? [])])
  t.equal((await third.exited).code, 1)
  t.match(third.stderr, /cluster tok already has 2 members: use a new token/)
})

test('DNS discovery builds the initial cluster from SRV records', async (t) => {
  const records: Readonly<Record<string, readonly { name: string; port: number }[]>> = {
    '_etcd-server-ssl-blue._tcp.example.com': [
      { name: 'a.example.com', port: 2380 },
      { name: 'b.example.com', port: 2380 },
    ],
  }
  const hosts: Readonly<Record<string, string>> = {
    'a.example.com': '192.0.2.1',
    'b.example.com': '192.0.2.2',
  }
  const dns: SrvResolver = {
    resolveSrv: async (name) => {
      const found = records[name]
      if (found === undefined) throw new Error(`querySrv ENOTFOUND ${name}`)
      return found
    },
    addresses: async (host) => [hosts[host] ?? host],
  }
  const ask = { domain: 'example.com', suffix: 'blue', name: 'm' }
  t.same(await srvCluster({ ...ask, advertised: ['https://192.0.2.2:2380'] }, dns), {
    cluster: '0=https://a.example.com:2380,m=https://b.example.com:2380',
    own: ['https://b.example.com:2380'],
  })
  for (const advertised of [['http://192.0.2.2:2380'], ['https://192.0.2.3:2380']]) {
    await t.rejects(srvCluster({ ...ask, advertised }, dns), { code: 'notNamed' })
  }
  const nothing = srvCluster({ ...ask, suffix: '', advertised: [] }, dns)
  await t.rejects(nothing, { code: 'noRecords' })
})

test('a log file is rotated at its size limit, and old files are compressed and pruned', async (t) => {
  const dir = temporaryDir(t)
  const path = join(dir, 'etcd.log')
  writeFileSync(join(dir, 'etcd-notes.log'), 'of somebody else')
  const rotation = { ageMsMax: 0, localTime: false }
  const file = new RotatingFile(path, {
    ...rotation,
    bytesMax: 100,
    backupsMax: 2,
    compress: true,
  })
  const asides = (): readonly string[] => readdirSync(dir).filter((name) => /^etcd-\d/.test(name))
  for (let at = 0; at < 5; at++) {
    file.write(`${at} ${'x'.repeat(60)}\n`)
    const want = Math.min(at, 2)
    await until('the last one is compressed', () => {
      return asides().length === want && asides().every((name) => name.endsWith('.log.gz'))
    })
  }
  t.match(readFileSync(path, 'utf8'), /^4 x+\n$/)
  const modes = [path, ...asides().map((name) => join(dir, name))].map(
    (each) => statSync(each).mode,
  )
  t.same(new Set(modes.map((mode) => mode & 0o777)), new Set([0o600]), "all are their owner's")
  t.ok(existsSync(join(dir, 'etcd-notes.log')))
  mkdirSync(join(dir, 'sub'))
  const bad = new RotatingFile(join(dir, 'sub', 'log'), {
    ...rotation,
    bytesMax: 1,
    backupsMax: 0,
    compress: false,
  })
  bad.write('one\n')
  bad.write('two\n')
  t.equal(readdirSync(join(dir, 'sub')).length, 2)
})

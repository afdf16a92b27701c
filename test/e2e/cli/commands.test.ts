import { once } from 'node:events'
import { connect as connectSocket } from 'node:net'
import { join } from 'node:path'
import { setTimeout as wait } from 'node:timers/promises'
import t, { test, type Test } from 'tap'
import { connect, type Client } from '../../../src/client/index.ts'
import { realClock, realRandom } from '../../../src/os/index.ts'
import { http2Engine } from '../../../src/rpc/http2/index.ts'
import { MAIN, startKeelson, startProgram, temporaryDir } from '../../harness/processes.ts'
import type { Program } from '../../harness/program.ts'
import { until } from '../../harness/until.ts'
import { ctlTool } from './ctl/tools.ts'
import { keelson } from '../../harness/run-keelson.ts'
import { launchLoneMember } from '../../harness/store/lone-member.ts'
import { freeAddress } from '../../harness/store/address.ts'

// The commands and the client over a real socket, against one member.

const dir = temporaryDir(t)
const dataDir = join(dir, 'm')
const address = await freeAddress()
const endpoint = address.url
const clientPort = Number(new URL(endpoint).port)
const env = { ...process.env, KEELSON_ENDPOINTS: `127.0.0.1:${clientPort}` }

function launchStore(): Program {
  return launchLoneMember(t, 'keelson', dataDir, address)
}

/** The output of a command that must succeed. */
async function run(t: Test, line: string | readonly string[], input?: string): Promise<string> {
  const args = typeof line === 'string' ? line.split(' ') : line
  const ran = await keelson(t, args, input === undefined ? { env } : { env, input })
  if (ran.code !== 0) t.fail(`${args.join(' ')}: ${ran.err}`)
  return ran.out
}

async function runJson(t: Test, line: string): Promise<unknown> {
  return JSON.parse(await run(t, `${line} -w json`)) as unknown
}

const member = launchStore()
await member.says('ready to serve client requests')
const client: Client = connect({
  endpoints: [endpoint],
  openChannel: (url) => http2Engine.connect(url),
  clock: realClock,
  random: realRandom(),
})
t.teardown(() => client.close())

test('put and txn read stdin, and get prints the value unchanged', async (t) => {
  await run(t, ['put', 'b'], 'from stdin\n')
  t.equal((await client.get('b'))?.valueText, 'from stdin\n')
  t.equal(await run(t, 'get b --print-value-only'), 'from stdin\n\n')
  t.equal(await run(t, 'ctl get b --keys-only'), 'b\n\n', 'with and without the word')
  const script = 'value("b") = "x"\n\nput b 1\n\nput b 2\n\n'
  t.equal(await run(t, 'txn', script), 'FAILURE\n\nOK\n')
})

const noText = 'on Linux, put accepts arguments that are not UTF-8, and ctl lock rejects them'
test(noText, { skip: process.platform !== 'linux' }, async (t) => {
  // Node gives no such arguments: a shell does.
  const script = `exec "$@" "$(printf '\\377k')" "$(printf 'ü\\376')"`
  const args = ['-c', script, 'sh', process.execPath, MAIN, 'put']
  t.match(await startProgram(t, 'sh', args, { env }).exited, { code: 0 })
  const kv = await client.get(Buffer.of(0xff, 0x6b))
  t.same(Buffer.from(kv?.value ?? []), Buffer.of(0xc3, 0xbc, 0xfe))

  // The name of a lock is text: under another one nobody would be kept out.
  const lock = startProgram(t, 'sh', [...args.slice(0, -1), 'ctl', 'lock'], { env })
  t.match(await lock.exited, { code: 128 })
  t.match(lock.stderr, 'must be UTF-8')
})

test('lease keep-alive renews a lease until Ctrl-C', async (t) => {
  const [, id = ''] = /^lease ([0-9a-f]{16}) /.exec(await run(t, 'lease grant 60')) ?? []
  const keeper = startKeelson(t, ['lease', 'keep-alive', id], { env })
  await keeper.says('keepalived with TTL(60)')
  t.match(await keeper.end('SIGINT'), { code: 130 })
  await run(t, `lease revoke ${id}`)
})

test('the lock command runs a program under the lock and returns its exit code', async (t) => {
  const holder = startKeelson(t, ['lock', 'name'], { env })
  await holder.says('name/')
  const args = ['lock', 'name', '--', 'sh', '-c', 'echo $ETCD_LOCK_KEY $ETCD_LOCK_REV; exit 3']
  const next = startKeelson(t, args, { env })
  await until('the second in the queue', async () => {
    return (await client.getPrefix('name/')).kvs.length === 2
  })
  t.equal(next.stdout, '')
  t.match(await holder.end('SIGTERM'), { code: 0 }, 'to be interrupted is its end')
  t.match(await next.exited, { code: 3 })
  t.match(next.stdout, /^name\/[0-9a-f]+ \d+\n$/)
  t.match(next.stderr, /^Error: exit status 3$/m)
  t.equal((await client.getPrefix('name/')).count, 0, 'nothing is left')
  t.same(await client.lease.list(), [])
})

test('a lock command interrupted before it has a lease does not queue for the lock', async (t) => {
  const holder = startKeelson(t, ['lock', 'name'], { env })
  await holder.says('name/')
  const ran = await ctlTool(endpoint)({ args: ['lock', 'name'], stdin: '', linesMax: 0 })
  t.match(ran, { out: '', err: 'Error: context canceled\n' })
  t.equal((await client.getPrefix('name/')).count, 1)
  await holder.end('SIGINT')
  t.same(await client.lease.list(), [])
})

test('elect hands leadership to the next candidate, and elect -l prints each leader', async (t) => {
  const listener = startKeelson(t, ['elect', '-l', 'seat'], { env })
  const first = startKeelson(t, ['elect', 'seat', 'one'], { env })
  await first.says('one')
  const second = startKeelson(t, ['elect', 'seat', 'two'], { env })
  await listener.says('one')
  t.equal(second.stdout, '')
  await first.end('SIGINT')
  await second.says('two')
  await listener.says('two')
  t.match(await second.end('SIGINT'), { code: 0 })
  t.match(await listener.end('SIGINT'), { code: 0 })
})

test('status and top show the leader, and status reports an unreachable endpoint', async (t) => {
  const json = await runJson(t, 'status --cluster')
  t.match(json, { endpoints: [{ endpoint, isLeader: true, raftTerm: Number, errors: [] }] })
  t.match(await run(t, 'status -w table'), /│ +leader /)
  t.match(await run(t, 'top --interval 50ms'), /^leader default .*\n[^]*\ndefault +leader /)
  const nobody = await keelson(t, ['status', '--endpoints=127.0.0.1:1', '-w', 'json'])
  t.match(nobody, { code: 1, err: /^Error: No member answers at http:..127.0.0.1:1\.$/m })
  t.match(JSON.parse(nobody.out), { endpoints: [{ endpoint: '127.0.0.1:1', error: /refused/i }] })
})

test('keelson shell runs ctl commands from stdin until exit', async (t) => {
  const lines =
    'put s "with space"\nget s --print-value-only\nnonsense\nlease list\nexit\nlease list\n'
  const { out, err, code } = await keelson(t, ['shell'], { env, input: lines })
  t.match({ out, code }, { out: 'OK\nwith space\nfound 0 leases\n', code: 0 })
  t.match(err, /^Error: unknown command "nonsense"/)
})

test('a member survives a client that leaves its debug socket in mid-reply', async (t) => {
  const pieces = range(1, 30).map((at) => client.put(`large/${at}`, 'x'.repeat(200_000)))
  await Promise.all(pieces)
  for (const reads of [false, true]) {
    const socket = connectSocket(join(dataDir, 'member', 'debug.sock'))
    await once(socket, 'connect')
    socket.write('{"command":"log"}\n')
    // Long enough for more to be on its way than the system keeps for it.
    if (reads) await once(socket, 'readable')
    else await wait(200)
    socket.destroy()
    await once(socket, 'close')
  }
  await run(t, 'del large/ --prefix')
  t.equal(member.ending, undefined, 'the member goes on')
})

test('debug heap prints a heap snapshot of the member in a data directory', async (t) => {
  const { out, code } = await keelson(t, ['debug', 'heap', '--data-dir', dataDir])
  t.equal(code, 0)
  t.match(JSON.parse(out), { snapshot: { meta: Object }, strings: Array })
})

test('the watch command prints every event once across a member restart', async (t) => {
  const { revision } = await client.put('w/1', 'x')
  const json = startKeelson(t, ['watch', 'w/', '--prefix', '-w', 'json'], { env })
  const past = startKeelson(t, ['watch', 'w/1', '--rev', String(revision), '--prev-kv'], { env })
  await past.says('PUT\nw/1\nx\n')
  // It has begun once it tells of a change.
  await until('the watch', async () => {
    await client.put('w/2', 'y')
    return json.stdout !== ''
  })
  await member.end('SIGKILL')
  const second = launchStore()
  await second.says('ready to serve client requests')
  const last = await client.txn().then().commit()
  await client.put('w/1', 'z')
  await client.delete('w/1')
  await past.says('DELETE\nw/1\nz\nw/1\n\n')
  await json.says('"type":1')
  const events = json.stdout
    .trim()
    .split('\n')
    .flatMap((line) => (JSON.parse(line) as Batch).Events)
  const revisions = events.map(({ kv }) => kv.mod_revision)
  t.same(revisions, range(revisions[0] ?? 0, last.revision + 2), 'none is missing, none is twice')
  t.match(events.at(-1), { type: 1, kv: { key: Buffer.from('w/1').toString('base64') } })
  t.match(await json.end('SIGINT'), { code: 130 })

  await run(t, `compaction ${last.revision}`)
  const gone = await keelson(t, ['watch', 'w/', '--rev', '1'], { env })
  t.match(gone, { code: 5, err: /^watch was canceled .*compacted\)$/m })

  await checkDebugLog(t, second)
})

interface Batch {
  readonly Events: readonly { readonly kv: { readonly mod_revision: number } }[]
}

function range(from: number, to: number): number[] {
  return Array.from({ length: to - from + 1 }, (_, at) => from + at)
}

interface LogLine {
  readonly index: number
  readonly term: number
  readonly type: string
  readonly data: string
}

/** The log of the member while it runs, and the same once it has stopped. */
async function checkDebugLog(t: Test, running: Program): Promise<void> {
  const args = ['debug', 'log', '--data-dir', dataDir]
  const read = async (): Promise<readonly LogLine[]> => {
    const out = await run(t, args)
    return out
      .trim()
      .split('\n')
      .map((line) => JSON.parse(line) as LogLine)
  }
  const live = await read()
  t.same(
    live.map(({ index }) => index),
    range(1, live.length),
    'from the first, without a gap',
  )
  t.equal(live[0]?.type, 'conf')
  const put = live.find(({ data }) => Buffer.from(data, 'base64').includes('from stdin'))
  t.equal(put?.type, 'normal')
  await running.end('SIGTERM')
  const stopped = await read()
  t.same(stopped.slice(0, live.length), live)
}

import { readFileSync } from 'node:fs'
import t, { test } from 'tap'
import { seededRandom } from '../../../src/base/index.ts'
import { method, methods, type MemberAddResponse, type Method } from '../../../src/proto/index.ts'
import { RpcError } from '../../../src/rpc/index.ts'
import { freshSeed } from '../../harness/seeds.ts'
import { startGrpcJsStore, type GrpcJsMember } from './grpc-js-member.ts'
import { RequestMaker } from './request-maker.ts'

// Requests of every kind, right and wrong, to all methods of three live members at once: each ends
// in a reply or in a refusal that etcd knows, no member falls, and at the end all hold the same.
// FUZZ_SEED repeats the requests (their order of arrival is new), FUZZ_INPUTS makes them more.
t.setTimeout(0)

const SEED = freshSeed('FUZZ_SEED')
const INPUTS = Number(process.env['FUZZ_INPUTS'] ?? 100_000) / 200
const IN_FLIGHT = 50
/** After so many, what shuts the others out is taken back. */
const ROUND = 2000
const ANSWER_MS = 20_000
const VALUE_BYTES_MAX = 1_000_000
const GROWN_MB_MAX = 200

/** These wait for something, or go on for ever, as they should: they are left after a while. */
const WAITING = /Lock\/Lock|Campaign|Observe|Watch$|LeaseKeepAlive|Snapshot/
const LEAVE_MS = 100

/** What is not among etcd's statuses: of gRPC, of the recipes, and of the libraries below. */
const OTHER_REFUSALS: readonly RegExp[] = [
  /^Internal: grpc: (error unmarshalling request|failed to unmarshal the received message): /,
  /^Unimplemented: unknown service keelson\.peer\.Peer$/,
  /^ResourceExhausted: grpc: received message larger than max /,
  /^NotFound: unknown service/,
  /^Unimplemented: RangeStream does not support /,
  /^InvalidArgument: keelson: the load is known for at most /,
  /^Unknown: /,
]
const { statuses } = JSON.parse(readFileSync('test/golden/statuses.json', 'utf8')) as {
  readonly statuses: readonly (readonly [string, string])[]
}
const etcds = new Set(statuses.map(([code, text]) => `${code}: ${text}`))

const isKnown = (end: string): boolean =>
  etcds.has(end) || OTHER_REFUSALS.some((refusal) => refusal.test(end))

const random = seededRandom(SEED)
const maker = new RequestMaker(random)
const cluster = await startGrpcJsStore(t, 3, ['--strict-reconfig-check=false', '--bcrypt-cost=4'])
const { members: founding } = await cluster.first.call('etcdserverpb.Cluster', 'MemberList', {})
maker.learn('targetID', ...founding.map(({ ID }) => ID))
const pids = cluster.members.map(({ process }) => process.pid)

/** One call of one method; how it ended. */
async function call(member: GrpcJsMember, target: Method): Promise<string> {
  const raw = { ...target, request: { ...target.request, encode: (body: Uint8Array) => body } }
  const typed = raw as unknown as Method<Uint8Array>
  const body = (): Uint8Array => maker.encoded(target.request.name, VALUE_BYTES_MAX)
  const leave = new AbortController()
  const isWaiting = WAITING.test(target.path)
  const timer = setTimeout(() => leave.abort(), isWaiting ? LEAVE_MS : ANSWER_MS)
  const options = { signal: leave.signal }
  try {
    if (!target.requestStream && !target.responseStream) {
      const reply = await member.channel.unary(typed, body(), options)
      if (target.name === 'MemberAdd') maker.learn('ID', (reply as MemberAddResponse).member?.ID)
      return 'OK'
    }
    const stream = member.channel.stream(typed, options)
    const more = target.requestStream ? random.below(5) : 1
    for (let left = more; left > 0; left--) stream.send(body())
    if (!target.requestStream || random.below(2) === 0) stream.end()
    for await (const _ of stream);
    return 'OK'
  } catch (error) {
    if (!(error instanceof RpcError)) throw error
    if (error.code === 'Canceled' && leave.signal.aborted) return isWaiting ? 'left' : 'HANGS'
    return `${error.code}: ${error.message}`
  } finally {
    clearTimeout(timer)
  }
}

const ask = method('etcdserverpb.Cluster', 'MemberList')
const alarm = method('etcdserverpb.Maintenance', 'Alarm')

/** Ends alarms and downgrades, and removes the members that were added, which never start. */
async function takeBack(): Promise<void> {
  const { first } = cluster
  const { alarms } = await first.channel.unary(alarm, {})
  for (const raised of alarms) await first.channel.unary(alarm, { action: 2, ...raised })
  await first.call('etcdserverpb.Maintenance', 'Downgrade', { action: 2 }).catch(() => {})
  const { members } = await first.channel.unary(ask, {})
  for (const { ID, name } of members) {
    if (name === '') await first.call('etcdserverpb.Cluster', 'MemberRemove', { ID })
  }
  // What was written is as random as the rest, and would only fill the memory that is measured.
  const everything = { key: Uint8Array.of(0), rangeEnd: Uint8Array.of(0) }
  const { header } = await first.call('etcdserverpb.KV', 'DeleteRange', everything)
  const revision = header?.revision ?? 0
  await first.call('etcdserverpb.KV', 'Compact', { revision, physical: true }).catch(() => {})
}

const resident = async (): Promise<number> => {
  const all = cluster.members.map((member) => member.metric('process_resident_memory_bytes'))
  return Math.max(...(await Promise.all(all))) / 1e6
}

test(`random requests to every gRPC method get a reply or a known error, seed ${SEED}`, async (t) => {
  const ends = new Map<string, number>()
  const work = async (until: { left: number }): Promise<void> => {
    while (until.left-- > 0) {
      const target = maker.pick(methods)
      const end = await call(maker.pick(cluster.members), target)
      const kind = `${target.name} ${end.split(':')[0]}`
      ends.set(kind, (ends.get(kind) ?? 0) + 1)
      if (end !== 'OK' && end !== 'left' && !isKnown(end)) t.fail(`${target.path}: ${end}`)
    }
  }
  let before = 0
  for (let done = 0; done < INPUTS; done += ROUND) {
    const round = { left: Math.min(ROUND, INPUTS - done) }
    await Promise.all(Array.from({ length: IN_FLIGHT }, () => work(round)))
    await takeBack()
    if (before === 0) before = await resident()
  }
  const grown = (await resident()) - before
  t.ok(grown < GROWN_MB_MAX, `${grown.toFixed()} MB more than the ${before.toFixed()} at first`)
  const right = methods.filter(({ name }) => ends.has(`${name} OK`) || ends.has(`${name} left`))
  t.ok(right.length > 25, `${right.length} methods were asked rightly at times`)
  t.comment(JSON.stringify(Object.fromEntries([...ends].toSorted())))
})

test('after the random requests, all members still serve and have the same HashKV', async (t) => {
  const { header } = await cluster.first.put('after', 'all')
  const hashes = []
  for (const member of cluster.members) {
    t.equal(await member.get('after'), 'all')
    const request = { revision: header?.revision ?? 0 }
    const { hash, compactRevision } = await member.call(
      'etcdserverpb.Maintenance',
      'HashKV',
      request,
    )
    hashes.push(`${hash} since ${compactRevision}`)
    t.same(await member.logged('error', 'fatal', 'panic'), [])
  }
  t.equal(new Set(hashes).size, 1, hashes.join(', '))
  t.same(
    cluster.members.map(({ process }) => process.pid),
    pids,
    'the processes are the same',
  )
})

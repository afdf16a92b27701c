import t, { test, type Test } from 'tap'
import { latin1ToBytes } from '../../../src/base/index.ts'
import { op, prefix as withPrefix, type Client, type Login } from '../../../src/client/index.ts'
import type {
  ConsoleActionParams,
  ConsoleCallItem,
  AllMembersSample,
  ConsoleCallParams,
  ConsoleStoreCalls,
  KeyTreeEntry,
} from '../../../src/console/protocol/index.ts'
import { failureOf } from '../../../src/console/server/call.ts'
import { ConsoleServerCall } from '../../../src/console/server/console-server-call.ts'
import { openStore } from '../../../src/console/server/session/store-access.ts'
import { storeHandlers } from '../../../src/console/server/store/index.ts'
import { rewindKeys } from '../../../src/console/server/store/past/index.ts'
import { ratesBetween, readingOf } from '../../../src/console/server/store/member-metrics.ts'
import { findProgram, realClock } from '../../../src/os/index.ts'
import { AlarmAction, AlarmType, method, PermissionType } from '../../../src/proto/index.ts'
import { freeAddress } from '../../harness/store/address.ts'
import { startLoneMember } from '../../harness/store/lone-member.ts'
import { temporaryDir } from '../../harness/processes.ts'
import { entriesOf } from '../../console/folder-model.ts'

// The store's calls, against Keelson and against etcd. The stores mostly wait, so they run at once.
t.jobs = 3

type Name = keyof ConsoleStoreCalls
type Session = ReturnType<typeof openSession>

function openSession(t: Test, url: string, login?: Login) {
  const access = openStore({ endpoints: [url], login }, realClock)
  const open = new ConsoleServerCall()
  const context = { ...access, signal: open.signal, clock: realClock, inputs: open.inputs() }
  const streams: AsyncIterator<unknown>[] = []
  t.teardown(async () => {
    open.abort()
    for (const stream of streams) await stream.return?.()
    access.client.close()
  })
  /** Starts a call, and returns a function that waits for its next item. */
  const follow = <One extends Name>(name: One, params: ConsoleCallParams<One>) => {
    const stream = storeHandlers[name](params, context)[Symbol.asyncIterator]()
    streams.push(stream)
    return async () => (await stream.next()).value as ConsoleCallItem<One>
  }
  const call = <One extends Name>(name: One, params: ConsoleCallParams<One>) =>
    follow(name, params)()
  const failure = (name: Name, params: unknown) =>
    call(name, params as never).then(
      () => 'none',
      (error: unknown) => failureOf(error).code,
    )
  /** Resolves with the last report, or else with the code of the failure. */
  const rewind = async (params: ConsoleActionParams<'store.rewind'>): Promise<unknown> => {
    try {
      let last: unknown
      await rewindKeys(params, context).run((report) => (last = report), open.signal)
      return last
    } catch (error) {
      return failureOf(error).code
    }
  }
  return { url, client: access.client, follow, call, failure, rewind }
}

async function putAll(client: Client, keys: readonly string[]): Promise<void> {
  for (let at = 0; at < keys.length; at += 128) {
    const puts = keys.slice(at, at + 128).map((key) => op.put(latin1ToBytes(key), ''))
    await client
      .txn()
      .then(...puts)
      .commit()
  }
}

function numbered(start: string, count: number): string[] {
  return Array.from({ length: count }, (_, at) => `${start}${at}`)
}

async function folders(t: Test, { client, call }: Session): Promise<void> {
  const odd = ['\0', '\xff\xff', '\xff/\xff', 't/', 't//', 't/a', 't/a.', 't/a0']
  const keys = [
    ...odd,
    ...numbered('t/a/', 1200),
    ...numbered('t/b/c/', 250),
    ...numbered('t/k', 1100),
  ]
  await putAll(client, keys)
  for (const prefix of ['', 't/', 't/a', 't/b/', '\xff', 'none']) {
    const entries: KeyTreeEntry[] = []
    for (let from: string | undefined = prefix; from !== undefined;) {
      const page: ConsoleCallItem<'store.folder'> = await call('store.folder', { prefix, from })
      entries.push(...page.entries)
      from = page.next
    }
    const expected = entriesOf(keys, { prefix, from: prefix })
    t.equal(JSON.stringify(entries), JSON.stringify(expected), JSON.stringify(prefix))
  }
  const span = { prefix: 't/', from: 't/a/', until: 't/b/' }
  t.same(await call('store.folder', span), { entries: entriesOf(keys, span) })
}

async function changes(t: Test, { client, follow }: Session): Promise<void> {
  await client.put('w/old', '')
  const next = follow('store.changes', { prefix: 'w/' })
  t.equal(await next(), null)
  await client.put('w/old', 'changed')
  await client.txn().then(op.put('w/new', ''), op.put('x', '')).commit()
  t.strictSame(await next(), ['w/new'], 'a new value changes no tree')
  await putAll(client, numbered('w/', 2200))
  t.equal(await next(), null, 'a flood is one item')
  await client.delete('w/old')
  t.strictSame(await next(), ['w/old'])
}

async function swaps(t: Test, { client, follow, call }: Session): Promise<void> {
  const key = 'k\xff'
  const { id } = await client.lease.grant(600, { id: 0xabcn })
  const { revision } = await client.put(latin1ToBytes(key), 'first', { lease: id })
  const next = follow('store.key', { key, withValue: false })
  t.has(await next(), { modRevision: revision, lease: '0000000000000abc', value: undefined })
  const value = btoa('\0\xfe')
  t.equal(await call('store.put', { key, value, modRevision: 0 }), false)
  t.equal(await call('store.put', { key, value, modRevision: revision }), true)
  t.has(await next(), { version: 2, lease: '0000000000000abc' }, 'the key keeps its lease')
  t.has(await call('store.key', { key, withValue: true }), { value })
  t.equal(await call('store.delete', { key, modRevision: revision }), false)
  t.equal(await call('store.delete', { key, modRevision: revision + 1 }), true)
  t.equal(await next(), null)
}

async function history(t: Test, { client, call, failure }: Session): Promise<void> {
  const key = 'h'
  const revisions: number[] = []
  for (let version = 1; version <= 52; version++) {
    revisions.push((await client.put(key, `v${version}`)).revision)
    if (version === 50) await client.put('other', '')
  }
  const back = async (revision = 0) => {
    const { versions, end } = await call('store.history', { key, revision })
    return { numbers: versions.map(({ version }) => version), oldest: versions.at(-1), end }
  }
  const { oldest, end } = await back()
  t.has({ oldest, end }, { oldest: { version: 3 }, end: 'more' })
  t.has(await back((oldest?.modRevision ?? 0) - 1), { numbers: [2, 1], end: 'created' })
  await client.compact((revisions[49] ?? 0) + 1)
  const rest = await back()
  t.strictSame([rest.numbers, rest.end], [[52, 51, 50], 'compacted'])
  t.equal(atob(await call('store.value', { key, revision: rest.oldest?.readAt ?? 0 })), 'v50')
  t.equal(await failure('store.value', { key, revision: revisions[0] }), 'expired')
}

async function leases(t: Test, { client, call }: Session): Promise<void> {
  const id = '7fffffffffffffff'
  await client.put('leased', '', {
    lease: (await client.lease.grant(600, { id: BigInt(`0x${id}`) })).id,
  })
  t.equal((await call('store.leases', null)).at(-1), id)
  t.has(await call('store.lease', { id, withKeys: true }), { grantedTtl: 600, keys: ['leased'] })
  const revoke = async (meanwhile?: () => Promise<unknown>) => {
    const { keysDigest = '' } = (await call('store.lease', { id, withKeys: true })) ?? {}
    await meanwhile?.()
    return call('store.revoke', { id, keysDigest })
  }
  t.equal(await revoke(() => client.put('unseen', '', { lease: BigInt(`0x${id}`) })), false)
  t.equal(await revoke(), true)
  t.equal(await call('store.lease', { id, withKeys: false }), null)
  t.equal(await client.get('leased'), undefined)
}

async function members(t: Test, { url }: Session): Promise<void> {
  const { client, follow, call } = openSession(t, url)
  const next = follow('store.members', null)
  const [first, shared] = await Promise.all([next(), call('store.members', null)])
  t.equal(first, shared, 'two calls of a session share their samples')
  const id = first.members[0]?.id ?? ''
  t.has(first.members, [{ name: 'default', url, report: { leader: id } }])
  const alarm = { memberID: BigInt(`0x${id}`), alarm: AlarmType.NOSPACE }
  const sampleWith = async (
    holds: (sample: AllMembersSample) => boolean,
  ): Promise<AllMembersSample> => {
    for (let sample = await next(); ; sample = await next()) if (holds(sample)) return sample
  }
  await next()
  await client.put('work', '')
  await client.call(method('etcdserverpb.Maintenance', 'Alarm'), {
    ...alarm,
    action: AlarmAction.ACTIVATE,
  })
  const {
    alarms,
    members: [member],
  } = await sampleWith(({ ratesTime }) => ratesTime > 0)
  t.strictSame(alarms, [{ member: id, type: 'NOSPACE' }])
  t.equal(member?.report?.quotaBytes, 2 ** 30)
  t.ok(Number(member?.rates?.requestsPerSecond) > 0 && Number(member?.rates?.syncMs) > 0)
  await call('store.disarm', { member: id, type: 'NOSPACE' })
  await t.resolves(client.put('work', ''))
}

async function revisions(t: Test, { client, call }: Session): Promise<void> {
  const list = (since = 0, until = 0) => call('store.revisions', { prefix: 'r/', since, until })
  const long = (middle: string): string => `${'é'.repeat(100)}${middle}${'é'.repeat(100)}`
  const { revision: first } = await client.put('r/long', long('old'))
  await client.put('r/long', long('new'))
  await client.put('r/secrets/a', 'password')
  await client.put(`r/${'k'.repeat(5000)}`, '')
  await putAll(client, numbered('r/many/', 30))
  // So many that the first window of revisions has no change.
  await Promise.all(numbered('other/', 1100).map((key) => client.put(key, '')))
  const { revision: deleted } = await client.delete('r/long')
  const page = await list(first - 1)
  t.match(page, {
    revisions: [
      { revision: deleted, keys: [{ type: 'delete', key: 'r/long' }] },
      { count: 30, keys: { length: 20 } },
      { keys: [{ isKeyCut: true, key: /^r\/k{1022}$/ }] },
      { keys: [{ type: 'create', key: 'r/secrets/a' }] },
      { keys: [{ type: 'update', after: { isStartCut: true, isEndCut: true } }] },
      { revision: first },
    ],
    end: 'start',
  })
  t.notMatch(JSON.stringify(page), 'password')
  const excerpt = Buffer.from(page.revisions[4]?.keys[0]?.after?.bytes ?? '', 'latin1')
  t.match(excerpt.toString(), /^é+newé+$/, 'an excerpt has the change, and whole characters')

  for (let count = 0; count < 100; count++) await client.put('r/busy', String(count))
  t.match(await list(deleted), { revisions: { length: 100 }, end: 'start' })
  t.match(await list(), { revisions: { length: 100 }, end: 'more' })
  t.strictSame(await list(first - 1, deleted), page, 'the next page goes on after the last')
  await client.compact(deleted)
  t.match(await list(0, deleted + 2), { revisions: { length: 2 }, end: 'compacted' })
}

async function rewinds(t: Test, { client, call, failure, rewind }: Session): Promise<void> {
  const prefix = 'back/'
  const { id } = await client.lease.grant(600)
  await client.put('back/session', '', { lease: id })
  await putAll(client, numbered('back/shop/', 600))
  const { revision } = await client.put('back/config', 'old')
  await client.lease.revoke(id)
  await client.delete(withPrefix('back/shop/'))
  await client.put('back/config', 'new')
  await client.put('back/added', '')
  t.same(await call('store.folder', { prefix, from: prefix, revision }), {
    entries: [{ key: 'back/config' }, { key: 'back/session' }, { key: 'back/shop/', count: 600 }],
  })
  const past = await call('store.key', { key: 'back/config', withValue: true, revision })
  t.equal(past?.value, btoa('old'))

  const plan = await call('store.rewindPlan', { prefix, revision })
  t.strictSame(plan.counts, { create: 600, update: 1, delete: 1, leaseEnded: 1 })
  t.match(plan, { keys: { length: 500 }, leaseEnded: ['back/session'] })
  t.match(plan.keys[1], { key: 'back/config', before: { bytes: 'new' }, after: { bytes: 'old' } })
  await client.put('back/config', 'after the plan')
  t.hasStrict(await rewind({ prefix, revision, plannedAt: plan.plannedAt }), {
    total: 602,
    rewound: 601,
    skipped: [{ key: 'back/config', reason: 'changed' }],
    skippedCount: 1,
  })
  t.equal((await client.get('back/config'))?.valueText, 'after the plan')

  await client.put('/registry/pods/a', '')
  await t.rejects(call('store.rewindPlan', { prefix: '/', revision }), /Kubernetes objects/)
  await client.compact(revision + 1)
  t.equal(await failure('store.rewindPlan', { prefix, revision }), 'expired')
}

async function times(t: Test, { client, call }: Session, kind: string): Promise<void> {
  const { revision } = await client.put('timed', '')
  const listed = await call('store.revisions', { prefix: 'timed', since: 0, until: 0 })
  const time = listed.revisions[0]?.time
  if (kind !== 'keelson') {
    t.equal(time, undefined)
    await t.rejects(call('store.revisionAt', { agoMs: 1 }), /does not record times/)
    return
  }
  t.match(await call('store.revisionAt', { time: Number(time) }), { revision, time })
  t.match(await call('store.revisionAt', { agoMs: 0 }), { revision })
  await client.compact(revision)
  t.match(await call('store.revisionAt', { time: 1 }), { revision, time, asked: 1, oldest: time })
}

async function load(t: Test, { client, call }: Session, kind: string): Promise<void> {
  for (const key of numbered('busy\xff/', 20))
    await client.put(latin1ToBytes(key), Buffer.alloc(500_000))
  const report = await call('store.load', { seconds: 300 })
  if (kind !== 'keelson') return void t.equal(report, null)
  const busy = report?.prefixes.find(({ prefix }) => prefix === 'busy\xff/')
  t.equal(busy?.keys, 20)
  t.equal(busy?.series.bytes.length, report?.times.length)
  const writtenBytes = ((busy?.rates.writtenBytes ?? 0) * (report?.coveredMs ?? 0)) / 1000
  t.equal(Math.round(writtenBytes / 1e6), 10, 'a rate is per second')
  t.match(report?.clients[0], { address: /^127\./, connections: [{ peer: /^127\..*:\d+$/ }] })
}

async function badParams(t: Test, { failure }: Session): Promise<void> {
  const calls: [Name, unknown][] = [
    ['store.folder', null],
    ['store.folder', { prefix: 'b/', from: 'a' }],
    ['store.changes', { prefix: '€' }],
    ['store.key', { key: '', withValue: true }],
    ['store.key', { key: 'a', withValue: 'no' }],
    ['store.history', { key: 'a', revision: -1 }],
    ['store.put', { key: 'a', modRevision: 0, value: 'no base64!' }],
    ['store.put', { key: 'a', value: '' }],
    ['store.delete', { key: ['a'], modRevision: 1 }],
    ['store.revisionAt', { time: 'noon' }],
    ['store.revisions', { prefix: 'a', since: 1.5, until: 0 }],
    ['store.rewindPlan', { prefix: 'a', revision: 0 }],
    ['store.rewindPlan', { prefix: 'a', revision: 1e9 }],
    ['store.disarm', { member: '1', type: 'NONE' }],
    ['store.revoke', { id: '-1' }],
    ['store.load', { seconds: -1 }],
  ]
  for (const [name, params] of calls) t.equal(await failure(name, params), 'invalid', name)
}

async function roles(t: Test, { url, client }: Session, kind: string): Promise<void> {
  const service = 'etcdserverpb.Auth'
  for (const name of ['root', 'team']) {
    await client.call(method(service, 'UserAdd'), { name, password: name })
    await client.call(method(service, 'RoleAdd'), { name })
    await client.call(method(service, 'UserGrantRole'), { user: name, role: name })
  }
  const perm = {
    permType: PermissionType.READ,
    key: latin1ToBytes('t/b/'),
    rangeEnd: latin1ToBytes('t/b0'),
  }
  await client.call(method(service, 'RoleGrantPermission'), { name: 'team', perm })
  await client.call(method(service, 'AuthEnable'), {})
  const root = openSession(t, url, { user: 'root', password: 'root' }).client
  const { revision } = await root.put('t/b/c/0', 'changed')
  const { call, failure, rewind } = openSession(t, url, { user: 'team', password: 'team' })
  t.equal(await failure('store.changes', { prefix: '' }), 'forbidden')
  t.equal(await failure('store.folder', { prefix: '', from: '' }), 'forbidden')
  t.strictSame(await call('store.readable', { user: 'team' }), [{ key: 't/b/', end: 't/b0' }])
  t.equal(await call('store.changes', { prefix: 't/b/' }), null)
  t.same(await call('store.folder', { prefix: 't/b/', from: 't/b/' }), {
    entries: [{ key: 't/b/c/', count: 250 }],
  })
  if (kind === 'keelson') {
    const report = await call('store.load', { seconds: 300 })
    t.strictSame(
      report?.clients.map(({ user }) => user),
      ['team'],
    )
    t.ok(report?.prefixes.every(({ prefix }) => prefix.startsWith('t/b/')))
    t.ok(Number(report?.hiddenPrefixes.requests) > 0)
  }
  const bounds = { since: revision - 1, until: 0 }
  const { revisions: listed } = await call('store.revisions', { prefix: 't/b/', ...bounds })
  t.strictSame(
    listed.map(({ user }) => user),
    [kind === 'keelson' ? 'root' : undefined],
  )
  t.equal(await failure('store.revisions', { prefix: 't/', ...bounds }), 'forbidden')
  const goal = { prefix: 't/b/', revision: revision - 1, plannedAt: revision }
  t.equal(await failure('store.rewindPlan', { ...goal, prefix: 't/' }), 'forbidden')
  t.equal(await rewind(goal), 'forbidden', 'it may read, but not write')
  t.equal(await failure('store.put', { key: 't/b/new', modRevision: 0, value: '' }), 'forbidden')
  t.equal(
    await openSession(t, url).failure('store.changes', { prefix: '' }),
    'forbidden',
    'no login',
  )
}

const CASES = {
  'the pages of a folder hold every entry once, with exact counts': folders,
  'store.changes reports created and deleted keys in batches': changes,
  'a write or a delete needs the revision that the user saw': swaps,
  "a key's history is paged, and reaches back to the key's creation or the last compaction":
    history,
  'the changes of a prefix are listed in pages, with bounded keys and no secret values': revisions,
  'a rewind shows its plan, and leaves a key that has changed since': rewinds,
  'a time names a revision if the store records times': times,
  'a lease is listed, read and revoked': leases,
  'store.members reports the leader, the quota, rates and alarms': members,
  'store.load names clients and prefixes, if the store counts them': load,
  "the console's store calls reject invalid parameters": badParams,
  'a user sees the prefix of its role, and nothing else': roles,
}

for (const kind of ['keelson', 'etcd', 'etcd-3.7']) {
  const isMissing = kind !== 'keelson' && findProgram(kind) === undefined
  const parentTitle = `the console's store calls work against ${kind}`
  test(parentTitle, { skip: isMissing && `NOT TESTED: ${kind} is not on PATH` }, async (t) => {
    const flags = [`--quota-backend-bytes=${2 ** 30}`, '--bcrypt-cost=4']
    const { url } = await startLoneMember(t, kind, temporaryDir(t), await freeAddress(), flags)
    const session = openSession(t, url)
    for (const [title, run] of Object.entries(CASES))
      await t.test(title, (t) => run(t, session, kind))
  })
}

test("the console's request rates count KV calls, sum label sets and skip a restart", async (t) => {
  const reading = (count: number, atMs: number) => {
    const lines = [
      `grpc_server_started_total{grpc_method="Put",grpc_service="etcdserverpb.KV"} ${count}`,
      `grpc_server_started_total{grpc_service="etcdserverpb.Maintenance"} ${count}`,
      'etcd_server_request_duration_seconds_bucket{type="Put",le="0.002"} 0',
      `etcd_server_request_duration_seconds_bucket{type="Put",le="+Inf"} ${count}`,
      'etcd_server_request_duration_seconds_bucket{type="Txn",le="0.002"} 0',
      'etcd_server_request_duration_seconds_bucket{type="Txn",le="+Inf"} 0',
    ]
    return readingOf(lines.join('\n'), atMs)
  }
  const rates = { requestsPerSecond: 10, syncMs: undefined, requestMs: 2 }
  t.strictSame(ratesBetween(reading(10, 0), reading(30, 2000)), rates)
  t.strictSame(ratesBetween(reading(30, 0), reading(10, 2000)), {})
})

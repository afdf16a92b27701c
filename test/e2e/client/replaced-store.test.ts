// A program outlives its store: another one answers at the same address, under the same cluster id.
import { cpSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import root, { test, type Test } from 'tap'
import type { Client, HeldLock, Login, Watch } from '../../../src/client/index.ts'
import { embed } from '../../../src/store/embed/index.ts'
import { temporaryDir } from '../../harness/processes.ts'
import { keelson } from '../../harness/run-keelson.ts'
import { freeAddress, freeAddresses, type MemberAddress } from '../../harness/store/address.ts'
import { etcd } from '../../harness/store/contender.ts'
import { launchLoneMember, startLoneMember } from '../../harness/store/lone-member.ts'
import { READY } from '../../harness/store/member.ts'
import { eventually, until } from '../../harness/until.ts'
import { present } from '../../harness/values.ts'
import { LAST_RELEASE, mainOf, needsRelease } from '../promises/releases.ts'
import { restoreFlags } from '../store/store-story.ts'
import { clientOf, startMember } from './stores.ts'

// The tests mostly wait for a reconnection or a renewal.
root.jobs = 3

const REPLACED = { code: 'storeReplaced' }
/** Longer than any wait here, so that neither an expiry nor silence explains an outcome. */
const TTL = 600
/** A renewal is due within a third of this, and outlasts a restart. */
const RENEWED_TTL = 12

/** Takes a lock, and holds it until its signal aborts. `ended` has the call's error. */
async function takeLock(client: Client): Promise<HeldLock & { readonly ended: Promise<unknown> }> {
  const taken = Promise.withResolvers<HeldLock>()
  const work = (lock: HeldLock) => {
    taken.resolve(lock)
    return new Promise((resolve) => lock.signal.addEventListener('abort', resolve))
  }
  const ended = client.lock('job', work, { ttl: TTL }).catch((error: unknown) => error)
  return { ...(await taken.promise), ended }
}

/** Resolves with the value of the watch's next event. */
async function nextValue(watch: Watch): Promise<string | undefined> {
  const { value } = await watch[Symbol.asyncIterator]().next()
  return value?.type === 'events' ? value.events[0]?.kv.valueText : undefined
}

/** Opens a copy, a watch, a lock and a registration, with a check that all have noticed. */
async function holdAll(client: Client) {
  const lock = await takeLock(client)
  const registration = await client.register('api', 'own:1', { ttl: TTL })
  await client.put('config/database', 'old')
  const config = await client.live('config/', undefined, { staleAfterMs: TTL * 1000 })
  const api = await client.discover('api', { staleAfterMs: TTL * 1000 })
  const watch = client.watch('config/database')
  await watch.started
  const wasStale = (async () => {
    for await (const { isStale } of config.changes()) if (isStale) return true
    return false
  })()
  const haveNoticed = async (t: Test, database: string, why: RegExp): Promise<void> => {
    await t.rejects(nextValue(watch), { ...REPLACED, message: why })
    t.match(await lock.ended, { code: 'lost', message: why })
    t.ok(await wasStale, 'the copy is stale until it is loaded again')
    await until('the copy has the new keys', () => config.get('database') === database)
    t.notOk(config.isStale)
    await until('the endpoint is back', () => client.get(registration.key))
    await until('the list is that of the new store', async () => {
      const { kvs } = await client.getPrefix('api/')
      return [...api.keys()].toSorted().join() === kvs.map((kv) => kv.keyText.slice(4)).join()
    })
  }
  return { lock, haveNoticed }
}

/** Gives a store the holder's lease and key at the same revision, other values, and more writes. */
async function fillAsLookalike(client: Client, lock: HeldLock): Promise<bigint> {
  const id = BigInt(`0x${lock.key.slice('job/'.length)}`)
  await client.lease.grant(TTL, { id })
  await client.put(lock.key, 'new', { lease: id })
  await client.put('api/other:1', '{"Op":0,"Addr":"other:1"}')
  await client.put('config/database', 'new')
  for (let count = 0; count < 10; count++) await client.put('padding', '')
  return id
}

async function enableAuth(client: Client, { password }: { password: string }): Promise<void> {
  await client.auth.addUser('root', password)
  await client.auth.grantRole('root', 'root')
  await client.auth.enable()
}

/** Works on a directory's store at another client URL, where the program cannot reach it. */
async function offline(
  t: Test,
  kind: string,
  dataDir: string,
  address: MemberAddress,
  work: (client: Client) => Promise<unknown>,
): Promise<void> {
  const { url } = await freeAddress()
  const { program } = await startLoneMember(t, kind, dataDir, { ...address, url })
  await work(clientOf(t, { endpoints: [url] }))
  await program.end('SIGKILL')
}

const ROOT = { user: 'root', password: 'secret' }
const EMPTY_DISKS: readonly { name: string; old: string; login?: Login }[] = [
  { name: 'a store that starts again on an empty disk', old: 'keelson' },
  { name: 'the same with auth', old: 'keelson', login: ROOT },
  { name: `a new store in place of one of ${LAST_RELEASE}`, old: mainOf(LAST_RELEASE) },
]

for (const { name, old, login } of EMPTY_DISKS) {
  const options = old === 'keelson' ? {} : needsRelease(LAST_RELEASE)
  void test(`the client notices a replacement: ${name}`, options, async (t) => {
    const address = await freeAddress()
    const { program, url } = await startLoneMember(t, old, temporaryDir(t), address)
    if (login !== undefined) await enableAuth(clientOf(t, { endpoints: [url] }), ROOT)
    const client = clientOf(t, { endpoints: [url], login })
    const { lock, haveNoticed } = await holdAll(client)
    const granted = await client.lease.grant(TTL, { id: 7n })
    const { clusterId } = await client.status(url)
    await program.end('SIGKILL')

    const dataDir = temporaryDir(t)
    await offline(t, 'keelson', dataDir, address, async (other) => {
      await fillAsLookalike(other, lock)
      await other.lease.grant(TTL, { id: granted.id })
      if (login !== undefined) await enableAuth(other, ROOT)
    })
    await startLoneMember(t, 'keelson', dataDir, address)
    await haveNoticed(t, 'new', /it is now [0-9a-f]{16}, which was founded/)
    t.equal((await client.status(url)).clusterId, clusterId, 'the cluster id is the same')
    t.ok(await client.get(lock.key), "the release has left the new store's lease alone")
    await granted[Symbol.asyncDispose]()
    t.ok((await client.lease.timeToLive(granted.id)).ttl > 0, 'and so has the end of a grant')
  })
}

void test('a failover notices an endpoint of another store with the same cluster id', async (t) => {
  const address = await freeAddress()
  const other = await freeAddress()
  const members = [
    await startLoneMember(t, 'keelson', temporaryDir(t), address),
    await startLoneMember(t, 'keelson', temporaryDir(t), { ...address, url: other.url }, [
      `--listen-peer-urls=${other.peer}`,
    ]),
  ]
  const client = clientOf(t, { endpoints: members.map(({ url }) => url) })
  const statuses = await Promise.all(members.map(({ url }) => client.status(url)))
  t.equal(statuses[0]?.clusterId, statuses[1]?.clusterId)
  t.not(statuses[0]?.store?.id, statuses[1]?.store?.id)
  const { lock, haveNoticed } = await holdAll(client)
  const isFirstUsed = (await client.status(address.url)).revision > 1
  const [used, spare] = isFirstUsed ? members : members.toReversed()
  const filler = clientOf(t, { endpoints: [present(spare).url] })
  await fillAsLookalike(filler, lock)

  await filler.lease.grant(TTL, { id: 7n })
  await client.lease.grant(RENEWED_TTL, { id: 7n })
  const renewal = client.lease.keepAlive(7n)
  const leaders = client.observe('job')
  t.equal((await leaders.next()).value?.valueText, '')
  const nextLeader = leaders.next()

  await present(used).program.end('SIGKILL')
  await haveNoticed(t, 'new', /it is now/)
  t.match(await renewal.ended, { type: 'expired', error: REPLACED })
  t.equal((await nextLeader).value?.valueText, 'new')
})

const OLDER_COPIES = {
  Keelson: { kind: 'keelson', skip: false },
  [LAST_RELEASE]: { kind: mainOf(LAST_RELEASE), ...needsRelease(LAST_RELEASE) },
  'etcd 3.4': { kind: 'etcd', skip: etcd('etcd') === undefined && 'etcd is not on PATH' },
  'etcd 3.7': {
    kind: 'etcd-3.7',
    skip: etcd('etcd-3.7') === undefined && 'etcd-3.7 is not on PATH',
  },
}

for (const [name, { kind, skip }] of Object.entries(OLDER_COPIES)) {
  void test(`the client notices that a disk of ${name} has gone back`, { skip }, async (t) => {
    const address = await freeAddress()
    const dataDir = join(temporaryDir(t), 'data')
    const copy = join(temporaryDir(t), 'copy')
    await offline(t, kind, dataDir, address, async (early) => {
      await early.put('config/database', 'older')
      await early.lease.grant(RENEWED_TTL, { id: 7n })
    })
    cpSync(dataDir, copy, { recursive: true })
    const { program, url } = await startLoneMember(t, kind, dataDir, address)
    const client = clientOf(t, { endpoints: [url] })
    for (let count = 0; count < 10; count++) await client.put('padding', '')
    const { haveNoticed } = await holdAll(client)
    const renewed = Promise.withResolvers<unknown>()
    const renewal = client.lease.keepAlive(7n, { onRenewed: renewed.resolve })
    await renewed.promise
    await program.end('SIGKILL')

    await startLoneMember(t, kind, copy, address)
    await haveNoticed(t, 'older', /its revision has gone back from \d+ to \d/)
    t.match(await renewal.ended, { type: 'expired', error: REPLACED })
  })
}

void test(
  'the client notices an etcd with another cluster id',
  { skip: OLDER_COPIES['etcd 3.7'].skip },
  async (t) => {
    const address = await freeAddress()
    const { program, url } = await startLoneMember(t, 'etcd-3.7', temporaryDir(t), address)
    const client = clientOf(t, { endpoints: [url] })
    t.notOk('store' in (await client.status(url)), 'etcd has no identity')
    const { lock, haveNoticed } = await holdAll(client)
    await program.end('SIGKILL')
    const dataDir = temporaryDir(t)
    const other = await freeAddress()
    await offline(t, 'etcd-3.7', dataDir, other, (filler) => fillAsLookalike(filler, lock))
    await startLoneMember(t, 'etcd-3.7', dataDir, { ...other, url })
    await haveNoticed(t, 'new', /its cluster id is now/)
  },
)

void test('a watch goes on in a restored store only if that has its history', async (t) => {
  const address = await freeAddress()
  const dataDir = join(temporaryDir(t), 'data')
  const { program, url } = await startLoneMember(t, 'keelson', dataDir, address)
  const client = clientOf(t, { endpoints: [url] })
  const lock = await takeLock(client)
  const early = client.watch('early')
  const late = client.watch('late')
  await Promise.all([early.started, late.started])
  const file = join(temporaryDir(t), 'snapshot.db')
  t.match(await keelson(t, ['snapshot', 'save', file, `--endpoints=${url}`]), { code: 0 })
  await client.put('late', 'lost')
  t.equal(await nextValue(late), 'lost')
  await program.end('SIGKILL')

  rmSync(dataDir, { recursive: true })
  const restore = ['snapshot', 'restore', file, '--bump-revision=0']
  t.match(await keelson(t, [...restore, ...restoreFlags(address, dataDir)]), { code: 0 })
  await offline(t, 'keelson', dataDir, address, async (other) => {
    for (const key of ['early', 'late']) await other.put(key, 'restored')
  })
  await startLoneMember(t, 'keelson', dataDir, address)
  t.equal(await nextValue(early), 'restored')
  await t.rejects(nextValue(late), REPLACED)
  t.match(await lock.ended, { code: 'lost', message: /which was restored/ })
})

void test('status names the store at a learner, and at a member without a leader', async (t) => {
  const [first, second] = await freeAddresses(['first', 'second'])
  const { url, peer } = present(first)
  const alone = { ...present(first), cluster: `first=${peer}` }
  const { program } = await startLoneMember(t, 'keelson', temporaryDir(t), alone)
  const client = clientOf(t, { endpoints: [url] })
  const { store } = await client.status(url)
  t.match(store, { id: /^[0-9a-f]{16}$/, origin: 'founded', ancestors: [] })
  const learner = present(second)
  await eventually('the learner is added', () =>
    client.membership.add([learner.peer], { learner: true }),
  )
  const flags = ['--initial-cluster-state=existing']
  await launchLoneMember(t, 'keelson', temporaryDir(t), learner, flags).says(READY)
  t.match(await client.status(learner.url), { isLearner: true, store })
  await program.end('SIGKILL')
  await until('it has no leader', async () => (await client.status(learner.url)).leader === 0n)
  t.strictSame((await client.status(learner.url)).store, store)
})

void test("embed's client holds a lock and a watch in a store that it can name", async (t) => {
  await using own = await embed({ dataDir: temporaryDir(t) })
  const { store } = await own.status(present(own.endpoints[0]))
  t.match(store, { origin: 'founded' })
  t.not(store?.id, (await own.status(await startMember(t))).store?.id)
  using watch = own.watch('k')
  await watch.started
  await own.lock('job', () => own.put('k', 'written'))
  t.equal(await nextValue(watch), 'written')
})

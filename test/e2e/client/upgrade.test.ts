import { join } from 'node:path'
import { test } from 'tap'
import { values } from '../../../src/client/index.ts'
import { embed } from '../../../src/store/embed/index.ts'
import { temporaryDir } from '../../harness/processes.ts'
import { freeAddress, freeAddresses } from '../../harness/store/address.ts'
import { launchLoneMember, startLoneMember } from '../../harness/store/lone-member.ts'
import { READY } from '../../harness/store/member.ts'
import { until } from '../../harness/until.ts'
import { LAST_RELEASE, mainOf, needsRelease } from '../promises/releases.ts'
import { clientOf, neverRuns } from './stores.ts'

void test(
  'a lock, a watch, a copy and an endpoint outlast an upgrade of the store',
  needsRelease(LAST_RELEASE),
  async (t) => {
    const dir = temporaryDir(t)
    const address = await freeAddress()
    const old = await startLoneMember(t, mainOf(LAST_RELEASE), dir, address)
    const client = clientOf(t, { endpoints: [old.url] })
    const counters = client.typed('counters/', values.number)
    await counters.put('a', 1)
    using copy = await client.live('counters/', values.number)
    await using registration = await client.register('api', 'a:1', { ttl: 60 })
    using watch = client.watch('counters/a')
    await watch.started
    const before = await client.lock(
      'job',
      async ({ token }) => {
        await old.program.end('SIGTERM')
        await startLoneMember(t, 'keelson', dir, address)
        await t.rejects(client.lock('job', neverRuns, { waitMs: 0 }), { code: 'busy' })
        return token
      },
      { ttl: 120 },
    )
    t.ok((await client.lock('job', ({ token }) => token)) > before, 'the next token is higher')
    t.equal(await counters.update('a', (count = 0) => count + 1), 2)
    t.match(await client.status(old.url), { store: { origin: 'upgraded' } })
    t.match(await watch[Symbol.asyncIterator]().next(), {
      value: { events: [{ kv: { version: 2 } }] },
    })
    await until('the copy follows', () => copy.get('a') === 2 && !copy.isStale)
    await until('the endpoint knows that it is listed', () => registration.isListed)
    t.ok(await client.get(registration.key))
  },
)

void test(
  'a lock, a copy and an endpoint outlast a rolling upgrade of three members',
  needsRelease(LAST_RELEASE),
  async (t) => {
    const dir = temporaryDir(t)
    const addresses = await freeAddresses(['m1', 'm2', 'm3'])
    const members = addresses.map((address) => {
      const launch = (kind: string) => launchLoneMember(t, kind, join(dir, address.name), address)
      return { old: launch(mainOf(LAST_RELEASE)), launch }
    })
    await Promise.all(members.map(({ old }) => old.says(READY)))
    const client = clientOf(t, { endpoints: addresses.map(({ url }) => url) })
    using copy = await client.live('counters/', values.number)
    await using registration = await client.register('api', 'a:1', { ttl: 60 })
    const before = await client.lock(
      'job',
      async ({ token, signal }) => {
        for (const [at, { old, launch }] of members.entries()) {
          await old.end('SIGTERM')
          await launch('keelson').says(READY)
          await t.rejects(client.lock('job', neverRuns, { waitMs: 0 }), { code: 'busy' })
          await client.typed('counters/', values.number).put('a', at)
          await until('the copy follows', () => copy.get('a') === at && !copy.isStale)
        }
        for (const { url } of addresses) {
          await until('the store has an identity', async () => (await client.status(url)).store)
        }
        t.notOk(signal.aborted)
        return token
      },
      { ttl: 120 },
    )
    t.ok((await client.lock('job', ({ token }) => token)) > before, 'the next token is higher')
    t.ok(await client.get(registration.key))
  },
)

void test('embed opens the directory of a release', needsRelease(LAST_RELEASE), async (t) => {
  const dataDir = temporaryDir(t)
  const address = await freeAddress()
  const old = await startLoneMember(t, mainOf(LAST_RELEASE), dataDir, address)
  await clientOf(t, { endpoints: [old.url] }).put('greeting', 'hello')
  await old.program.end('SIGTERM')
  await using store = await embed({ dataDir, name: address.name })
  await store.lock('job', () => store.put('later', ''))
  t.equal((await store.get('greeting'))?.valueText, 'hello')
})

import { createWriteStream } from 'node:fs'
import { join } from 'node:path'
import { pipeline } from 'node:stream/promises'
import { setTimeout as wait } from 'node:timers/promises'
import { inspect } from 'node:util'
import { test, type Test } from 'tap'
import { op, prefix, values, type LiveChange } from '../../../src/client/index.ts'
import { startKeelson, temporaryDir } from '../../harness/processes.ts'
import { freeAddress } from '../../harness/store/address.ts'
import { startLoneMember } from '../../harness/store/lone-member.ts'
import { until } from '../../harness/until.ts'
import { clientOf, onBothStores } from './stores.ts'

void test('live copies and service discovery', (t) =>
  onBothStores(t, {
    'a copy follows whole revisions, and keeps the last valid value': async (t, client) => {
      await client.put('limits/a', '1')
      await client.put('limits/never', 'many')
      const stop = new AbortController()
      const copy = await client.live('limits/', values.number, { signal: stop.signal })
      const changes = copy.changes()
      const next = async (): Promise<LiveChange> => (await changes.next()).value as LiveChange
      t.match(await next(), {
        names: ['a', 'never'],
        errors: [{ key: 'limits/never' }],
        isStale: false,
      })
      t.strictSame([...copy], [['a', 1]])

      const { revision } = await client
        .txn()
        .then(op.put('limits/a', '2'), op.put('limits/b', '3'))
        .commit()
      t.strictSame(await next(), { revision, names: ['a', 'b'], errors: [], isStale: false })
      await client.put('limits/b', '3')
      await client.put('limits/a', 'two')
      const { names, errors } = await next()
      t.strictSame(names, ['a'], 'the same value again is no change')
      t.match(errors, [{ key: 'limits/a', message: /not a decimal number/ }])
      t.equal(JSON.stringify(copy), '{"a":2,"b":3}')
      t.match(inspect(copy), /^LiveCopy\(revision \d+\) { a: 2, b: 3 }$/)
      t.equal(copy.errors.length, 2)

      await client.put('limits/a', '4')
      await client.delete('limits/never')
      await client.delete('limits/b')
      await until('the copy has all three', () => !copy.has('b'))
      t.strictSame((await next()).names, ['a', 'never', 'b'], 'a slow reader gets one change')
      t.strictSame([copy.toJSON(), copy.errors], [{ a: 4 }, []])

      const waiting = changes.next()
      stop.abort()
      t.equal((await waiting).done, true)
      t.strictSame([copy.isStale, copy.get('a')], [true, 4])
    },

    'a quiet copy is confirmed while other keys change': async (t, client) => {
      using copy = await client.live('quiet/', values.text, { staleAfterMs: 1000 })
      const { revision } = await client.put('elsewhere', '')
      await until('the copy reaches the revision', () => copy.revision >= revision && !copy.isStale)
      t.equal(copy.size, 0)
    },

    'an endpoint is listed until it is closed, whatever deletes it': async (t, client) => {
      using api = await client.discover('api')
      const addresses = () =>
        Array.from(api.values(), ({ address }) => address)
          .toSorted()
          .join()
      const first = await client.register('api', 'a:1', { metadata: { zone: 'west' }, ttl: 60 })
      const stop = new AbortController()
      await client.register('api', 'b:1', { signal: stop.signal, ttl: 60 })
      await until('both are listed', () => addresses() === 'a:1,b:1')
      t.strictSame(api.get('a:1'), { address: 'a:1', metadata: { zone: 'west' } })

      const isBack = async () => (await client.get(first.key)) && first.isListed
      await client.delete(first.key)
      await until('a deleted key is written again', isBack)
      await client.lease.revoke((await client.get(first.key))?.lease ?? 0n)
      await until('a revoked lease is replaced', isBack)

      await first.close()
      t.strictSame([await client.get(first.key), first.isListed], [undefined, false])
      stop.abort()
      await until('none is listed', () => api.size === 0)
      await t.rejects(client.register('api', ''), /"Addr"/)
      await t.rejects(client.register('', 'a:1'), TypeError)
      await t.rejects(client.live('a/', values.json as never), /a format must be/)
    },
  }))

/** Restores a snapshot over a member's state, with these flags, while a client stays connected. */
async function checkRestore(t: Test, ...flags: string[]): Promise<void> {
  const address = await freeAddress()
  const dir = temporaryDir(t)
  const { url, program } = await startLoneMember(t, 'keelson', join(dir, 'old'), address)
  const client = clientOf(t, { endpoints: [url] })
  await client.put('config/a', 'saved')
  const file = join(dir, 'snapshot.db')
  await pipeline(async function* () {
    for await (const { blob } of client.snapshot()) yield blob
  }, createWriteStream(file))
  using copy = await client.live('config/', values.text, { staleAfterMs: 1000 })
  await using _ = await client.register('api', 'a:1', { ttl: 3 })
  for (let count = 0; count < 20; count++) await client.put('config/a', `later ${count}`)
  await client.put('config/b', 'later')
  await until('the copy has the later values', () => copy.has('b'))

  await program.end('SIGKILL')
  for await (const { isStale } of copy.changes()) if (isStale) break
  t.equal(copy.get('b'), 'later', 'a stale copy keeps its values')
  const restore = startKeelson(t, [
    'snapshot',
    'restore',
    file,
    `--data-dir=${join(dir, 'new')}`,
    `--name=${address.name}`,
    `--initial-cluster=${address.name}=${address.peer}`,
    `--initial-advertise-peer-urls=${address.peer}`,
    ...flags,
  ])
  t.match({ ...(await restore.exited), stderr: restore.stderr }, { code: 0 })
  await startLoneMember(t, 'keelson', join(dir, 'new'), address)
  await until('the copy is current', () => !copy.isStale)
  t.strictSame(copy.toJSON(), { a: 'saved' })
  await until('the endpoint is back', async () => (await client.range(prefix('api/'))).count === 1)
}

void test('a copy and an endpoint survive a restore', (t) => checkRestore(t))

void test('they also survive a restore that takes the revision back', (t) =>
  checkRestore(t, '--bump-revision=0'))

void test('an endpoint outlasts a restart of a store that is full', async (t) => {
  const dir = temporaryDir(t)
  const address = await freeAddress()
  const start = () => startLoneMember(t, 'keelson', dir, address, ['--quota-backend-bytes=2000000'])
  const { url, program } = await start()
  const client = clientOf(t, { endpoints: [url] })
  await using registration = await client.register('api', 'a:1', { ttl: 8 })
  await until('the store is full', () =>
    client.put('big', new Uint8Array(600_000)).then(
      () => false,
      () => true,
    ),
  )
  await program.end('SIGKILL')
  await start()
  await wait(12_000)
  await t.rejects(client.put('small', ''), /space exceeded/)
  t.strictSame([(await client.getPrefix('api/')).count, registration.isListed], [1, true])
})

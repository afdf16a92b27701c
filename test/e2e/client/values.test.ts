import { inspect } from 'node:util'
import { setTimeout as wait } from 'node:timers/promises'
import { test } from 'tap'
import { z } from 'zod'
import {
  between,
  claim,
  compare,
  connect,
  fromKey,
  op,
  pages,
  prefix,
  values,
} from '../../../src/client/index.ts'
import { http2Engine } from '../../../src/rpc/http2/index.ts'
import type { RpcChannel } from '../../../src/rpc/index.ts'
import { until } from '../../harness/until.ts'
import { clientOf, neverRuns, onBothStores, onEachStore, startMember } from './stores.ts'

function parseUser(json: unknown): { name: string } {
  const { name } = json as { name?: unknown }
  if (typeof name !== 'string') throw new TypeError('it has no name')
  return { name }
}

void test('typed values, namespaces and transactions', (t) =>
  onBothStores(t, {
    'results print and serialize as text': async (t, client, url) => {
      const lease = await client.lease.grant(60)
      await client.put('print/a', 'één', { lease: lease.id })
      await client.put('print/b', Uint8Array.of(0xff, 0))
      const page = await client.getPrefix('print/')
      t.match(JSON.parse(JSON.stringify(page)).kvs, [
        { key: 'print/a', value: 'één', version: 1, lease: String(lease.id) },
        { key: 'print/b', value: { base64: '/wA=' }, lease: '0' },
      ])
      t.match(inspect({ deep: { down: page.kvs } }), /KeyValue {\s+key: 'print\/a',\s+value: 'één'/)
      const state = await client.lease.timeToLive(lease.id, { keys: true })
      t.notMatch(inspect(state), 'Uint8Array')
      const others = [lease, state, await client.lease.list(), await client.members()]
      const [granted, , ids] = JSON.parse(JSON.stringify([...others, await client.status(url)]))
      t.strictSame([granted, ids], [{ id: String(lease.id), ttl: 60 }, [String(lease.id)]])
      await client.lease.revoke(granted.id)
      t.equal(await client.get('print/a'), undefined, 'an id from JSON is accepted')
    },

    'typed keys check what they read and write': async (t, client) => {
      const users = client.typed('users/', values.json(parseUser))
      await users.put('ada', { name: 'Ada' })
      t.strictSame(await users.get('ada'), { name: 'Ada' })
      t.equal((await client.get('users/ada'))?.json(parseUser).name, 'Ada')
      t.equal(await users.get('bob'), undefined)
      const invalid = { name: 'ValueError', key: 'users/bob', message: /"users\/bob".*has no name/ }
      await t.rejects(users.put('bob', { nome: 'Bob' } as never), invalid)
      t.equal(await client.get('users/bob'), undefined, 'nothing was written')
      await client.put('users/bob', '{}')
      await t.rejects(users.get('bob'), invalid)
      await t.rejects(users.getAll(), invalid)
      t.strictSame([await users.delete('bob'), await users.delete('bob')], [true, false])
      const names = Array.from({ length: 30 }, (_, at) => `u${10 + at}`)
      await Promise.all(names.map((name) => users.put(name, { name })))
      t.strictSame([...(await users.getAll()).keys()], ['ada', ...names], 'over several pages')
    },

    'an update does not lose what its validator does not know': async (t, client) => {
      const stored = '{"n":1,"added":{"email":"a@b"}}'
      await client.put('old/a', stored)
      const update = (schema: z.ZodType<{ n: number }>) =>
        client.typed('old/', values.json(schema)).update('a', (value) => ({ ...value, n: 2 }))
      await t.rejects(
        update(z.object({ n: z.number() })),
        /"old\/a".*drops or changes the field "added"/,
      )
      await t.rejects(
        update(z.looseObject({ n: z.number().transform((n) => n * 1000) })),
        /field "n"/,
      )
      t.equal((await client.get('old/a'))?.valueText, stored)
      await client.put('old/a', '{"n":1,"id":9007199254740993}')
      await t.rejects(update(z.looseObject({ n: z.number() })), /integer beyond 2\^53/)
      await client.put('old/a', stored)
      await update(z.looseObject({ n: z.number(), size: z.number().default(3) }))
      t.strictSame((await client.get('old/a'))?.json(), { n: 2, size: 3, added: { email: 'a@b' } })
    },

    'concurrent updates are all counted, and keep the lease': async (t, client) => {
      const counters = client.typed('counters/', values.number)
      const { id } = await client.lease.grant(600)
      await counters.put('leased', 0, { lease: id })
      const patient = { timeoutMs: 90_000 }
      for (const name of ['new', 'leased']) {
        const add = () => counters.update(name, (count = 0) => count + 1, patient)
        const seen = await Promise.all(Array.from({ length: 30 }, add))
        t.equal(new Set(seen).size, 30)
        t.equal((await client.get(`counters/${name}`))?.number(), 30)
      }
      t.equal((await client.get('counters/leased'))?.lease, id)
    },

    'a transaction reads one revision, and runs again after a conflict': async (t, client) => {
      await client.txn().then(op.put('tx/a', '1'), op.put('tx/b', '1')).commit()
      const seen: unknown[] = []
      const result = await client.transact(async (tx) => {
        const a = await tx.get('tx/a', values.number)
        if (seen.length === 0)
          await client.txn().then(op.put('tx/a', '2'), op.put('tx/b', '2')).commit()
        seen.push([a, await tx.get('tx/b')])
        tx.put('tx/c', `from ${a}`)
        tx.delete('tx/b')
        return [await tx.get('tx/c'), await tx.get('tx/b')]
      })
      t.strictSame(seen, [
        [1, '1'],
        [2, '2'],
      ])
      t.strictSame(result, ['from 2', undefined], 'it sees its own writes')
      t.equal((await client.get('tx/c'))?.valueText, 'from 2')

      let attempts = 0
      await client.transact(async (tx) => {
        await tx.get('tx/a')
        if (++attempts === 1) await client.compact((await client.put('tx/other', '')).revision)
        await tx.get('tx/c')
      })
      t.equal(attempts, 2, 'and after a compaction of its revision')
    },

    'a transaction that fails writes nothing': async (t, client) => {
      const failing = client.transact((tx) => {
        tx.put('failed', '1')
        throw new Error('mine')
      })
      await t.rejects(failing, { message: 'mine' })
      const overtaken = client.transact(
        async (tx) => {
          await client.put('busy', `${await tx.get('busy')}.`)
          tx.put('failed', '1')
        },
        { timeoutMs: 2000 },
      )
      await t.rejects(overtaken, { name: 'ConflictError', code: 'conflict' })
      const escaped = await client.transact((tx) => tx)
      t.throws(() => escaped.put('failed', '1'), /has ended/)
      t.equal(await client.get('failed'), undefined)
    },

    'a namespace reaches no key outside its prefix': async (t, client) => {
      const outside = ['app', 'app.', 'app0', 'zz']
      for (const key of outside) await client.put(key, 'outside')
      const app = client.namespace('app/')
      using watch = app.watch(prefix(''), { previous: true })
      await watch.started
      const { id } = await client.lease.grant(60)
      await client.put('zz', 'outside', { lease: id })
      await app.put('a', '0')
      t.equal((await app.put('a', '1', { lease: id, previous: true })).previous?.keyText, 'a')
      await app.namespace('sub/').put('b', '2')
      t.equal((await client.get('app/sub/b'))?.valueText, '2')
      for (const span of [prefix(''), fromKey('a'), between('a', 'zzz')]) {
        const { kvs, revision } = await app.range(span)
        t.strictSame(
          kvs.map((kv) => kv.keyText),
          ['a', 'sub/b'],
        )
        const paged = []
        for await (const page of pages(app, span, revision)) paged.push(...page)
        t.equal(paged.length, 2)
      }
      t.strictSame((await app.lease.timeToLive(id, { keys: true })).keyTexts, ['a'])

      const inner = app.txn().if(compare.missing('zz')).then(op.get('a'))
      const { results } = await app
        .txn()
        .if(compare.value('a').equals('1'))
        .then(op.txn(inner))
        .commit()
      t.match(results, [{ succeeded: true, results: [{ kvs: [{ keyText: 'a' }] }] }])
      await app.lock('job', async ({ key }) => t.ok(await client.get(`app/${key}`), 'a lock too'))

      t.equal((await app.delete(prefix(''))).deleted, 2)
      for (const key of outside) t.ok(await client.get(key), `${key} stays`)
      const events = []
      for await (const message of watch) {
        if (message.type === 'events') events.push(...message.events)
        if (events.length >= 2) break
      }
      t.match(events[1], { kv: { keyText: 'a' }, previous: { keyText: 'a', valueText: '0' } })
    },

    'await using ends what holds a resource': async (t, client, url) => {
      let ended
      {
        await using lease = await client.lease.grant(60)
        await using renewal = client.lease.keepAlive(lease.id)
        await client.put('using', '', { lease: lease.id })
        {
          await using won = await claim(client, 'using-lock', lease.id)
          t.equal((await client.leader('using-lock'))?.keyText, won.key)
        }
        t.equal(await client.leader('using-lock'), undefined)
        ended = renewal.ended
      }
      t.strictSame(await ended, { type: 'stopped' })
      t.equal(await client.get('using'), undefined)

      let escaped
      {
        await using own = connect({ endpoints: [url] })
        escaped = own.namespace('x')
      }
      await t.rejects(escaped.get('a'), { code: 'closed' })
      const stop = new AbortController()
      const aborted = connect({ endpoints: [url], signal: stop.signal })
      await aborted.get('a')
      stop.abort()
      await t.rejects(aborted.get('a'), { code: 'closed' })
    },
  }))

void test('users and roles are managed, and a user of one prefix has every recipe', async (t) => {
  const endpoints = [await startMember(t, 'keelson', '--bcrypt-cost=4')]
  const { auth } = clientOf(t, { endpoints, login: { user: 'root', password: 'secret' } })
  await auth.addUser('root', 'secret')
  await auth.addRole('root')
  await auth.grantRole('root', 'root')
  await auth.addUser('app', 'old')
  await auth.addUser('by-certificate', null)
  await auth.changePassword('app', 'new')
  await auth.addRole('apps')
  await auth.grantPermission('apps', 'readwrite', prefix('app/'))
  await auth.grantRole('app', 'apps')
  await auth.enable()
  t.strictSame(await auth.users(), ['app', 'by-certificate', 'root'])
  t.strictSame([await auth.roles(), await auth.rolesOf('app')], [['apps', 'root'], ['apps']])
  t.strictSame(JSON.parse(JSON.stringify(await auth.permissionsOf('apps'))), [
    { access: 'readwrite', key: 'app/', rangeEnd: 'app0' },
  ])

  const user = clientOf(t, { endpoints, login: { user: 'app', password: 'new' } })
  await t.rejects(user.lock('other', neverRuns), { code: 'refused', status: 'PermissionDenied' })
  await t.rejects(user.live('other/'), { code: 'refused', status: 'PermissionDenied' })
  await t.rejects(user.register('other', 'a:1'), { code: 'refused', status: 'PermissionDenied' })
  const app = user.namespace('app/')
  await using _ = await app.register('api', 'a:1')
  using all = await app.live('', values.text, { staleAfterMs: 2000 })
  await app.lock('job', () => app.typed('n/', values.number).update('a', () => 1))
  await until('the copy follows', () => all.get('n/a') === '1' && all.has('api/a:1'))

  await auth.revokePermission('apps', prefix('app/'))
  await until('the copy says why it is stale', () => /permission denied/.test(`${all.staleCause}`))
  await auth.revokeRole('app', 'apps')
  await auth.deleteRole('apps')
  await auth.deleteUser('by-certificate')
  await auth.disable()
  t.strictSame([await auth.users(), await auth.roles()], [['app', 'root'], ['root']])
  await until('the copy recovers', () => !all.isStale)
})

void test('a login is shared, outlives an aborted call, and is renewed for a watch', (t) =>
  onEachStore(t, ['--bcrypt-cost=4', '--auth-token-ttl=2'], async (t, url) => {
    const login = { user: 'root', password: 'secret' }
    const { auth } = clientOf(t, { endpoints: [url] })
    await auth.addUser(login.user, login.password)
    await auth.addRole('root')
    await auth.grantRole('root', 'root')
    await auth.enable()

    const stop = new AbortController()
    let logins = 0
    const openChannel = (): RpcChannel => {
      const channel = http2Engine.connect(url)
      return {
        unary: (method, request, options) => {
          if (method.name === 'Authenticate' && ++logins === 1) setImmediate(() => stop.abort())
          return channel.unary(method, request, options)
        },
        stream: (method, options) => channel.stream(method, options),
        close: () => channel.close(),
      }
    }
    const client = clientOf(t, { endpoints: [url], login, openChannel })
    const aborted = t.rejects(client.put('a', '', { signal: stop.signal }), { code: 'canceled' })
    await Promise.all([aborted, client.put('b', '')])
    await Promise.all(Array.from({ length: 12 }, () => client.lock('job', () => {}, { ttl: 60 })))
    t.ok(logins < 4, `twelve locks need no login each: ${logins} in all`)

    await wait(4000)
    using watch = client.watch('b')
    t.ok(await watch.started, 'a watch starts although the token has expired')
  }))

import { once } from 'node:events'
import { setTimeout as wait } from 'node:timers/promises'
import { test } from 'tap'
import { ClientError, op, prefix, type Client } from '../../../src/client/index.ts'
import { freePort, realRandom } from '../../../src/os/index.ts'
import { connect as patientChannel } from '../../harness/store/connect.ts'
import { startStore } from '../../harness/store/test-store.ts'
import { until } from '../../harness/until.ts'
import { clientOf, neverRuns, onBothStores } from './stores.ts'

/** Long enough for a test that gets a third of a core. */
const LONG = { ttl: 60 }

async function queueLength(client: Client, name: string): Promise<number> {
  return (await client.getPrefix(`${name}/`, { countOnly: true })).count
}

void test('locks and elections', (t) =>
  onBothStores(t, {
    'tasks of one process take turns, with growing tokens': async (t, client) => {
      const log: string[] = []
      const tokens: number[] = []
      const task = (id: number) =>
        client.lock(
          'turns',
          async ({ token }) => {
            tokens.push(token)
            log.push('in')
            await wait(5)
            log.push('out')
            return id
          },
          LONG,
        )
      t.strictSame(await Promise.all([0, 1, 2, 3, 4].map(task)), [0, 1, 2, 3, 4])
      t.equal(log.join(), Array(5).fill('in,out').join())
      t.strictSame(
        tokens,
        [...new Set(tokens)].toSorted((a, b) => a - b),
      )
      t.strictSame(await client.lease.list(), [], 'no lease is left')
    },

    "a callback's error comes out, and the lock is free": async (t, client) => {
      const mine = new Error('mine')
      let kept: AbortSignal | undefined
      const failing = client.lock('throws', ({ signal }) => {
        kept = signal
        throw mine
      })
      t.equal(await failing.catch((error: unknown) => error), mine)
      t.match(kept?.reason, { code: 'released' })
      t.equal(await client.lock('throws', () => 'free', { waitMs: 0 }), 'free')
    },

    'a waiter gives up by waitMs, by its signal or with its client': async (t, client, url) => {
      await client.lock(
        'held',
        async () => {
          await t.rejects(client.lock('held', neverRuns, { waitMs: 0 }), { code: 'busy' })
          await t.rejects(client.lock('held', neverRuns, { waitMs: 300 }), { code: 'busy' })
          for (const signal of [AbortSignal.timeout(300), AbortSignal.abort()]) {
            await t.rejects(client.lock('held', neverRuns, { signal }), { code: 'canceled' })
          }
          t.equal(await queueLength(client, 'held'), 1, 'the waiters have left the queue')
          const other = clientOf(t, { endpoints: [url] })
          const waiting = other.lock('held', neverRuns)
          await until('it waits', async () => (await queueLength(client, 'held')) === 2)
          other.close()
          await t.rejects(waiting, { code: 'closed' })
        },
        LONG,
      )
    },

    'an aborted holder keeps the lock until its callback ends': async (t, client) => {
      const stop = new AbortController()
      const result = await client.lock(
        'aborted',
        async ({ signal }) => {
          stop.abort()
          t.ok(signal.aborted)
          await t.rejects(client.lock('aborted', neverRuns, { waitMs: 200 }), { code: 'busy' })
          return 'cleaned up'
        },
        { ...LONG, signal: stop.signal },
      )
      t.equal(result, 'cleaned up')
    },

    'a lock that is taken away is no success': async (t, client) => {
      const lost = { name: 'LockError', code: 'lost', message: /key was deleted/ }
      const noticed = client.lock(
        'taken',
        async ({ key, signal, held }) => {
          const write = () => client.txn().if(held).then(op.put('fenced', '')).commit()
          t.equal((await write()).succeeded, true)
          await Promise.all([once(signal, 'abort'), client.delete(key)])
          t.equal((await write()).succeeded, false, 'its condition fails')
        },
        LONG,
      )
      await t.rejects(noticed, lost)
      await t.rejects(
        client.lock('taken', ({ key }) => client.delete(key), LONG),
        lost,
      )
    },

    'a holder that blocks its thread for too long is told so': async (t, client) => {
      const block = () => Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 2100)
      await t.rejects(client.lock('blocked', block, { ttl: 3 }), { code: 'lost' })
    },

    'bad input is refused, and does not wait': async (t, client) => {
      await client.put('config/colour', 'green')
      await t.rejects(client.lock('config', neverRuns), {
        code: 'notALock',
        message: /config\/colour/,
      })
      await using _ = await client.register('api', 'a:1')
      await t.rejects(client.elect('api', '', neverRuns), { code: 'notALock' })
      await t.rejects(client.lock(5 as never, neverRuns), TypeError)
      await t.rejects(client.lock('a', { ttl: 5 } as never), TypeError)
      await t.rejects(client.lock('a', neverRuns, { ttl: 0.5 }), RangeError)
      await t.rejects(client.lock('a', neverRuns, { waitMs: Number.NaN }), RangeError)
      await t.rejects(client.elect('a', neverRuns as never, neverRuns), TypeError)
      t.equal(await queueLength(client, 'config'), 1)
    },

    'a leader whose call meets an outage campaigns again': async (t, client) => {
      let terms = 0
      await client.elect('outage', '', () => {
        if (++terms === 1) throw new ClientError('unknownOutcome', 'no reply arrived')
      })
      t.equal(terms, 2)
    },

    "a client's orderly end takes its locks and endpoints with it": async (t, client, url) => {
      const stop = new AbortController()
      const own = clientOf(t, { endpoints: [url], signal: stop.signal }).namespace('ending/')
      await own.register('api', 'a:1', LONG)
      const leading = own.elect('vote', '', ({ signal }) => wait(600_000, 0, { signal }), LONG)
      await until('it leads', () => own.leader('vote'))
      const waiting = t.rejects(own.lock('vote', neverRuns, LONG), { code: 'closed' })
      await until('both queue', async () => (await queueLength(client, 'ending/vote')) === 2)
      stop.abort()
      await Promise.all([leading, waiting])
      await until(
        'all is gone before its TTL',
        async () => (await queueLength(client, 'ending')) === 0,
        30_000,
      )
    },

    'a leader proclaims, leads again after a loss, and resigns': async (t, client) => {
      const stop = new AbortController()
      const seen: string[] = []
      const observing = (async () => {
        for await (const leader of client.observe('vote', { signal: stop.signal })) {
          seen.push(leader?.valueText ?? 'nobody')
        }
      })()
      await until('nobody leads', () => seen[0] === 'nobody')
      const tokens: number[] = []
      const first = client.elect(
        'vote',
        'first',
        async ({ token, signal, proclaim }) => {
          tokens.push(token)
          await proclaim(`first, term ${tokens.length}`)
          await wait(600_000, undefined, { signal })
        },
        { ...LONG, signal: stop.signal },
      )
      await until('the first leads', () => seen.at(-1) === 'first, term 1')
      await client.delete(prefix('vote/'))
      await until('it leads again', () => seen.at(-1) === 'first, term 2')
      t.equal(new Set(tokens).size, 2, 'with a new token')
      const second = client.elect('vote', 'second', async () => {
        t.equal((await client.leader('vote'))?.valueText, 'second')
      })
      await until('the second waits', async () => (await queueLength(client, 'vote')) === 2)
      stop.abort()
      await Promise.all([first, second, observing])
      t.equal(await client.leader('vote'), undefined)
      await t.rejects(
        client.elect('vote', '', () => Promise.reject(new Error('bug'))),
        /bug/,
      )
    },
  }))

void test('a wrong endpoint is an error, and not an endless wait', async (t) => {
  const client = clientOf(t, { endpoints: [`127.0.0.1:${await freePort()}`], timeoutMs: 300 })
  const unavailable = { code: 'unavailable', message: /refused/i }
  await t.rejects(client.lock('a', neverRuns), unavailable)
  await t.rejects(client.elect('a', '', neverRuns), unavailable)
  await t.rejects(client.live('a/'), unavailable)
  await t.rejects(client.register('a', 'b:1'), unavailable)
})

void test('a lock outlasts a killed leader, and is given up without a majority', async (t) => {
  const store = await startStore(t, 3)
  const client = clientOf(t, { endpoints: store.processes.members.map(({ url }) => url) })
  let waiter: Promise<string> | undefined
  await client.lock('job', async ({ signal }) => {
    waiter = client.lock('job', () => 'next')
    await store.member(await store.leader()).end('SIGKILL')
    // Longer than the trusted time, so that the new leader must have renewed the lease.
    await wait(8000, undefined, { signal })
  })
  t.equal(await waiter, 'next')

  const cutOff = client.lock(
    'job',
    async ({ signal }) => {
      const aborted = once(signal, 'abort')
      await store.member(await store.leader()).end('SIGKILL')
      await aborted
    },
    { ttl: 3 },
  )
  await t.rejects(cutOff, { code: 'lost', message: /not renewed in time/ })
})

void test('a waiter whose member hangs moves its watch with its renewals', async (t) => {
  const store = await startStore(t, 3)
  const leader = await store.leader()
  const hanging = store.member((leader + 1) % 3)
  const holder = clientOf(t, { endpoints: [store.member(leader).url] })
  // The waiter begins at the first endpoint, and without pings its watch would stay there forever.
  const waiter = clientOf(t, {
    endpoints: [hanging.url, store.member(leader).url],
    random: { ...realRandom(), below: () => 0 },
    openChannel: (url) => patientChannel(url),
  })
  const { turn } = await holder.lock('job', async () => {
    const waiting = waiter.lock('job', () => 'mine', { waitMs: 60_000 })
    await until('it queues', async () => (await queueLength(holder, 'job')) === 2)
    await wait(500)
    process.kill(hanging.pid, 'SIGSTOP')
    return { turn: waiting }
  })
  const outcome = await Promise.race([turn, wait(40_000, 'too late', { ref: false })])
  process.kill(hanging.pid, 'SIGCONT')
  t.equal(outcome, 'mine')
})

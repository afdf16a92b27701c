import { test } from 'tap'
import { sleep } from '../../src/base/index.ts'
import { SharedLookups, SLOW_LOOKUP_MS } from '../../src/rpc/dns/shared-lookups.ts'
import { ManualClock } from '../harness/manual-clock.ts'

/** Lookups on virtual time. A `reply` that begins with E is an error code. */
function rig() {
  const clock = new ManualClock()
  const lookups = new SharedLookups<string>(clock)
  const running: string[] = []
  const get = (name: string, reply: string, takesMs: number, staleMs = Infinity) =>
    lookups
      .get(name, staleMs, async () => {
        running.push(name)
        await sleep(clock, takesMs)
        running.splice(running.indexOf(name), 1)
        if (reply.startsWith('E')) throw Object.assign(new Error(reply), { code: reply })
        return reply
      })
      .catch((error: Error) => error.message)
  return { clock, running, get }
}

test('concurrent DNS lookups of one name share a single query', async (t) => {
  const { clock, get } = rig()
  void get('a', 'first', 5000)
  await clock.advanceAtRest(3000)
  t.equal(await clock.settle(get('a', 'second', 5000)), 'first')
  t.equal(clock.now(), 5000)
})

test('a cached DNS answer is used only while DNS is slow or down', async (t) => {
  const { clock, get } = rig()
  await clock.settle(get('a', 'one', 0))
  t.equal(await clock.settle(get('a', 'two', 0)), 'two')
  t.equal(await clock.settle(get('a', 'three', 5000)), 'two')
  t.equal(clock.now(), SLOW_LOOKUP_MS)
  await clock.advanceAtRest(60_000)
  t.equal(await clock.settle(get('a', 'EAI_AGAIN', 0)), 'three', 'the late answer was kept')
  t.equal(await clock.settle(get('a', 'EAI_AGAIN', 0, 30_000)), 'EAI_AGAIN', 'unless too old')
  t.equal(await clock.settle(get('a', 'ENOTFOUND', 0)), 'ENOTFOUND', 'a denial is an answer')
  t.equal(await clock.settle(get('a', 'EAI_AGAIN', 0)), 'EAI_AGAIN')
})

test('DNS names that got no reply are retried one at a time, not blocking others', async (t) => {
  const { clock, get, running } = rig()
  const askDead = () => Promise.all(['a', 'b', 'c'].map((name) => get(name, 'EAI_AGAIN', 10_000)))
  await clock.settle(askDead())
  void askDead()
  await clock.advanceAtRest(15_000)
  void get('alive', 'address', 1)
  t.strictSame(running, ['b', 'alive'])
})

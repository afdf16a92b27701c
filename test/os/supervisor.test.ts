import { test } from 'tap'
import { backoffMs, KeyedLock, seededRandom, SILENT_LOG, sleep } from '../../src/base/index.ts'
import { keepRunning, Supervisor } from '../../src/os/supervisor/index.ts'
import { FROZEN_MS, untilFrozen } from '../../src/os/supervisor/liveness.ts'
import { ManualClock } from '../harness/manual-clock.ts'

test('the supervisor starts components in order and stops all in reverse order', async (t) => {
  const events: string[] = []
  const supervisor = new Supervisor({ ...SILENT_LOG, warn: (text) => void events.push(text) })
  for (const name of ['a', 'b', 'c']) {
    await supervisor.start({
      name,
      start: () => events.push(`start ${name}`),
      stop: () => (name === 'b' ? Promise.reject(new Error('stuck')) : events.push(`stop ${name}`)),
    })
  }
  await Promise.all([supervisor.stop(), supervisor.stop()])
  t.same(events, ['start a', 'start b', 'start c', 'stop c', 'cannot stop b', 'stop a'])
  await t.rejects(supervisor.start({ name: 'd', start: () => t.fail('it started') }))
})

test("the supervisor's stop does not wait for a slow start, and stops it later", async (t) => {
  const supervisor = new Supervisor(SILENT_LOG)
  const slow = Promise.withResolvers<string>()
  const stopped: string[] = []
  const starting = supervisor.start({
    name: 'slow',
    start: () => slow.promise,
    stop: (part) => stopped.push(part),
  })
  await supervisor.stop()
  slow.resolve('late')
  await t.rejects(starting)
  t.same(stopped, ['late'])
})

test('the supervisor is ready only when every component is ready', async (t) => {
  const supervisor = new Supervisor(SILENT_LOG)
  await supervisor.start({ name: 'a', start: () => 1, ready: async () => true })
  t.equal(await supervisor.ready(), true)
  await supervisor.start({ name: 'b', start: () => 2, ready: async () => false })
  t.equal(await supervisor.ready(), false)
})

test('keepRunning restarts a failed task with back-off until it ends cleanly', async (t) => {
  const logged: unknown[] = []
  const log = { ...SILENT_LOG, error: (_: string, fields?: object) => void logged.push(fields) }
  const runs = [
    async () => 'exit 1',
    () => Promise.reject(new Error('no memory')),
    async () => undefined,
  ]
  const run = () => runs.shift()?.() ?? Promise.reject(new Error('one run too many'))
  const { signal } = new AbortController()
  await keepRunning({ name: 'it', run, backoff: { firstMs: 1, maxMs: 1 } }, { log, signal })
  t.same(logged, [
    { cause: 'exit 1', 'wait-ms': 1 },
    { cause: 'no memory', 'wait-ms': 1 },
  ])
})

test('a back-off doubles up to its limit, and jitter only shortens it', async (t) => {
  const backoff = { firstMs: 100, maxMs: 500 }
  t.same(
    [1, 2, 3, 4, 2000].map((failures) => backoffMs(backoff, failures)),
    [100, 200, 400, 500, 500],
  )
  const random = seededRandom(1)
  const delays = Array.from({ length: 100 }, () => backoffMs(backoff, 1, random))
  t.ok(delays.every((ms) => ms >= 75 && ms <= 100) && new Set(delays).size > 50, 'seed 1')
})

test('KeyedLock serializes work per key, even after a failure; other keys proceed', async (t) => {
  const lock = new KeyedLock()
  const order: string[] = []
  const gate = Promise.withResolvers<void>()
  const first = lock.hold(['a'], () => gate.promise)
  const both = lock.hold(['a', 'b'], async () => order.push('both'))
  const last = lock.hold(['b'], async () => order.push('b'))
  await lock.hold(['c'], async () => order.push('c'))
  t.same([order, lock.pending('a')], [['c'], 2])
  gate.reject(new Error('failed'))
  await t.rejects(first, /failed/)
  await Promise.all([both, last])
  t.same([order, lock.pending('a'), lock.pending('b')], [['c', 'both', 'b'], 0, 0])
})

test('a child process is not judged frozen if it is slow or its parent was suspended', async (t) => {
  const clock = new ManualClock()
  let delayMs = FROZEN_MS - 1000
  let isFrozen = false
  const { signal } = new AbortController()
  void untilFrozen(clock, () => sleep(clock, delayMs), signal).then(() => (isFrozen = true))
  await clock.advanceAtRest(10 * FROZEN_MS)
  t.notOk(isFrozen)
  delayMs = Infinity
  await clock.advanceAtRest(FROZEN_MS)
  clock.advance(10 * FROZEN_MS)
  await clock.advanceAtRest(0)
  t.notOk(isFrozen)
  await clock.advanceAtRest(FROZEN_MS)
  t.ok(isFrozen)
})

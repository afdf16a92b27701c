import { setImmediate } from 'node:timers/promises'
import { test } from 'tap'
import { WatcherWakeupRunner } from '../../../src/kube/apiserver/verbs/watch/watcher-wakeup-runner.ts'

/** Work that counts how often it was begun. */
function running(
  work: (call: number) => Promise<void> | undefined,
  waker = new WatcherWakeupRunner(),
) {
  const seen = { calls: 0, isOver: false }
  const over = waker.run(() => work(++seen.calls)).finally(() => (seen.isOver = true))
  return { waker, seen, over }
}

test('Waker runs its callback immediately on wake(), and never after end()', async (t) => {
  const { waker, seen, over } = running(() => undefined)
  waker.wake()
  t.equal(seen.calls, 2)
  waker.end()
  waker.wake()
  await over
  t.equal(seen.calls, 2)
})

test('a Waker that has ended before run() never calls its callback', async (t) => {
  const waker = new WatcherWakeupRunner()
  waker.end()
  const { seen, over } = running(() => undefined, waker)
  await over
  t.equal(seen.calls, 0)
})

test('Waker lets a pending callback finish before it runs again or ends', async (t) => {
  const first = Promise.withResolvers<void>()
  const second = Promise.withResolvers<void>()
  const { waker, seen, over } = running((call) => (call === 1 ? first : second).promise)
  waker.wake()
  t.equal(seen.calls, 1)
  first.resolve()
  await setImmediate()
  waker.end()
  await setImmediate()
  t.same(seen, { calls: 2, isOver: false })
  second.resolve()
  await over
  t.equal(seen.calls, 2)
})

test("a callback's error rejects Waker's run() and is not thrown by wake()", async (t) => {
  const { waker, seen, over } = running((call) => {
    if (call === 2) throw new Error('too old')
    return undefined
  })
  waker.wake()
  waker.wake()
  await t.rejects(over, /too old/)
  t.equal(seen.calls, 2)
  await t.rejects(running(() => Promise.reject(new Error('no webhook'))).over, /no webhook/)
})

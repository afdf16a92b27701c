import { test } from 'tap'
import { OverloadDetector } from '../../../src/store/member/loop/overload-detector.ts'

const TIMEOUT_MS = 7000

/** Requests that come and are applied by the millisecond, in order; how those that got in fared. */
function run(
  ms: number,
  comingAt: (ms: number) => number,
  appliedAt: (ms: number) => number,
): { refused: number[]; applied: number; longestMs: number } {
  const congestion = new OverloadDetector(TIMEOUT_MS)
  const waiting: number[] = []
  const result = { refused: [] as number[], applied: 0, longestMs: 0 }
  let first = 0
  for (let now = 1; now <= ms; now++) {
    for (let left = comingAt(now); left > 0; left--) {
      const pending = waiting.length - first
      if (congestion.refuses(now, pending)) result.refused.push(now)
      else waiting.push(now)
    }
    for (let left = appliedAt(now); left > 0 && first < waiting.length; left--) {
      congestion.applied(now, waiting[first] ?? now)
      result.applied += 1
      result.longestMs = Math.max(result.longestMs, now - (waiting[first++] ?? now))
    }
  }
  return result
}

void test('at twice its capacity, load shedding keeps full throughput and no request times out', async (t) => {
  const { refused, applied, longestMs } = run(
    60_000,
    () => 20,
    () => 10,
  )
  t.ok(applied > 0.999 * 600_000, `${applied} were applied`)
  t.ok(refused.length > 530_000, `${refused.length} were refused`)
  t.ok(longestMs < TIMEOUT_MS, `the longest waited ${longestMs} ms`)
})

void test('load shedding rejects no request that can be applied before its timeout', async (t) => {
  t.same(
    run(
      10_000,
      () => 10,
      () => 10,
    ).refused,
    [],
    'a steady load',
  )
  const burst = run(
    10_000,
    (now) => (now === 500 ? 50_000 : 0),
    () => 10,
  )
  t.same(burst.refused, [], 'many at once')
  const slow = run(
    3500,
    (now) => (now % 20 === 0 ? 1 : 0),
    (now) => (now % 40 === 0 ? 1 : 0),
  )
  t.same(slow.refused, [], 'a few, however slow all is')
})

void test('load shedding accepts a long queue that still drains within the timeout', async (t) => {
  const { refused, longestMs } = run(
    60_000,
    (now) => (now === 1 ? 50_000 : 10),
    () => 10,
  )
  t.same(refused, [])
  t.ok(longestMs > 4900)
})

void test('load shedding does not judge a burst by the low throughput of the idle time before it', async (t) => {
  const { refused } = run(
    20_000,
    (now) => (now > 10_000 && now < 10_100 ? 500 : Number(now % 100 === 0)),
    () => 10,
  )
  t.same(refused, [])
})

void test('load shedding rejects nothing during a leader outage or the backlog after it', async (t) => {
  const away = (now: number): boolean => now > 5000 && now < 11_000
  const { refused } = run(
    20_000,
    () => 10,
    (now) => (away(now) ? 0 : 40),
  )
  t.same(refused, [])
})

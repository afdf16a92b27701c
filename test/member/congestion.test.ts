import t from 'tap'
import { Congestion } from '../../src/member/loop/congestion.ts'

const WAIT_MS = 1000

/** Requests that come and are applied by the millisecond, in order; how those that got in fared. */
function run(
  ms: number,
  comingAt: (ms: number) => number,
  appliedAt: (ms: number) => number,
): { refused: number[]; applied: number; longestMs: number } {
  const congestion = new Congestion(WAIT_MS)
  const waiting: number[] = []
  const result = { refused: [] as number[], applied: 0, longestMs: 0 }
  let first = 0
  for (let now = 1; now <= ms; now++) {
    for (let left = comingAt(now); left > 0; left--) {
      const pending = waiting.length - first
      if (congestion.refuses(now, pending, waiting[first] ?? now)) result.refused.push(now)
      else waiting.push(now)
    }
    for (let left = appliedAt(now); left > 0 && first < waiting.length; left--) {
      congestion.settled()
      result.applied += 1
      result.longestMs = Math.max(result.longestMs, now - (waiting[first++] ?? now))
    }
  }
  return result
}

void t.test('twice the load: all that can be done is done, and nobody waits long', async (t) => {
  const { refused, applied, longestMs } = run(
    60_000,
    () => 20,
    () => 10,
  )
  t.ok(applied > 0.999 * 600_000, `${applied} were applied`)
  t.ok(refused.length > 580_000, `${refused.length} were refused`)
  t.ok(longestMs < 2.5 * WAIT_MS, `the longest waited ${longestMs} ms`)
})

void t.test('what can be done in time is never refused', async (t) => {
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

void t.test('where little can be done, nobody waits until it is in vain either', async (t) => {
  const { applied, longestMs } = run(
    60_000,
    (now) => (now % 10 === 0 ? 1 : 0),
    (now) => (now % 20 === 0 ? 1 : 0),
  )
  t.ok(applied > 2900, `${applied} were applied`)
  t.ok(longestMs < 5 * WAIT_MS, `the longest waited ${longestMs} ms`)
})

void t.test(
  'a request that was lost on its way keeps nobody out who is answered soon',
  async (t) => {
    const congestion = new Congestion(WAIT_MS)
    let refused = 0
    for (let now = 1; now <= 7000; now++) {
      // All others are done within 10 ms.
      for (let each = 0; each < 20; each++) {
        if (congestion.refuses(now, 200, 1)) refused += 1
        congestion.settled()
      }
    }
    t.equal(refused, 0)
  },
)

void t.test('requests that wait for a leader are no congestion, nor what they leave', async (t) => {
  const away = (now: number): boolean => now > 5000 && now < 6500
  const { refused } = run(
    20_000,
    () => 10,
    (now) => (away(now) ? 0 : 40),
  )
  t.same(refused, [])
})

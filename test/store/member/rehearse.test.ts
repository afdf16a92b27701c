import { test } from 'tap'
// No one else's business, so the door does not show it.
import { warmUp } from '../../../src/store/member/upkeep/warm-up.ts'

test('the warm-up yields to the event loop often, and leaves no work behind', async (t) => {
  const rounds: (() => void)[] = []
  let time = 0
  const clock = { now: () => time, defer: (fire: () => void) => void rounds.push(fire) }
  let ended = false
  void warmUp(clock).then(() => {
    ended = true
  })
  let longest = 0
  while (!ended) {
    const begun = process.cpuUsage().user
    rounds.shift()?.()
    time += 1
    await new Promise(setImmediate)
    longest = Math.max(longest, process.cpuUsage().user - begun)
  }
  t.same(rounds, [], 'nothing goes on behind its end')
  t.ok(time > 1000, `it took ${time} turns, the longest ${longest} µs`)
})

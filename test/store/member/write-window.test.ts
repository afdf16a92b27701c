import { test } from 'tap'
import { REQUEST_COST } from '../../../src/base/index.ts'
import { MEMBER_DEFAULTS } from '../../../src/store/member/index.ts'
import { WriteWindow } from '../../../src/store/member/loop/write-window.ts'

/** A pipeline whose rounds take `baseMs`, and a millisecond more for each 25 writes. */
class Pipeline {
  baseMs = 1
  isShared = true
  now = 0
  readonly window = new WriteWindow(
    { now: () => this.now, wallTime: () => this.now },
    MEMBER_DEFAULTS.writeWindow,
    () => this.isShared,
  )

  /** Floods it, and returns the median time of a round in the second half. */
  flood(ms: number): number {
    const rounds: number[] = []
    for (const end = this.now + ms; this.now < end;) {
      let writes = 0
      let position = 0
      for (; this.window.hasRoom(false); writes++) position = this.window.enter(REQUEST_COST)
      const tookMs = this.baseMs + writes / 25
      this.now += tookMs
      this.window.leave(position)
      if (this.now > end - ms / 2) rounds.push(tookMs)
    }
    return Math.round(rounds.sort((a, b) => a - b)[rounds.length >> 1] ?? 0)
  }
}

test('the pipeline stays short beside a light client, also after minutes of flood', async (t) => {
  const pipeline = new Pipeline()
  const first = pipeline.flood(2000)
  t.ok(first <= 20, `${first} ms`)
  t.equal(pipeline.flood(300_000), first)
  pipeline.isShared = false
  t.ok(pipeline.flood(2000) > 50, 'a flood that is alone gets large batches')
  pipeline.isShared = true
  t.equal(pipeline.flood(1000), first)
})

test('the window grows within seconds when the disk becomes slow, and shrinks again', async (t) => {
  const pipeline = new Pipeline()
  const first = pipeline.flood(2000)
  pipeline.baseMs = 100
  const slow = pipeline.flood(3000)
  t.ok(slow > 190 && slow < 250, `a round takes ${slow} ms, of which half is work`)
  pipeline.baseMs = 1
  pipeline.flood(10_000)
  t.equal(pipeline.flood(2000), first)
})

test('writes that were lost block the window for half a second', async (t) => {
  const pipeline = new Pipeline()
  const { window } = pipeline
  pipeline.flood(100)
  while (window.hasRoom(false)) window.enter(REQUEST_COST)
  t.ok(window.hasRoom(true), 'a light write still passes')
  for (const ms of [0, 400]) {
    pipeline.now += ms
    window.widenIfStalled()
    t.notOk(window.hasRoom(false))
  }
  pipeline.now += 101
  window.widenIfStalled()
  t.ok(window.hasRoom(false))
})

test('a burst of 10,000 writes enters a stalled pipeline well before its timeout', async (t) => {
  const pipeline = new Pipeline()
  const { window } = pipeline
  for (let entered = 0; entered < 10_000; pipeline.now += 100) {
    for (; window.hasRoom(false); entered++) window.enter(REQUEST_COST)
    window.widenIfStalled()
  }
  t.ok(pipeline.now < 5000, `after ${pipeline.now} ms`)
})

test("a backlog of other members' writes does not pass for a slow disk", async (t) => {
  const pipeline = new Pipeline()
  const { window } = pipeline
  pipeline.flood(2000)
  const writesOfRound = (backlogMs: number): number => {
    let writes = 0
    let position = 0
    for (; window.hasRoom(false); writes++) position = window.enter(REQUEST_COST)
    const committedAt = (pipeline.now += 1 + writes / 25)
    pipeline.now += backlogMs
    window.leave(position, committedAt)
    return writes
  }
  const rounds = Array.from({ length: 100 }, () => writesOfRound(500))
  t.equal(Math.max(...rounds.slice(10)), MEMBER_DEFAULTS.writeWindow.costMin / REQUEST_COST)
})

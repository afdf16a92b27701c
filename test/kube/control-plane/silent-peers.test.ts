import { test } from 'tap'
import { watchPeers } from '../../../src/kube/control-plane/process/silent-peers.ts'
import { ManualClock } from '../../harness/manual-clock.ts'

/** A follower whose one peer is heard all the time, until `lastActivity` is set. */
function start() {
  const clock = new ManualClock()
  const ending = new AbortController()
  const listeners = new Set<() => void>()
  const reportedAt: number[] = []
  const state = {
    isLeader: false,
    upSince: 0 as number | undefined,
    lastActivity: undefined as number | undefined,
  }
  const member = {
    heartbeatMs: 100,
    electionMs: 1000,
    isLeader: () => state.isLeader,
    onLeaderChange: (listener: () => void) => {
      listeners.add(listener)
      return () => void listeners.delete(listener)
    },
    peers: () => [
      { id: 2n, upSince: state.upSince, lastActivity: state.lastActivity ?? clock.now() },
    ],
  }
  const report = async (): Promise<void> => void reportedAt.push(clock.now())
  const ended = watchPeers(member, report, { clock, signal: ending.signal })
  const lead = (isLeader: boolean): void => {
    state.isLeader = isLeader
    for (const listener of listeners) listener()
  }
  return { clock, ending, ended, lead, reportedAt, state }
}

test('the silent-peer watcher sets no timer on a follower, even a former leader', async (t) => {
  const { clock, ending, ended, lead } = start()
  await clock.advanceAtRest(1000)
  t.equal(clock.pending, 0)
  lead(true)
  await clock.advanceAtRest(1000)
  t.equal(clock.pending, 1)
  lead(false)
  await clock.advanceAtRest(1000)
  t.equal(clock.pending, 0)
  ending.abort()
  await ended
})

for (const [link, upSince, limitMs] of [
  ['without a link', undefined, 300],
  ['with a link', 0, 2000],
] as const) {
  test(`the leader reports a silent peer ${link} once, within a heartbeat of the limit`, async (t) => {
    const { clock, lead, reportedAt, state } = start()
    lead(true)
    await clock.advanceAtRest(1010)
    Object.assign(state, { upSince, lastActivity: clock.now() })
    await clock.advanceAtRest(5000)
    t.same(
      reportedAt.map((at) => Math.floor((at - 1010 - limitMs) / 100)),
      [0],
    )
  })
}

test("a new leader measures a peer's silence from its own election", async (t) => {
  const { clock, lead, reportedAt, state } = start()
  Object.assign(state, { upSince: undefined, lastActivity: 0 })
  await clock.advanceAtRest(5000)
  lead(true)
  await clock.advanceAtRest(1000)
  t.same(reportedAt, [5300])
})

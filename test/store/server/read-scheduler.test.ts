import { test } from 'tap'
import { Later } from '../../../src/base/index.ts'
import { ReadScheduler } from '../../../src/store/server/services/read-scheduler.ts'
import { newLedger } from './ledger-fixture.ts'

function fixture() {
  let now = 0
  const load = newLedger()
  const linearizable = () => {
    const reached = new Later<void>()
    reached.settle()
    return reached
  }
  const clock = { now: () => now, defer: (fire: () => void) => void setImmediate(fire) }
  const reads = new ReadScheduler({ load, linearizable }, clock)
  const done: string[] = []
  /** A read that takes `ms`. Resolves with the time at which it ended. */
  const read = async (
    call: { peer: string; aborted: boolean },
    ms: number,
    serializable = true,
  ) => {
    const work = () => {
      done.push(call.peer)
      return (now += ms)
    }
    return reads.run(serializable, work, undefined, call, load.connectionOf(call))
  }
  return { done, read }
}

for (const serializable of [true, false]) {
  const kind = serializable ? 'serializable' : 'linearizable'
  test(`a quiet client's ${kind} read does not wait behind a flood of reads`, async (t) => {
    const { done, read } = fixture()
    const flooder = { peer: 'a:1', aborted: false }
    const flood = Array.from({ length: 500 }, () => read(flooder, 2, serializable))
    const endedAt = await read({ peer: 'a:2', aborted: false }, 0.01, serializable)
    t.ok(endedAt < 5, `after ${endedAt} ms of 1000`)
    await Promise.all(flood)
    t.equal(done.length, 501)
  })
}

test('a waiting read whose caller has left is not run', async (t) => {
  const { done, read } = fixture()
  const caller = { peer: 'a:1', aborted: false }
  const reads = Promise.allSettled([read(caller, 10), read(caller, 10)])
  caller.aborted = true
  t.match(await reads, [{ status: 'fulfilled' }, { reason: { code: 'cancelled' } }])
  t.equal(done.length, 1)
})

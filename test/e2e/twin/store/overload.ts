import { setTimeout as wait } from 'node:timers/promises'
import { FLOOD_QUOTA, QUIET_CLIENT, startLoad } from '../load.ts'
import { endpointsOf, startMembers } from '../members.ts'
import type { Outcome } from '../outcome.ts'
import type { Run, Scenario } from '../scenario.ts'

const FLOOD_MS = 60_000
const OVERLOAD_ERROR = /too many requests|request timed out|deadline exceeded/i
/** With fewer refusals, a store may only have stalled for a moment. */
const REFUSED_SHARE_MIN = 0.2

/** The outcome is that of the quiet client, so every other refusal has gone to the flood. */
export const OVERLOAD: Scenario = {
  title: 'a quiet client beside a flood of writes that exceeds the store for a minute',
  isFullOnly: true,
  tolerance: { leasesLost: 0, refusedMax: 0 },
  async play(run) {
    const endpoints = endpointsOf((await startMembers(run, { flags: [FLOOD_QUOTA] })).members)
    const quiet = await startLoad(run, { ...QUIET_CLIENT, endpoints })
    // At first 2,000 transactions a second. The deadline outlasts the store's own timeout of 7 s.
    const flood = await startLoad(run, {
      workload: 'overload',
      endpoints,
      count: 40,
      pauseMs: 20,
      timeoutMs: 8000,
    })
    await wait(FLOOD_MS)
    // The quiet client stays until the store has worked off its queues.
    checkExceeded(run, await flood.finish())
    return quiet.finish()
  },
}

function checkExceeded({ contender }: Run, flood: Outcome): void {
  const overloaded = Object.entries(flood.errors)
    .filter(([text]) => OVERLOAD_ERROR.test(text))
    .reduce((sum, [, count]) => sum + count, 0)
  if (flood.served > 0 && overloaded >= REFUSED_SHARE_MIN * (flood.served + flood.refused)) return
  const problem = flood.served > 0 ? 'did not exceed' : 'got no answer from'
  throw new Error(`the flood ${problem} ${contender.name}: ${JSON.stringify(flood)}`)
}

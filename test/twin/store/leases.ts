import { setTimeout as wait } from 'node:timers/promises'
import { startLoad } from '../load.ts'
import { startMembers } from '../members.ts'
import type { Scenario } from '../scenario.ts'

export const LEASES: readonly Scenario[] = [
  {
    title: 'a client with 5,000 leases of 10 s stalls for 4.5 s',
    async play(run) {
      const { endpoint } = await (await startMembers(run)).leader()
      const leases = await startLoad(run, {
        workload: 'leases',
        endpoints: [endpoint],
        count: 5000,
      })
      await wait(2000)
      await leases.stall(4500)
      await wait(run.isFull ? 15_000 : 6000)
      return leases.finish()
    },
  },
]

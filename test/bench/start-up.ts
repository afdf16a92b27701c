import { setTimeout as wait } from 'node:timers/promises'
import type { Case } from './case.ts'
import { untilServes } from '../harness/store/running-cluster.ts'
import { diskMb, residentMb } from '../harness/usage.ts'

/** A pause before measuring memory, so that start-up garbage is released. */
const REST_MS = 5000

/** Restarts a member gracefully, and measures the time to serving, memory and disk use. */
export function startUp(): Case['prepare'] {
  return async () =>
    async ({ cluster }) => {
      const [member] = cluster.members
      if (member === undefined) throw new Error('a cluster has members')
      await member.end('SIGTERM')
      const begin = performance.now()
      member.launch()
      await untilServes(member)
      const serving = performance.now() - begin
      await wait(REST_MS)
      return { serving, rss: residentMb(cluster.pids), disk: diskMb(cluster.dataDirs) }
    }
}

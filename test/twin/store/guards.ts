import { setTimeout as wait } from 'node:timers/promises'
import { RunningCluster } from '../../harness/store/running-cluster.ts'
import { startLoad } from '../load.ts'
import type { Scenario } from '../scenario.ts'
import { relaunch } from './traffic.ts'

/** Where Keelson waits because acknowledged writes may be at stake, and etcd serves. */
export const GUARDS: readonly Scenario[] = [
  {
    title: 'one of two started members is down for 10 s, as the third starts for the first time',
    knownFault: 'the third cannot be told from a member that has lost its disk',
    async play(run) {
      const cluster = await RunningCluster.place(run.contender, 3)
      run.defer(() => cluster.stop())
      const [first, second, third] = cluster.members
      if (!first || !second || !third) throw new Error('expected three members')
      await relaunch(first, second)
      const gets = await startLoad(run, { workload: 'gets', endpoints: [first.endpoint] })
      await second.end('SIGKILL')
      third.launch()
      await wait(10_000)
      await relaunch(second)
      return gets.finish()
    },
  },
]

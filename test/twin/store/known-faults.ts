import { setTimeout as wait } from 'node:timers/promises'
import { startLoad } from '../load.ts'
import { rolesOf, startMembers } from '../members.ts'
import type { Scenario } from '../scenario.ts'
import { ownDisk } from './own-disk.ts'
import { PUTS_IN_FLIGHT, relaunch, underTraffic } from './traffic.ts'

/** The scenarios in which Keelson is still worse than etcd. */
export const KNOWN_FAULTS: readonly Scenario[] = [
  {
    title: "a follower's disk has 40 MB left, and the other follower is down",
    knownFault: 'NOSPACE stops puts while deletes and compactions still fit',
    needsRoot: true,
    async play(run) {
      const disk = await ownDisk(run)
      const cluster = await startMembers(run, { adapt: (command) => disk.mount(command) })
      const { leader, follower, other } = await rolesOf(cluster)
      await other.end('SIGKILL')
      return underTraffic(run, [leader, follower], async () => {
        await disk.fill(follower.pid, 40e6)
        await wait(2000)
      })
    },
  },
  {
    title: 'the quorum needs a follower that has missed 150 MB',
    knownFault: 'the follower gets a snapshot, because the log keeps only 64 MiB',
    tolerance: PUTS_IN_FLIGHT,
    async play(run) {
      const { leader, follower, other } = await rolesOf(await startMembers(run))
      await follower.end('SIGKILL')
      const endpoints = [leader.endpoint]
      const count = run.isFull ? 150 : 10
      await (
        await startLoad(run, { workload: 'burst', endpoints, count, valueBytes: 1e6 })
      ).finish()
      return underTraffic(run, [leader], async () => {
        await other.end('SIGKILL')
        await relaunch(follower)
      })
    },
  },
]

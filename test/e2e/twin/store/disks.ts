import { setTimeout as wait } from 'node:timers/promises'
import { startLoad } from '../load.ts'
import { endpointsOf, makeLeader, rolesOf, startMembers } from '../members.ts'
import { combine, type Outcome } from '../outcome.ts'
import type { Run, Scenario } from '../scenario.ts'
import { ownDisk, withSlowSyncs } from './own-disk.ts'
import { PUTS_IN_FLIGHT, underTraffic, WRITERS } from './traffic.ts'

type Role = 'leader' | 'follower' | 'other'

async function fillDisk(run: Run, role: Role, leftBytes: number, down?: Role): Promise<Outcome> {
  const disk = await ownDisk(run)
  const cluster = await startMembers(run, { adapt: (command) => disk.mount(command) })
  const roles = await rolesOf(cluster)
  if (down !== undefined) await roles[down].end('SIGKILL')
  await disk.untilAllocated(roles[role].pid)
  const fault = async (): Promise<void> => {
    await disk.fill(roles[role].pid, leftBytes)
    await wait(2000)
  }
  const members = cluster.members.filter(({ running }) => running)
  // A smaller value where the disk must last, so that the puts of the full form fit into it.
  return underTraffic(run, members, fault, down === undefined ? 40_000 : 4000)
}

export const FULL_DISKS: readonly Scenario[] = [
  {
    title: "a follower's disk has 40 MB left",
    needsRoot: true,
    play: (run) => fillDisk(run, 'follower', 40e6),
  },
  {
    title: "a follower's disk has 40 MB left, and the other follower is down",
    needsRoot: true,
    play: (run) => fillDisk(run, 'follower', 40e6, 'other'),
  },
  {
    title: "a follower's disk is full",
    needsRoot: true,
    tolerance: PUTS_IN_FLIGHT,
    play: (run) => fillDisk(run, 'follower', 0),
  },
  {
    title: "the leader's disk is full",
    needsRoot: true,
    // A writer can fail at the stopping leader, and again at a follower that forwards to it.
    tolerance: { refused: 2 * WRITERS },
    play: (run) => fillDisk(run, 'leader', 0),
  },
]

export const BUSY_DISKS: readonly Scenario[] = [
  {
    title: "the leader's disk takes 400 ms for a sync",
    needsRoot: true,
    async play(run) {
      const disk = await ownDisk(run)
      const syncMs = run.isFull ? 400 : 100
      const cluster = await startMembers(run, {
        adapt: (command, at) => (at === 0 ? disk.mount(withSlowSyncs(command, syncMs)) : command),
      })
      await makeLeader(run, cluster, 0)
      return underTraffic(run, cluster.members, () => wait(1000))
    },
  },
  {
    title: 'the leader is killed, and all disks take 200 ms for a sync',
    needsRoot: true,
    tolerance: PUTS_IN_FLIGHT,
    async play(run) {
      const disk = await ownDisk(run)
      const syncMs = run.isFull ? 200 : 50
      const cluster = await startMembers(run, {
        adapt: (command) => disk.mount(withSlowSyncs(command, syncMs)),
      })
      return underTraffic(run, cluster.members, async () => (await cluster.leader()).end('SIGKILL'))
    },
  },
  {
    title: "a month's 8,640 compactions in a row, within a quota of 32 MB",
    async play(run) {
      const { members } = await startMembers(run, { flags: ['--quota-backend-bytes=32000000'] })
      const endpoints = endpointsOf(members)
      const count = run.isFull ? 8640 : 100
      let compacted = combine()
      const traffic = await underTraffic(run, members, async () => {
        const load = await startLoad(run, {
          workload: 'compactions',
          endpoints,
          count,
          valueBytes: 20_000,
        })
        compacted = await load.finish()
      })
      return combine(traffic, compacted)
    },
  },
]

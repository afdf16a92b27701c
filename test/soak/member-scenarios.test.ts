import { test } from 'tap'
import { runMemberSeeds } from '../../src/verify/sim/members/runs.ts'
import type { MemberSimFaultKind, SimSeedReport } from '../../src/verify/sim/index.ts'
import type { MemberSimRunOptions } from '../../src/verify/sim/members/run.ts'

// Scenarios that are a kind of fault: members, clients and watches live with nothing but that for a
// while, and all judges look at what came of it.

/** Where a life was spared one of its kinds of fault, the next seed has a turn. */
const LIVES_MAX = 5

interface Life {
  readonly title: string
  readonly kinds: readonly MemberSimFaultKind[]
  readonly options?: Partial<MemberSimRunOptions>
  readonly workloads?: MemberSimRunOptions['load']['workloads']
}

const LIVES: readonly Life[] = [
  {
    title: 'S15: a paused leader serves no stale read',
    kinds: ['pause'],
  },
  {
    title: 'S15: a paused leader serves no stale read with lease-based reads',
    kinds: ['pause'],
    options: { readMode: 'lease' },
  },
  {
    title: 'S25: a lock holder that is cut off for longer than its lease cannot write afterwards',
    kinds: ['pause', 'isolate'],
    workloads: ['locks'],
  },
  {
    title: 'S28: the cluster survives power cuts that leave zeros at the end of any number of logs',
    kinds: ['powerCut'],
  },
  {
    title: 'S28: the cluster survives a crash of all members in which one log loses synced entries',
    kinds: ['lostEnd'],
    options: { settings: { mendsDisk: true } },
  },
  {
    title:
      'S29: corrupt or missing records on a minority of members are repaired from the majority',
    kinds: ['damage', 'crash'],
    options: { settings: { mendsDisk: true } },
  },
  {
    title: 'S29: members, also added ones, recover from losing their state and their log tail',
    kinds: ['amnesia', 'crash', 'pause'],
    options: { added: 2, settings: { mendsDisk: true, strictReconfigCheck: false } },
  },
  {
    title: "S30: a failed disk sync or read stops the member's process, and loses no data",
    kinds: ['failedSync', 'failedRead'],
  },
  {
    title: 'S31: the cluster recovers once its full disks have space again',
    kinds: ['fullDisk'],
    workloads: ['compactions'],
  },
  {
    title: 'S33: the cluster survives a crash of all members that drops their unsynced writes',
    kinds: ['crashAll'],
    workloads: ['leases', 'compactions'],
  },
  {
    title: 'S34: leases and locks stay correct when clocks jump by an hour, drift or stop',
    kinds: ['wallJump', 'wallStands', 'strongDrift', 'suspend'],
    workloads: ['leases', 'locks'],
  },
  {
    title:
      'S35: the cluster stays consistent under one-way and partial partitions and flapping links',
    kinds: ['mute', 'deafen', 'splitPair', 'flap'],
    workloads: ['leases'],
  },
  {
    title: 'S17, S36: the cluster stays consistent when disks are 10 to 500 times slower, or hang',
    kinds: ['slowDisk', 'hungDisk'],
    workloads: ['leases'],
  },
  {
    title: 'S40: no put is applied twice when responses are lost',
    kinds: ['isolate', 'lossyNetwork', 'crash'],
  },
  {
    title: "S40: a firewalled member forwards puts that time out, and etcd's client repeats none",
    kinds: ['firewall'],
    workloads: ['deadlines'],
  },
]

for (const { title, kinds, options, workloads = [] } of LIVES) {
  test(title, async (t) => {
    const life: MemberSimRunOptions = {
      lifeMs: 15_000,
      snapshotCount: 50,
      snapshotCatchupEntries: 10,
      load: { clients: 3, thinkMs: 100, workloads, compactEveryMs: 2_000, replaceEveryMs: 0 },
      faults: { kinds, everyMs: 1_500, lastsMs: 4_000 },
      ...options,
    }
    const spared = new Set<string>(kinds)
    // In threads of their own, since tap traces every promise of its thread.
    const report = ({ faults, operations, problem, seed }: SimSeedReport): void => {
      t.equal(
        problem,
        undefined,
        `seed ${seed}: ${operations} operations (SEED=${seed} repeats it)`,
      )
      t.comment(JSON.stringify([...faults]))
      for (const kind of faults.keys()) spared.delete(kind)
    }
    const first = Number(process.env['SEED'] ?? 1)
    for (let seed = first; spared.size > 0 && seed < first + LIVES_MAX; seed++) {
      await runMemberSeeds(seed, 1, 1, report, life)
    }
    t.strictSame([...spared], [], 'every kind of fault has struck')
  })
}

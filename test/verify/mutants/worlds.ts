import type { KubeSimRunOptions } from '../../../src/verify/sim/cluster/index.ts'
import type { MemberSimRunOptions } from '../../../src/verify/sim/members/run.ts'
import type { RaftSimProfile } from '../../../src/verify/sim/index.ts'

/** Where a mutant is looked for: raft cores, whole members, a LAN, a volume, or a cluster. */
export type MutantWorld =
  | { readonly type: 'cores'; readonly profile?: Partial<RaftSimProfile> }
  | { readonly type: 'members'; readonly options: MemberSimRunOptions }
  | { readonly type: 'failover' }
  | { readonly type: 'volumes' }
  | { readonly type: 'unattended' }
  | { readonly type: 'cluster'; readonly options: KubeSimRunOptions }

export const CORES = { type: 'cores' } as const

/** Elections with nothing else going on: where a lost vote shows soonest. */
export function contests(members: number, diskDelayMax: number): MutantWorld {
  const profile = { members, faults: ['contest'], faultGap: 150, confGap: 0, diskDelayMax } as const
  return { type: 'cores', profile }
}

/** Logs that lose what only one other has. */
export const LOST_ENDS: MutantWorld = {
  type: 'cores',
  profile: { members: 3, faults: ['lostEnd', 'isolate'], faultGap: 150, confGap: 0 },
}

const STORM = {
  lifeMs: 12_000,
  snapshotCount: 100,
  snapshotCatchupEntries: 20,
  load: { clients: 3, thinkMs: 60, workloads: [], compactEveryMs: 700, replaceEveryMs: 0 },
  faults: { kinds: ['crash', 'crashAll', 'pause', 'isolate'], everyMs: 1_200, lastsMs: 3_000 },
} as const satisfies MemberSimRunOptions

export const MEMBERS: MutantWorld = { type: 'members', options: STORM }

/** Many requests on their way to leaders that die. */
export const RUSH: MutantWorld = {
  type: 'members',
  options: {
    ...STORM,
    load: { ...STORM.load, clients: 10, thinkMs: 5 },
    faults: { kinds: ['crash'], everyMs: 500, lastsMs: 1_000 },
  },
}

/** Writers of objects whose answers are long on their way, and often lost. */
export const UNANSWERED: MutantWorld = {
  type: 'members',
  options: {
    ...STORM,
    lifeMs: 20_000,
    load: { ...STORM.load, clients: 0, thinkMs: 100, workloads: ['objects'] },
    faults: { kinds: ['slowNetwork', 'slowDisk', 'crash', 'pause'], everyMs: 700, lastsMs: 4_000 },
  },
}

/** Members that need a state again and again, from leaders that change, over slow ways. */
export const HASTE = {
  ...STORM,
  snapshotCount: 20,
  snapshotCatchupEntries: 1,
  faults: { kinds: ['isolate', 'crash', 'slowNetwork', 'slowDisk'], everyMs: 400, lastsMs: 1_500 },
} as const satisfies MemberSimRunOptions

/** Members that follow after a while, by the log, and clients whose member has died meanwhile. */
export const BEHIND: MutantWorld = {
  type: 'members',
  options: {
    ...STORM,
    snapshotCount: 10_000,
    faults: { kinds: ['isolate', 'crash'], everyMs: 400, lastsMs: 1_500 },
  },
}

/** History that is compacted as soon as it is written, by members that often read it anew. */
export const SCANT: MutantWorld = {
  type: 'members',
  options: {
    ...STORM,
    load: { ...STORM.load, clients: 2, workloads: ['compactions'], compactEveryMs: 50 },
    faults: { kinds: ['crash'], everyMs: 400, lastsMs: 1_500 },
  },
}

/** Many leases, and leaders that have renewed them for a while before they die. */
export const HEIRS: MutantWorld = {
  type: 'members',
  options: {
    ...STORM,
    load: { ...STORM.load, clients: 8, workloads: ['leases'] },
    faults: { kinds: ['crash'], everyMs: 2_400, lastsMs: 1_000 },
  },
}

/** Leaders that stand still for longer than a lease lasts, and renewals that wait for them. */
export function sleepy(kinds: MemberSimRunOptions['faults']['kinds']): MutantWorld {
  const options: MemberSimRunOptions = {
    ...STORM,
    lifeMs: 30_000,
    load: { ...STORM.load, clients: 6, thinkMs: 500, workloads: ['leases'] },
    faults: { kinds, everyMs: 4_000, lastsMs: 8_000 },
    // A leader that has slept tells the others first what is left of leases, and so hears of them.
    settings: { leaseCheckpoint: false },
  }
  return { type: 'members', options }
}

/** Followers that forward puts and never learn the result, so that the puts' deadlines expire. */
export const FIREWALLED: MutantWorld = members(['deadlines'], ['firewall'])

export function members(
  workloads: MemberSimRunOptions['load']['workloads'],
  kinds: MemberSimRunOptions['faults']['kinds'] = STORM.faults.kinds,
): Extract<MutantWorld, { type: 'members' }> {
  const load = { ...STORM.load, workloads }
  return { type: 'members', options: { ...STORM, load, faults: { ...STORM.faults, kinds } } }
}

/** A small Kubernetes cluster with busy users and frequent faults. */
export function cluster(
  activities: KubeSimRunOptions['users']['activities'],
  faults: KubeSimRunOptions['faults'] = [],
  { losesNode = false, thinkMs = 3000 } = {},
): MutantWorld {
  const shape = { members: 1, controlPlanes: 2, nodes: 3, storesEvents: false, isFenced: true }
  const times = { lifeMs: 60_000, quietMs: 5000, faultEveryMs: 2000 }
  const users = { activities, thinkMs }
  return { type: 'cluster', options: { ...shape, ...times, users, faults, losesNode } }
}

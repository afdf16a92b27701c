import { NOBODY } from '../../../store/raft/core/index.ts'
import { DAMAGES } from '../../../store/member/disk/memory/index.ts'
import { between, chance, pick, shuffled } from '../draw.ts'
import type { SimMemberCluster } from './sim-member-cluster.ts'
import type { SimWorld } from '../sim-world.ts'

/** The machine on which all clients run. */
export const CLIENTS = 'clients'

/** How much longer than clients the peers take to reach a migrated member. */
const MOVED_MS = 600

/** Ends a fault. */
export type UndoFault = () => void

/** The context in which a fault is injected. */
export interface MemberFaultContext {
  readonly world: SimWorld
  readonly cluster: SimMemberCluster
  /** The target member, which may be down. */
  readonly victim: string
  readonly others: readonly string[]
  /** How long the fault will last, virtual milliseconds. */
  readonly lastsMs: number
}

/** Injects a fault and returns its undo function, or undefined if it does not apply. */
type InjectMemberFault = (scene: MemberFaultContext) => UndoFault | undefined

const HOUR_MS = 3_600_000

/** Drift that a leader's lease allows for: one tick in ten between any two clocks. */
const SMALL_DRIFT = 0.04
const LARGE_DRIFT = 0.4

const PROCESS_FAULTS = {
  crash: ({ cluster, victim }) => crash(cluster, [victim]),
  crashAll: ({ cluster }) => crash(cluster, cluster.names),
  pause: ({ cluster, victim }) => pause(cluster, victim),
  moved: (scene) => move(scene),
} satisfies Readonly<Record<string, InjectMemberFault>>

const NETWORK_FAULTS = {
  isolate: ({ victim, others, world }) => cut(world, [...ways([victim], others, true)]),
  mute: ({ victim, others, world }) => cut(world, ways([victim], others)),
  deafen: ({ victim, others, world }) => cut(world, ways(others, [victim])),
  /** Cuts two members off from each other. Both still reach all others. */
  splitPair: ({ victim, others, world }) =>
    cut(world, ways([victim], others.length === 0 ? [] : [pick(world.random, others)], true)),
  /** Cuts the clients off from a healthy member. */
  strand: ({ victim, world }) => cut(world, ways([CLIENTS], [victim], true)),
  halves: ({ cluster, world }) => {
    const names = shuffled(world.random, cluster.names)
    const half = names.splice(0, names.length >> 1)
    return cut(world, ways(half, names, true))
  },
  flap: (scene) => flap(scene),
  slowNetwork: ({ world }) =>
    world.setWeather({ latencyMs: [5, between(world.random, 20, 300)], lateRate: 0.05 }),
  lossyNetwork: ({ world }) => world.setWeather({ lossRate: pick(world.random, [0.02, 0.1, 0.3]) }),
  strayFrames: ({ world }) =>
    world.setWeather({
      strayRate: pick(world.random, [0.02, 0.2]),
      lossRate: 0.02,
      lateRate: 0.05,
    }),
} satisfies Readonly<Record<string, InjectMemberFault>>

const DISK_FAULTS = {
  slowDisk: ({ cluster, victim, world }) =>
    cluster.process(victim).disk.slowDown(pick(world.random, [10, 100, 500])),
  hungDisk: ({ cluster, victim, lastsMs }) => {
    cluster.process(victim).disk.hang(lastsMs)
    return () => {}
  },
  failedSync: ({ cluster, victim }) => {
    cluster.process(victim).disk.failNextSync()
    return () => {}
  },
  failedRead: ({ cluster, victim }) => {
    cluster.process(victim).disk.failNextRead()
    return () => {}
  },
  fullDisk: ({ cluster, victim }) => cluster.process(victim).disk.fill(),
} satisfies Readonly<Record<string, InjectMemberFault>>

const CLOCK_FAULTS = {
  drift: (scene) => drift(scene, SMALL_DRIFT),
  wallJump: ({ cluster, victim, world }) => {
    const { time } = cluster.process(victim)
    const jump = chance(world.random, 0.5) ? HOUR_MS : -HOUR_MS
    time.jumpWall(jump)
    return () => time.jumpWall(-jump)
  },
  wallStands: ({ cluster, victim }) => cluster.process(victim).time.holdWall(),
} satisfies Readonly<Record<string, InjectMemberFault>>

/** Large differences in clock rate, which `--read-mode lease` assumes never occur. */
const UNSTEADY_CLOCKS = {
  strongDrift: (scene) => drift(scene, LARGE_DRIFT),
  /** Suspends a virtual machine: the process and its monotonic clock both stop. */
  suspend: (scene) => {
    const { time } = scene.cluster.process(scene.victim)
    const resume = move(scene)
    if (resume === undefined) return undefined
    const wake = time.setRate(0)
    return () => {
      wake()
      time.readBattery()
      resume()
    }
  },
} satisfies Readonly<Record<string, InjectMemberFault>>

/** Silent data loss and corruption. A majority is always left intact. */
const SILENT_FAULTS = {
  damage: ({ cluster, world }) => {
    const { expendable } = cluster
    if (expendable.length === 0) return undefined
    const victim = pick(world.random, expendable)
    const { disk } = cluster.process(victim)
    if (disk.stores.length === 0) return undefined
    const store = pick(world.random, disk.stores)
    const kind = pick(world.random, DAMAGES)
    const place = disk.damage(store, kind, world.random)
    if (place === undefined) return undefined
    cluster.damaged(victim)
    world.note(`${victim}: ${kind} in ${store}, ${place}`)
    return () => {}
  },
  amnesia: (scene) => forget(scene),
  lostEnd: (scene) => loseEnd(scene),
} satisfies Readonly<Record<string, InjectMemberFault>>

const FAULTS = {
  ...PROCESS_FAULTS,
  ...NETWORK_FAULTS,
  ...DISK_FAULTS,
  ...CLOCK_FAULTS,
  ...UNSTEADY_CLOCKS,
  ...SILENT_FAULTS,
  powerCut: (scene) => cutPower(scene),
  /** Peers cannot connect to a member, while the connections that it opens work. */
  firewall: ({ victim, others, world }) =>
    others.length === 0 ? undefined : world.firewall(others, victim),
} satisfies Readonly<Record<string, InjectMemberFault>>

/** Any fault of a cluster of whole members. */
export type MemberSimFaultKind = keyof typeof FAULTS

/** The faults that members tolerate in both read modes. */
export const STEADY_FAULTS = [
  ...Object.keys(PROCESS_FAULTS),
  ...Object.keys(NETWORK_FAULTS),
  ...Object.keys(DISK_FAULTS),
  ...Object.keys(CLOCK_FAULTS),
] as readonly MemberSimFaultKind[]

/** The faults that members tolerate with `--read-mode safe`. */
export const SAFE_MODE_FAULTS = [
  ...STEADY_FAULTS,
  ...Object.keys(UNSTEADY_CLOCKS),
] as readonly MemberSimFaultKind[]

/**
 * The faults for runs that damage disks. Other disk faults are excluded: a member treats a failed
 * sync like damage, which must not affect a majority.
 */
export const DAMAGING_FAULTS = [
  ...Object.keys(PROCESS_FAULTS),
  ...Object.keys(NETWORK_FAULTS),
  ...Object.keys(CLOCK_FAULTS),
  ...Object.keys(SILENT_FAULTS),
] as readonly MemberSimFaultKind[]

/** The largest clock drift that these faults can cause: 0.1 is 10 %. */
export function driftOf(kinds: readonly MemberSimFaultKind[]): number {
  if (kinds.includes('strongDrift')) return LARGE_DRIFT
  return kinds.includes('drift') ? SMALL_DRIFT : 0
}

/** Injects a fault and returns its undo function, or undefined if it does not apply. */
export function strike(kind: MemberSimFaultKind, scene: MemberFaultContext): UndoFault | undefined {
  return FAULTS[kind](scene)
}

function crash(cluster: SimMemberCluster, names: readonly string[]): UndoFault | undefined {
  const down = names.filter((name) => cluster.process(name).running)
  if (down.length === 0) return undefined
  for (const name of down) cluster.crash(name)
  return () => {
    for (const name of down) if (!cluster.process(name).running) cluster.process(name).restart()
  }
}

/** Crashes a member and destroys or corrupts its state. Usually also tears its log's tail. */
function forget({ cluster, world }: MemberFaultContext): UndoFault | undefined {
  const { random } = world
  const victims = cluster.expendable.filter((name) => cluster.process(name).running)
  if (victims.length === 0) return undefined
  const victim = pick(random, victims)
  const undo = crash(cluster, [victim])
  const { disk } = cluster.process(victim)
  for (const path of disk.stores.filter((name) => name.startsWith('state-'))) {
    const isThere = chance(random, 0.5) && disk.damage(path, 'flippedBit', random) !== undefined
    if (!isThere) disk.lose(path)
  }
  const torn = chance(random, 0.7) ? 1 + random.below(10) : 0
  if (torn > 0) disk.tearLog(torn)
  cluster.damaged(victim)
  world.note(`${victim} has lost its state, and ${torn} batches of its log`)
  return undo
}

/** Crashes all members and drops the tail of one log. Its state may or may not reveal that. */
function loseEnd({ cluster, world }: MemberFaultContext): UndoFault | undefined {
  const victims = cluster.expendable.filter((name) => hasLeader(cluster, name))
  if (victims.length === 0) return undefined
  const victim = pick(world.random, victims)
  const undo = crash(cluster, cluster.names)
  cluster.process(victim).disk.tearLog(between(world.random, 1, 3))
  cluster.damaged(victim)
  return undo
}

/**
 * Crashes all members, leaving unwritten zeros at the end of any number of logs. The next election
 * may need every member, so this is not combined with damage or member replacement.
 */
function cutPower({ cluster, world }: MemberFaultContext): UndoFault | undefined {
  const torn = cluster.names.filter((name) => hasLeader(cluster, name) && chance(world.random, 0.6))
  const undo = crash(cluster, cluster.names)
  for (const name of torn) cluster.process(name).disk.tearLog(0)
  return undo
}

function hasLeader(cluster: SimMemberCluster, name: string): boolean {
  return (cluster.member(name)?.leader() ?? NOBODY) !== NOBODY
}

function pause(cluster: SimMemberCluster, name: string): UndoFault | undefined {
  const process = cluster.process(name)
  if (!process.running || process.paused) return undefined
  process.pause()
  const { host } = process
  // Another fault may have restarted and paused the member since.
  return () => {
    if (process.running && process.host === host) process.resume()
  }
}

/** Pauses a member as a live migration does. Clients reach it again before its peers do. */
function move({ cluster, others, victim, world }: MemberFaultContext): UndoFault | undefined {
  const resume = pause(cluster, victim)
  if (resume === undefined) return undefined
  const mend = cut(world, ways([victim], others, true))
  return () => {
    resume()
    world.clock.after(MOVED_MS, () => mend?.())
  }
}

type DirectedMemberLinks = readonly (readonly [from: string, to: string])[]

function ways(from: readonly string[], to: readonly string[], back = false): DirectedMemberLinks {
  const there = from.flatMap((one) => to.map((other) => [one, other] as const))
  return back ? [...there, ...ways(to, from)] : there
}

function cut(world: SimWorld, cuts: DirectedMemberLinks): UndoFault | undefined {
  if (cuts.length === 0) return undefined
  for (const [from, to] of cuts) world.cut(from, to)
  return () => {
    for (const [from, to] of cuts) world.mend(from, to)
  }
}

/** Cuts and restores one link at short random intervals. */
function flap({ others, victim, world }: MemberFaultContext): UndoFault | undefined {
  if (others.length === 0) return undefined
  const link = ways([victim], [pick(world.random, others)], true)
  let mend: UndoFault | undefined
  let timer = world.clock.after(0, turn)
  function turn(): void {
    if (mend === undefined) mend = cut(world, link)
    else {
      mend()
      mend = undefined
    }
    timer = world.clock.after(between(world.random, 20, 500), turn)
  }
  return () => {
    timer.cancel()
    mend?.()
  }
}

function drift({ cluster, victim, world }: MemberFaultContext, most: number): UndoFault {
  return cluster.process(victim).time.setRate(1 + (2 * world.random.next() - 1) * most)
}

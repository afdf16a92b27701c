import { seededRandom, type Random } from '../../../base/index.ts'

/**
 * Faults of processes, each undone by starting or resuming what it stopped.
 * - `kill`: SIGKILL. - `restart`: SIGTERM. - `pause`: SIGSTOP.
 * - `rollingRestart`: SIGTERM to one after another, as an upgrade does it.
 */
export const PROCESS_FAULTS = [
  'killLeader',
  'killFollower',
  'killAll',
  'restartLeader',
  'restartFollower',
  'rollingRestart',
  'pauseLeader',
  'pauseFollower',
] as const

/**
 * Faults of the network between members, each undone by healing all of it.
 * - `isolate`: one member and the others hear nothing of each other.
 * - `mute`: the others hear nothing of one member. - `deafen`: it hears nothing of them.
 * - `firewall`: connections to one member carry nothing, while its own connections work.
 * - `split`: two members hear nothing of each other, though all others hear both.
 * - `slow`: everything is late. - `drop`: connections end, and may be made again at once.
 */
export const NETWORK_FAULTS = [
  'isolateLeader',
  'isolateFollower',
  'muteLeader',
  'muteFollower',
  'deafenLeader',
  'deafenFollower',
  'firewallLeader',
  'firewallFollower',
  'splitPair',
  'slowNetwork',
  'dropConnections',
] as const

/**
 * Faults of what a member stands on, each undone by mending it, and starting who ended by it.
 * - `slowDisk`: each write to the log is late. - `hangDisk`: one of them takes all the time.
 * - `failDisk`: the log cannot be written. - `crash`: the process dies at one of its crash points.
 * - `shiftClock`: the time of day is wrong by up to an hour, either way.
 * - `rollingUpgrade`: all are replaced by the other release, one after another.
 */
export const MACHINE_FAULTS = [
  'slowDisk',
  'hangDiskLeader',
  'hangDiskFollower',
  'failDiskLeader',
  'failDiskFollower',
  'crashLeader',
  'crashFollower',
  'shiftClock',
  'rollingUpgrade',
] as const

/** What makes another release of this build, where there is no other: ways that few go. */
export const OTHER_FLAGS = ['--rpc-engine=grpc-js', '--read-mode=lease'] as const

const LANES = [PROCESS_FAULTS, NETWORK_FAULTS, MACHINE_FAULTS] as const

/** Any fault of a schedule. */
export type FaultKind = (typeof LANES)[number][number]

/** All kinds. */
export const FAULT_KINDS: readonly FaultKind[] = LANES.flat()

/** One fault. */
export interface FaultStep {
  readonly kind: FaultKind
  /** How long the fault before it in its lane has been undone, wholly, when this one begins. */
  readonly calmMs: number
  readonly lastsMs: number
  /** In [0, 1): which one, where several members would do. Who leads is known only then. */
  readonly pick: number
}

const CALM_MS = { shortest: 600, longest: 3500 }
const FAULT_MS = { shortest: 300, longest: 4000 }

/** Faults that follow one another. */
export type Lane = readonly FaultStep[]

/**
 * The faults of one run, in lanes that run side by side: processes, the network, and what members
 * stand on. The same arguments give the same schedule.
 */
export function makeSchedule(
  seed: number,
  seconds: number,
  kinds: readonly FaultKind[],
): readonly Lane[] {
  return LANES.map((all: readonly FaultKind[], number) => {
    const wanted = all.filter((kind) => kinds.includes(kind))
    return makeLane(seededRandom(seed * LANES.length + number), seconds * 1000, wanted)
  })
}

/** As many as fit when undoing takes no time. */
function makeLane(random: Random, endMs: number, kinds: readonly FaultKind[]): FaultStep[] {
  const steps: FaultStep[] = []
  // Each kind comes once before one comes again.
  let deck: FaultKind[] = []
  let timeMs = 0
  while (kinds.length > 0) {
    const calmMs = between(random, CALM_MS)
    const lastsMs = between(random, FAULT_MS)
    timeMs += calmMs + lastsMs
    if (timeMs > endMs) break
    if (deck.length === 0) deck = [...kinds]
    const [kind] = deck.splice(random.below(deck.length), 1)
    if (kind === undefined) break
    steps.push({ kind, calmMs, lastsMs, pick: random.next() })
  }
  return steps
}

function between(random: Random, range: { shortest: number; longest: number }): number {
  return range.shortest + random.below(range.longest - range.shortest)
}

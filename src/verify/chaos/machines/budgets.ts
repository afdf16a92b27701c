// For how long each fault may fail requests. Pure.
import type { InjectedMachineFault } from './faults.ts'
import type { TimedViolation } from './judges.ts'
import type { MachineFault } from './schedule.ts'
import { CALL_MS } from './http-get.ts'

/** The ways into a cluster, with their names in a report. */
export const ENTRANCES = {
  service: 'Service',
  balancer: 'load balancer',
  ingress: 'Ingress',
  dns: 'DNS',
  api: 'API',
} as const

export type AvailabilityProbeRoute = keyof typeof ENTRANCES

/** One request on a new connection, or one lookup. */
export interface AvailabilityProbe {
  readonly entrance: AvailabilityProbeRoute
  /** The machine that was asked, unless the address is one that moves. */
  readonly via?: string | undefined
  /** When it began. */
  readonly atMs: number
  /** Undefined if it was answered. */
  readonly failure: string | undefined
}

/** Calls may fail for some seconds after a fault's start or end, or from its start until then. */
interface OutageAllowance {
  readonly entrances: readonly AvailabilityProbeRoute[]
  readonly after: 'start' | 'end' | 'all'
  readonly seconds: number
  /** Whether it covers only the calls to the machines that the fault hits. */
  readonly isOwn?: boolean
}

const TRAFFIC = ['service', 'balancer', 'ingress'] as const
const ALL = [...TRAFFIC, 'dns', 'api'] as const
/** Twice the target for the median. */
const FAILOVER: OutageAllowance = { entrances: TRAFFIC, after: 'start', seconds: 6 }
const ELECTION: OutageAllowance = { entrances: ['api'], after: 'start', seconds: 10 }
/** The API's address stays with the leader of the store, whatever its control plane does. */
const NO_API: OutageAllowance = { ...ELECTION, after: 'all' }
const NO_AGENT: OutageAllowance = { entrances: ['dns'], after: 'all', seconds: 10, isOwn: true }
/** Clients reach both sides, and lose their connections to the side that gives an address up. */
const PARTITION = [FAILOVER, ELECTION].flatMap((one) => [one, { ...one, after: 'end' } as const])

const BUDGETS: Readonly<Record<MachineFault, readonly OutageAllowance[]>> = {
  killService: [ELECTION],
  killControlPlane: [NO_API],
  killAgent: [NO_AGENT],
  killContainerd: [],
  pauseService: [ELECTION, { ...ELECTION, after: 'end' }],
  pauseControlPlane: [NO_API],
  pauseAgent: [NO_AGENT],
  pauseContainerd: [],
  isolate: PARTITION,
  mute: PARTITION,
  deafen: PARTITION,
  splitPair: PARTITION,
  flushFirewall: [{ entrances: ALL, after: 'all', seconds: 2 }],
  shiftClock: [],
  cutPower: [FAILOVER, ELECTION, { entrances: ALL, after: 'all', seconds: 20, isOwn: true }],
  cutAllPower: [{ entrances: ALL, after: 'all', seconds: 45 }],
  // A node under pressure kills its pods without a grace period.
  fillDisk: [{ entrances: ALL, after: 'all', seconds: 20 }],
  upgrade: [NO_API],
}

/** No call fails outside the budget of a fault. The faults must not overlap. */
export function judgeAvailability(
  calls: readonly AvailabilityProbe[],
  hits: readonly InjectedMachineFault[],
): readonly TimedViolation[] {
  const failed = calls
    .filter((call) => call.failure !== undefined && !hits.some((hit) => isExcused(call, hit)))
    .toSorted((a, b) => a.atMs - b.atMs)
  const hitOf = ({ atMs }: AvailabilityProbe) =>
    hits.findLast(({ fromMs }) => fromMs - CALL_MS <= atMs)
  return [...Map.groupBy(failed, hitOf)].flatMap(([hit, some]) =>
    [...Map.groupBy(some, ({ entrance }) => entrance)].map(([entrance, all]) => {
      const since = (ms = 0): string => ((ms - (hit?.fromMs ?? 0)) / 1000).toFixed(1)
      const cause = hit ? `"${hit.text}", which took ${since(hit.toMs)} s` : 'the start'
      const when = `from ${since(all[0]?.atMs)} to ${since(all.at(-1)?.atMs)} s after ${cause}`
      const what = `${all.length} calls of the ${ENTRANCES[entrance]} failed`
      return { atMs: all[0]?.atMs ?? 0, text: `availability: ${what} ${when}: ${all[0]?.failure}` }
    }),
  )
}

function isExcused(
  { entrance, via = '', atMs }: AvailabilityProbe,
  hit: InjectedMachineFault,
): boolean {
  return BUDGETS[hit.kind].some(({ entrances, after, seconds, isOwn }) => {
    if (!entrances.includes(entrance) || (isOwn && !hit.machines.includes(via))) return false
    const fromMs = (after === 'end' ? hit.toMs : hit.fromMs) - CALL_MS
    return fromMs <= atMs && atMs <= (after === 'start' ? hit.fromMs : hit.toMs) + seconds * 1000
  })
}

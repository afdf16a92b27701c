// The judges of what happened on the machines themselves. Pure. `judge/cluster` has those of the
// objects.
import type { InjectedMachineFault } from './faults.ts'
import type { AcknowledgedVolumeRecord } from './node-port-traffic.ts'

/** A request that passed just before the repair is noted a little later. */
const NOTE_DELAY_MS = 1000
const SHOWN_MAX = 8

/** A violation, and when it happened. */
export interface TimedViolation {
  readonly atMs: number
  readonly text: string
}

/** What a pod wrote into the journal. */
export interface ChaosPodLifecycleEvent {
  readonly atMs: number
  /** `start` or `twin` for a StatefulSet's container, `allowed` or `denied` for a policy probe. */
  readonly event: string
  readonly pod: string
  readonly node: string
}

/** Parses the journal. `beganMs` is the host's uptime at the start of the run. */
export function parseJournal(text: string, beganMs: number): readonly ChaosPodLifecycleEvent[] {
  return Array.from(text.matchAll(/^([\d.]+) (\w+) (\S+) (\S+)$/gm), (match) => {
    const [, seconds, event = '', pod = '', node = ''] = match
    return { atMs: Number(seconds) * 1000 - beganMs, event, pod, node }
  })
}

/** No container of a StatefulSet starts while another one of its ordinal runs. */
export function judgeTwins(journal: readonly ChaosPodLifecycleEvent[]): readonly TimedViolation[] {
  return journal.flatMap(({ atMs, event, pod, node }, at) => {
    if (event !== 'twin') return []
    const other = journal.slice(0, at).findLast((one) => one.event === 'start' && one.pod === pod)
    return { atMs, text: `twins: ${pod} started on ${node} while it still ran on ${other?.node}` }
  })
}

/** Whether a denied request passed after a flush that met its node without an agent. */
export function isAfterFlush(
  { atMs, node }: ChaosPodLifecycleEvent,
  hits: readonly InjectedMachineFault[],
): boolean {
  return hits.some(
    ({ opensPolicies, machines, fromMs, toMs }) =>
      opensPolicies === true &&
      machines.includes(node) &&
      atMs >= fromMs &&
      atMs <= toMs + NOTE_DELAY_MS,
  )
}

/** No request reaches a port that a policy closes, while the node has its firewall or its agent. */
export function judgePolicy(
  journal: readonly ChaosPodLifecycleEvent[],
  hits: readonly InjectedMachineFault[],
): readonly TimedViolation[] {
  const passed = journal.filter((entry) => entry.event === 'denied' && !isAfterFlush(entry, hits))
  return [...Map.groupBy(passed, ({ pod, node }) => `${pod} on ${node}`)].map(([where, all]) => ({
    atMs: all[0]?.atMs ?? 0,
    text: `policy: ${all.length} denied requests reached ${where}`,
  }))
}

/** Each acknowledged record is on the volume of the pod that acknowledged it. */
export function judgeRecords(
  acknowledged: readonly AcknowledgedVolumeRecord[],
  found: ReadonlyMap<string, ReadonlySet<string>>,
): readonly TimedViolation[] {
  const lost = acknowledged.filter(({ pod, record }) => found.get(pod)?.has(record) === false)
  return [...Map.groupBy(lost, ({ pod }) => pod)].map(([pod, all]) => ({
    atMs: all.at(-1)?.atMs ?? 0,
    text: `records: ${pod} lost ${all.length}${listed(all.map(({ record }) => record))}`,
  }))
}

/** Describes what a machine holds beyond what it held before the workloads; nothing if nothing. */
export function leftovers(
  machine: string,
  before: readonly string[],
  after: readonly string[],
): readonly string[] {
  const expected = [...before]
  const left = after.filter((thing) => {
    const at = expected.indexOf(thing)
    if (at >= 0) expected.splice(at, 1)
    return at < 0
  })
  return left.length === 0 ? [] : [`left over: ${machine} still has ${left.length}${listed(left)}`]
}

function listed(items: readonly string[]): string {
  const shown = items.length > SHOWN_MAX ? [...items.slice(0, SHOWN_MAX), '...'] : items
  return shown.map((item) => `\n  ${item}`).join('')
}

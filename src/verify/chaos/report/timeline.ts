import {
  hasEffect,
  isOk,
  type OperationRecord,
  type JudgedWatchHistory,
} from '../../judge/index.ts'
import type { InjectedFault } from '../faults/fault-runner.ts'
import type { MemberConditionChange } from '../chaos-member-monitor.ts'
import { MACHINE_FAULTS, NETWORK_FAULTS, type ChaosFaultKind } from '../faults/schedule.ts'
import { lengthOf, steadyLoad, writeGaps, type ChaosRunInterval } from '../service.ts'
import { faultLabel } from './fault-words.ts'
import { present, seconds } from './summary.ts'
import type { TimelineEvidence } from './timeline-evidence.ts'

/** A longer interval without an acknowledged write is shown as a gap. */
const GAP_MS = 500
/** A watch is late if an event arrives this long after its write was acknowledged. */
const LATE_MS = 500

/** An event shown in a lane and in the table. `kind` selects its style. */
export interface ChaosTimelineEvent extends ChaosRunInterval {
  readonly kind: 'problem' | 'process' | 'network' | 'machine' | 'leader' | 'gap' | 'note'
  readonly text: string
  /** A shorter text for the chart. */
  readonly label?: string
  /** The affected members. */
  readonly members: readonly string[]
}

/** An interval in the lane of a member, or of the late watches. */
export interface TimelineLanePhase extends ChaosRunInterval {
  readonly look: MemberConditionChange['condition'] | 'wait'
  readonly text: string
  /** The text inside the bar, if it needs one. */
  readonly label?: string | undefined
}

/** The phases of one member or machine. */
export interface ChaosTimelineLane {
  readonly name: string
  readonly phases: readonly TimelineLanePhase[]
}

/** A run, prepared for drawing. */
export interface ChaosTimeline {
  /** The right edge of the chart. Later events are only listed. */
  readonly endMs: number
  /** Sorted by start time. */
  readonly happenings: readonly ChaosTimelineEvent[]
  readonly members: readonly ChaosTimelineLane[]
}

/** A run on members, which also shows how late its watches were. */
export interface MemberChaosTimeline extends ChaosTimeline {
  readonly lateWatches: readonly TimelineLanePhase[]
}

/** These faults have names that do not explain themselves. */
const EXPLANATIONS = {
  mute: 'its outgoing traffic is dropped',
  deafen: 'its incoming traffic is dropped',
  firewall: 'only the connections that it opens work',
}

/** Builds the timeline from a run's evidence. */
export function timelineOf(evidence: TimelineEvidence): MemberChaosTimeline {
  const { faults, notes, records, result, stands, watches } = evidence
  const endMs = endOf(evidence)
  const happenings: readonly ChaosTimelineEvent[] = [
    ...faults.map((hit) => faultOf(hit, endMs)),
    ...leadersOf(stands),
    ...writeGaps(records, GAP_MS).map((gap) => {
      const label = seconds(lengthOf(gap))
      return { ...gap, kind: 'gap' as const, text: 'no write succeeds', label, members: [] }
    }),
    ...notes.map(({ atMs, what }) => moment('note', atMs, what)),
    ...result.problems.map((text) => moment('problem', placeOf(text, evidence) ?? endMs, text)),
  ]
  const names = [...new Set(stands.map(({ member }) => member))].toSorted()
  return {
    endMs,
    happenings: happenings.toSorted((a, b) => a.fromMs - b.fromMs),
    members: names.map((name) => ({ name, phases: phasesOf(name, stands, endMs) })),
    lateWatches: latePhases(watches, acknowledged(records)),
  }
}

/** The end of the load. Healing and checking take longer, and have little to show. */
function endOf({ records, result }: TimelineEvidence): number {
  const lastMs = steadyLoad(records).reduce((last, { invoked }) => Math.max(last, invoked), 0)
  return Math.max(lastMs, result.seconds * 1000, 1000)
}

function moment(kind: ChaosTimelineEvent['kind'], atMs: number, text: string): ChaosTimelineEvent {
  return { kind, fromMs: atMs, toMs: atMs, text, members: [] }
}

function faultOf(hit: InjectedFault, endMs: number): ChaosTimelineEvent {
  const { detail = '', fromMs, kind, members, toMs = Math.max(fromMs, endMs) } = hit
  const isOf = (kinds: readonly ChaosFaultKind[]): boolean => kinds.includes(kind)
  const lane = isOf(NETWORK_FAULTS) ? 'network' : isOf(MACHINE_FAULTS) ? 'machine' : 'process'
  const label = faultLabel(kind, members)
  const explanation = Object.entries(EXPLANATIONS).find(([name]) => kind.startsWith(name))?.[1]
  const text = present([label, detail, explanation && `(${explanation})`]).join(' ')
  return { fromMs, toMs, members, kind: lane, text, label }
}

/** One event per term, even if its leader was unresponsive for a while. */
function leadersOf(stands: readonly MemberConditionChange[]): readonly ChaosTimelineEvent[] {
  const leading = stands.filter(({ condition }) => condition === 'leader')
  const first = leading.filter(
    ({ term }, at) => leading.findIndex((other) => other.term === term) === at,
  )
  return first.map(({ atMs, member, term }) =>
    moment('leader', atMs, `${member} leads term ${term}`),
  )
}

function phasesOf(
  name: string,
  stands: readonly MemberConditionChange[],
  endMs: number,
): readonly TimelineLanePhase[] {
  // A follower that only learns of a new term looks the same as before.
  const own = stands
    .filter(({ member }) => member === name)
    .filter(
      ({ condition }, at, all) => condition === 'leader' || condition !== all[at - 1]?.condition,
    )
  return own.map(({ atMs, condition, term }, at) => ({
    fromMs: atMs,
    toMs: own[at + 1]?.atMs ?? endMs,
    look: condition,
    text: condition === 'leader' ? `leader in term ${term}` : condition,
    label: condition === 'follower' ? undefined : condition,
  }))
}

/** Maps each revision to the time at which its write was acknowledged. */
function acknowledged(records: readonly OperationRecord[]): ReadonlyMap<number, number> {
  const writes = records.filter(isOk).filter(hasEffect)
  return new Map(writes.map(({ outcome, returned }) => [outcome.revision, returned]))
}

/** The intervals in which any watch was late. Those that overlap become one. */
function latePhases(
  watches: readonly JudgedWatchHistory[],
  times: ReadonlyMap<number, number>,
): readonly TimelineLanePhase[] {
  const delays = watches.flatMap(({ deliveries, name }) =>
    deliveries.flatMap((delivery) => {
      if (delivery.type !== 'events' || delivery.atMs === undefined) return []
      const toMs = delivery.atMs
      const fromMs = times.get(delivery.events[0]?.revision ?? 0) ?? toMs
      return toMs - fromMs > LATE_MS ? { fromMs, toMs, name } : []
    }),
  )
  const merged: { fromMs: number; toMs: number; names: Set<string> }[] = []
  for (const { fromMs, name, toMs } of delays.toSorted((a, b) => a.fromMs - b.fromMs)) {
    const last = merged.at(-1)
    if (last !== undefined && fromMs <= last.toMs) {
      last.toMs = Math.max(last.toMs, toMs)
      last.names.add(name)
    } else merged.push({ fromMs, toMs, names: new Set([name]) })
  }
  return merged.map(({ fromMs, names, toMs }) => {
    const [first] = names
    const label = names.size === 1 ? `watch ${first}` : `${names.size} watches`
    return { fromMs, toMs, look: 'wait', text: `late: ${[...names].join('; ')}`, label }
  })
}

/** Finds a problem's time from the times, operations or revisions that its text names. */
function placeOf(problem: string, { notes, records }: TimelineEvidence): number | undefined {
  const note = notes.find(({ what }) => problem.startsWith(what))
  if (note !== undefined) return note.atMs
  const told = /(?:between|from) ([\d.]+) (?:and|to) [\d.]+ ms/.exec(problem)?.[1]
  if (told !== undefined && /^(revisionFell|access)/.test(problem)) return Number(told)
  const ids = new Set(Array.from(problem.matchAll(/client \d+ #(\d+)/g), ([, id]) => Number(id)))
  const operation = records.find(({ id }) => ids.has(id))
  if (operation !== undefined) return operation.invoked
  const revision = Number(/revision (\d+)/.exec(problem)?.[1])
  return acknowledged(records).get(revision)
}

// The timeline of a run on machines. Pure.
import { bars, cuts, keyItem, lane, pageOf, phases, rates } from '../report/timeline-parts.ts'
import type { ChaosTimelineLane, TimelineLanePhase, ChaosTimeline } from '../report/timeline.ts'
import {
  factsOf,
  type MachineRunEvidence,
  type MachineChaosResult,
  type TimelineStateChange,
} from './result.ts'
import { laneOf } from './schedule.ts'
import type { NodePortRequest } from './traffic.ts'
import { ENTRANCES } from './budgets.ts'

const SLICES_MAX = 300
const SLICE_MS_MIN = 1000

/** Renders the run as a self-contained HTML page. */
export function machinePage(result: MachineChaosResult, evidence: MachineRunEvidence): string {
  const { endMs, requests } = evidence
  const timeline = timelineOf(evidence)
  const holders = lanesOf(evidence.holders, endMs, (state) => (state ? 'leader' : 'silent'))
  return pageOf({
    title: `Chaos on machines ${result.seed}`,
    findings: result,
    facts: factsOf(result),
    timeline,
    lanes: [
      lane('Processes', bars(timeline, 'process')),
      lane('Network, clocks', bars(timeline, 'network')),
      lane('Power, disks, upgrades', bars(timeline, 'machine')),
      ...timeline.members.map((one) => lane(one.name, phases(one, endMs) + cuts(one, timeline))),
      ...holders.map((one) => lane(one.name, phases(one, endMs))),
      requestLane(
        'Web requests',
        requests.filter(({ load }) => load === 'web'),
        endMs,
      ),
      requestLane(
        'Records',
        requests.filter(({ load }) => load === 'records'),
        endMs,
      ),
      ...[...Map.groupBy(evidence.calls, ({ entrance }) => ENTRANCES[entrance])].map(
        ([name, calls]) => {
          const outcomes = calls.map(({ atMs, failure }) => ({ atMs, isAnswered: !failure }))
          return requestLane(name, outcomes, endMs)
        },
      ),
    ],
    legend: [
      keyItem('ready', 'the Node is ready'),
      keyItem('silent', 'the Node is not ready'),
      keyItem('down', 'no power'),
      keyItem('cut', 'affected by a fault of the network or its clock'),
      keyItem('leader', "holds the controllers' Lease"),
      keyItem('gap', 'failed requests'),
    ],
  })
}

function timelineOf({ endMs, hits, problems, nodes }: MachineRunEvidence): ChaosTimeline {
  const happenings = [
    ...hits.map((hit) => ({ ...hit, kind: laneOf(hit.kind), members: hit.machines })),
    ...problems.map(({ atMs, text }) => {
      return { kind: 'problem' as const, fromMs: atMs, toMs: atMs, text, members: [] }
    }),
  ]
  const outages = (name: string): readonly TimelineLanePhase[] =>
    hits
      .filter(({ kind, machines }) => kind.endsWith('Power') && machines.includes(name))
      .map(({ fromMs, toMs }) => ({ fromMs, toMs, look: 'down', text: 'no power' }))
  const members = lanesOf(nodes, endMs, (state) => (state === 'ready' ? 'ready' : 'silent')).map(
    (one) => ({ ...one, phases: [...one.phases, ...outages(one.name)] }),
  )
  return { endMs, happenings: happenings.toSorted((a, b) => a.fromMs - b.fromMs), members }
}

function lanesOf(
  stateChanges: readonly TimelineStateChange[],
  endMs: number,
  lookOf: (state: string) => TimelineLanePhase['look'],
): readonly ChaosTimelineLane[] {
  return [...Map.groupBy(stateChanges, ({ subject }) => subject)].map(([name, all]) => ({
    name,
    phases: all.map(({ atMs, state }, at) => {
      return { fromMs: atMs, toMs: all[at + 1]?.atMs ?? endMs, look: lookOf(state), text: state }
    }),
  }))
}

function requestLane(
  name: string,
  requests: readonly Omit<NodePortRequest, 'load'>[],
  endMs: number,
): string {
  const count = Math.max(1, Math.min(SLICES_MAX, Math.floor(endMs / SLICE_MS_MIN)))
  const slices = Array.from({ length: count }, () => ({ ok: 0, errors: 0 }))
  for (const { atMs, isAnswered } of requests) {
    const slice = slices[Math.floor((atMs / endMs) * count)]
    if (slice !== undefined) slice[isAnswered ? 'ok' : 'errors']++
  }
  return lane(name, rates(slices), 'tall')
}

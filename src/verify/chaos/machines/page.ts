// The timeline of a run on machines. Pure.
import { chart, eventRow, phaseRow, rateRow, type ChartRow } from '../report/chart.ts'
import { eventTable, pageOf, problemList } from '../report/page.ts'
import type { ChaosTimelineLane, TimelineLanePhase, ChaosTimeline } from '../report/timeline.ts'
import {
  machineSummary,
  type MachineRunEvidence,
  type MachineChaosResult,
  type TimelineStateChange,
} from './result.ts'
import { laneOf } from './schedule.ts'
import type { NodePortRequest } from './node-port-traffic.ts'
import { ENTRANCES } from './budgets.ts'

const SLICES_MAX = 300
const SLICE_MS_MIN = 1000

const MEANINGS = {
  cut: 'its network or clock is disturbed',
  leader: "holds the controllers' Lease",
  follower: 'the Node is ready',
  silent: 'the Node is not ready',
  down: 'no power',
  answered: 'answered',
  unanswered: 'failed',
}

/** Renders the run as a self-contained HTML page. */
export function machinePage(result: MachineChaosResult, whole: MachineRunEvidence): string {
  const evidence = fromStartOfLoad(whole)
  const timeline = { ...timelineOf(evidence), endMs: endOfLoad(evidence) }
  return pageOf({
    title: `Chaos on machines ${result.seed}`,
    findings: result,
    summary: machineSummary(result),
    body: [
      chart(timeline, rowsOf(timeline, evidence), MEANINGS),
      problemList(result.problems, timeline),
      eventTable(timeline),
    ],
  })
}

/** The workloads take a while to start, with nothing to show, so the page begins after that. */
function fromStartOfLoad(evidence: MachineRunEvidence): MachineRunEvidence {
  const { calls, hits, holders, nodes, problems, requests } = evidence
  const times = [...requests.map(({ atMs }) => atMs), ...hits.map(({ fromMs }) => fromMs)]
  const startMs = times.reduce((first, atMs) => Math.min(first, atMs), times[0] ?? 0)
  const since = (ms: number): number => Math.max(0, ms - startMs)
  const shifted = <Item extends { readonly atMs: number }>(items: readonly Item[]): Item[] =>
    items.map((item) => ({ ...item, atMs: since(item.atMs) }))
  return {
    ...evidence,
    endMs: since(evidence.endMs),
    hits: hits.map((hit) => ({ ...hit, fromMs: since(hit.fromMs), toMs: since(hit.toMs) })),
    calls: shifted(calls),
    holders: shifted(holders),
    nodes: shifted(nodes),
    problems: shifted(problems),
    requests: shifted(requests),
  }
}

/** The cluster may take minutes to settle after the last request, with nothing to show. */
function endOfLoad({ endMs, hits, requests }: MachineRunEvidence): number {
  const times = [...requests.map(({ atMs }) => atMs), ...hits.map(({ toMs }) => toMs)]
  return times.reduce((last, atMs) => Math.max(last, atMs), 0) || endMs
}

function rowsOf(timeline: ChaosTimeline, evidence: MachineRunEvidence): readonly ChartRow[] {
  const { calls, requests } = evidence
  const { endMs } = timeline
  const holders = lanesOf(evidence.holders, endMs, (state) => ({ look: 'leader', label: state }))
  const requestsOf = (wanted: NodePortRequest['load']) =>
    requests.filter(({ load }) => load === wanted)
  const entrances = Map.groupBy(calls, ({ entrance }) => ENTRANCES[entrance])
  return [
    eventRow('Process faults', timeline, 'process'),
    eventRow('Network, clocks', timeline, 'network'),
    eventRow('Other faults', timeline, 'machine'),
    ...[...timeline.members, ...holders].map(({ name, phases }) =>
      phaseRow(name, phases, timeline),
    ),
    requestRow('Web requests', requestsOf('web'), endMs),
    requestRow('Volume writes', requestsOf('records'), endMs),
    ...[...entrances].map(([name, all]) => {
      const outcomes = all.map(({ atMs, failure }) => ({ atMs, isAnswered: !failure }))
      return requestRow(name, outcomes, endMs)
    }),
  ]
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
      .map(({ fromMs, toMs }) => ({
        fromMs,
        toMs,
        look: 'down',
        text: 'no power',
        label: 'no power',
      }))
  const members = lanesOf(nodes, endMs, (state) => ({
    look: state === 'ready' ? 'follower' : 'silent',
  })).map((one) => ({ ...one, phases: [...one.phases, ...outages(one.name)] }))
  return { endMs, happenings: happenings.toSorted((a, b) => a.fromMs - b.fromMs), members }
}

function lanesOf(
  stateChanges: readonly TimelineStateChange[],
  endMs: number,
  lookOf: (state: string) => Pick<TimelineLanePhase, 'look' | 'label'>,
): readonly ChaosTimelineLane[] {
  return [...Map.groupBy(stateChanges, ({ subject }) => subject)].map(([name, all]) => ({
    name,
    phases: all.flatMap(({ atMs, state }, at) => {
      // A Lease without a holder leaves a gap.
      if (state === '') return []
      return { fromMs: atMs, toMs: all[at + 1]?.atMs ?? endMs, text: state, ...lookOf(state) }
    }),
  }))
}

function requestRow(
  name: string,
  requests: readonly Omit<NodePortRequest, 'load'>[],
  endMs: number,
): ChartRow {
  const count = Math.max(1, Math.min(SLICES_MAX, Math.floor(endMs / SLICE_MS_MIN)))
  const slices = Array.from({ length: count }, () => ({ ok: 0, errors: 0 }))
  for (const { atMs, isAnswered } of requests) {
    const slice = slices[Math.floor((atMs / endMs) * count)]
    if (slice !== undefined) slice[isAnswered ? 'ok' : 'errors']++
  }
  return rateRow(name, slices, endMs)
}

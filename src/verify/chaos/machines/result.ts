import { amount, answeredText, listed, present, seconds } from '../report/summary.ts'
import type { ChaosRunSummary } from '../report/summary.ts'
import type { ChaosRunFindings } from '../result.ts'
import type { AvailabilityProbe } from './budgets.ts'
import type { InjectedMachineFault } from './faults.ts'
import { roundsText, type FaultDetectionResult } from './health/judge.ts'
import { isAfterFlush, type ChaosPodLifecycleEvent, type TimedViolation } from './judges.ts'
import { laneOf, MACHINE_FAULT_KINDS, type MachineFault } from './schedule.ts'
import type { NodePortRequest } from './node-port-traffic.ts'

/** A change of what a lane of the timeline shows. */
export interface TimelineStateChange {
  readonly atMs: number
  readonly subject: string
  readonly state: string
}

/** What a run on machines has seen. Times count from the start of its workloads. */
export interface MachineRunEvidence {
  readonly endMs: number
  readonly problems: readonly TimedViolation[]
  readonly hits: readonly InjectedMachineFault[]
  readonly requests: readonly NodePortRequest[]
  /** None without budgets. */
  readonly calls: readonly AvailabilityProbe[]
  readonly journal: readonly ChaosPodLifecycleEvent[]
  /** The condition Ready of each node. */
  readonly nodes: readonly TimelineStateChange[]
  /** The holder of the controllers' Lease. */
  readonly holders: readonly TimelineStateChange[]
  /** How often a rule of the cluster was applied. */
  readonly checks: number
}

/** How much a run has judged. */
export interface MachineRunCounts extends Pick<MachineRunEvidence, 'checks'> {
  readonly webAnswered: number
  readonly webFailed: number
  /** The calls that were held against budgets, and those of them that failed. */
  readonly callsJudged: number
  readonly callsFailed: number
  readonly recordsAcknowledged: number
  readonly recordsFailed: number
  readonly ordinalsStarted: number
  readonly knocksAllowed: number
  /** Denied requests that passed after a flush of the firewall that met no agent. */
  readonly knocksAfterFlush: number
}

/** The result of a run on machines, which `--output json` prints. */
export interface MachineChaosResult extends ChaosRunFindings, MachineRunCounts {
  readonly seed: number
  readonly seconds: number
  readonly machines: number
  readonly faults: Readonly<Record<string, number>>
  /** With `--volumes`: how many moves and failovers there were. */
  readonly volumes?: Readonly<Record<string, number>> | undefined
  /** With `--health`: what `status` said of each fault, and how soon. */
  readonly health?: readonly FaultDetectionResult[] | undefined
  /** The changes of workloads that users made. */
  readonly actions: number
  /** Time from the last fault until the declared state. Undefined if that never came. */
  readonly recoveryMs: number | undefined
  readonly timeline: string
  /** The evidence directory. Undefined if the evidence was deleted. */
  readonly artifacts: string | undefined
}

/** Counts the requests and the journal's entries. */
export function countsOf({
  requests,
  calls,
  journal,
  hits,
  checks,
}: MachineRunEvidence): MachineRunCounts {
  const sent = (load: NodePortRequest['load'], isAnswered: boolean): number =>
    requests.filter((one) => one.load === load && one.isAnswered === isAnswered).length
  const noted = (event: string): readonly ChaosPodLifecycleEvent[] =>
    journal.filter((one) => one.event === event)
  return {
    checks,
    webAnswered: sent('web', true),
    webFailed: sent('web', false),
    callsJudged: calls.length,
    callsFailed: calls.filter(({ failure }) => failure !== undefined).length,
    recordsAcknowledged: sent('records', true),
    recordsFailed: sent('records', false),
    ordinalsStarted: noted('start').length,
    knocksAllowed: noted('allowed').length,
    knocksAfterFlush: noted('denied').filter((one) => isAfterFlush(one, hits)).length,
  }
}

/** The reasons why an absence of problems would prove nothing. */
export function missingEvidence(counts: MachineRunCounts, lacksFaults: boolean): readonly string[] {
  return [
    counts.checks === 0 && 'no rule of the cluster was applied',
    counts.webAnswered === 0 && 'no web request was answered',
    counts.recordsAcknowledged === 0 && 'no record was acknowledged',
    counts.ordinalsStarted === 0 && 'no pod of a StatefulSet started',
    counts.knocksAllowed === 0 && 'not even an allowed request reached the isolated pod',
    lacksFaults && 'no fault was injected',
  ].filter((reason) => reason !== false)
}

/** The summary counts faults of one noun together. */
const FAULT_NOUNS: Readonly<Record<MachineFault, string>> = {
  killService: 'kill',
  killControlPlane: 'kill',
  killAgent: 'kill',
  killContainerd: 'kill',
  pauseService: 'pause',
  pauseControlPlane: 'pause',
  pauseAgent: 'pause',
  pauseContainerd: 'pause',
  isolate: 'partition',
  mute: 'partition',
  deafen: 'partition',
  splitPair: 'partition',
  flushFirewall: 'flushed firewall',
  shiftClock: 'clock shift',
  cutPower: 'power cut',
  cutAllPower: 'power cut',
  fillDisk: 'full disk',
  upgrade: 'upgrade',
}

/** Summarizes the result for the terminal and the page. */
export function machineSummary(result: MachineChaosResult): ChaosRunSummary {
  const { recordsAcknowledged, recordsFailed } = result
  const { callsFailed, callsJudged, health, recoveryMs, volumes, webAnswered, webFailed } = result
  const families = Map.groupBy(MACHINE_FAULT_KINDS, (kind) => FAULT_NOUNS[kind])
  const counts = [...families].map(([noun, kinds]) => ({
    lane: kinds.map(laneOf)[0],
    text: amount(
      kinds.reduce((sum, kind) => sum + (result.faults[kind] ?? 0), 0),
      noun,
    ),
  }))
  const lanes = [...Map.groupBy(counts, ({ lane }) => lane).values()]
  const faults = present(lanes.map((lane) => listed('', ...lane.map(({ text }) => text))))
  const load = `${seconds(result.seconds * 1000)} under load`
  return {
    setting: `seed ${result.seed}: ${amount(result.machines, 'machine')}, ${load}`,
    done: present([
      ...(faults.length === 0 ? ['no fault'] : faults),
      listed(
        '',
        amount(result.actions, 'change of a workload', 'changes of workloads'),
        amount(volumes?.['move'], 'volume move'),
        amount(volumes?.['failover'], 'volume failover'),
      ),
    ]),
    noticed: present([
      answeredText(webAnswered, webAnswered + webFailed, 'web request'),
      answeredText(recordsAcknowledged, recordsAcknowledged + recordsFailed, 'volume write'),
      answeredText(callsJudged - callsFailed, callsJudged, 'budgeted call'),
      listed(
        'after a firewall flush, ',
        amount(result.knocksAfterFlush, 'denied request passed', 'denied requests passed'),
      ),
      callsJudged === 0 ? 'the length of outages is judged only with --budgets' : undefined,
      recoveryMs === undefined ? 'no recovery was observed' : undefined,
    ]),
    checked: present([
      listed("the cluster's rules, ", amount(result.checks, 'time')),
      listed('durability of ', amount(recordsAcknowledged, 'acknowledged volume write')),
      listed(
        'that no StatefulSet pod runs twice, over ',
        amount(result.ordinalsStarted, 'pod start'),
      ),
      listed(
        'that a network policy blocks denied requests, while it passed ',
        amount(result.knocksAllowed, 'allowed request'),
      ),
      callsJudged === 0 ? undefined : 'the length of each outage',
      health && `health: ${roundsText(health)}`,
      recoveryMs === undefined
        ? undefined
        : `recovery within ${seconds(recoveryMs)} of the last fault`,
    ]),
  }
}

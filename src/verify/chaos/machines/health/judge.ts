// What `status` must say of each fault, and when the views of health agree. Pure.
import { isFault } from '../../../../kube/health/finding.ts'
import type { MachineFault } from '../schedule.ts'
import { NOT_CHECKED, type HealthFinding, identityOf } from '../../../../base/health/finding.ts'

const CUT_OFF = ['MemberSilent', 'NodeSilent']

/** The codes that name a fault or its effect. An upgrade must only leave no finding behind. */
const EXPECTED: Readonly<Record<MachineFault, readonly string[]>> = {
  killService: ['MemberSilent'],
  pauseService: ['MemberSilent'],
  killControlPlane: ['ApiServerSilent'],
  pauseControlPlane: ['ApiServerSilent'],
  killAgent: ['NodeSilent'],
  pauseAgent: ['NodeSilent'],
  killContainerd: ['NodeNotReady'],
  pauseContainerd: ['NodeNotReady'],
  isolate: CUT_OFF,
  mute: CUT_OFF,
  deafen: CUT_OFF,
  splitPair: ['PodNetworkDegraded', 'NodeSilent', 'MemberWithoutLeader'],
  shiftClock: ['ClockDiffers'],
  cutPower: CUT_OFF,
  cutAllPower: ['QuorumLost'],
  fillDisk: ['DiskPressure', 'DiskFilling'],
  flushFirewall: ['NetworkRestored'],
  upgrade: [],
}

/** A finding as a view shows it. The metrics have no text. */
export type DisplayedFinding = Pick<HealthFinding, 'code' | 'subject'> & {
  readonly message?: string
}

/** What all views show at about the same time. */
export interface HealthViewFindings {
  readonly status: readonly HealthFinding[]
  readonly why: readonly DisplayedFinding[]
  readonly console: readonly DisplayedFinding[]
  readonly doctor: readonly DisplayedFinding[]
  readonly metrics: readonly DisplayedFinding[]
}

/** How one fault showed. */
export interface FaultDetectionResult {
  readonly kind: MachineFault
  /** The code by which `status` named it, and how soon. Missing if it did not. */
  readonly named?: { readonly code: string; readonly afterMs: number } | undefined
  /** The time from the repair until no view had a finding. */
  readonly cleanAfterMs: number
}

/** The finding that names a fault. `machines` begins with its victim. */
export function namingOf(
  kind: MachineFault,
  machines: readonly string[],
  status: readonly HealthFinding[],
): HealthFinding | undefined {
  const victims = machines.slice(0, kind === 'splitPair' ? 2 : 1)
  const isOfVictim = ({ subject }: HealthFinding): boolean =>
    kind === 'cutAllPower' || victims.includes(subject?.name ?? '')
  return status.find((finding) => EXPECTED[kind].includes(finding.code) && isOfVictim(finding))
}

/** Each view must have the faults of `status` within its reach, and no others about machines. */
export function disagreements(views: HealthViewFindings): readonly string[] {
  const faults = views.status.filter(isFault)
  const ofObjects = faults.filter(({ subject }) => subject && subject.kind !== 'Member')
  const ofStore = faults.filter(({ code }) => /^(Member|Quorum)/.test(code))
  const differences = (
    view: keyof HealthViewFindings,
    due: readonly HealthFinding[],
  ): readonly string[] => {
    const shown: readonly DisplayedFinding[] = views[view]
    const lacking = due.filter((fault) => !shown.some((one) => isSame(one, fault)))
    const extra = shown
      .filter(({ subject }) => subject?.kind === 'Node' || subject?.kind === 'Member')
      .filter((one) => !faults.some((fault) => isSame(one, fault)))
    return [
      ...lacking.map((fault) => `${view} lacks ${textOf(fault)}`),
      ...extra.map((one) => `only ${view} has ${textOf(one)}`),
    ]
  }
  return [
    ...differences('why', faults),
    ...differences('console', faults),
    ...differences('doctor', ofStore),
    ...differences('metrics', ofObjects),
  ]
}

/** What the views still show of a cluster that is repaired. A check that cannot run counts too. */
export function remains(views: HealthViewFindings): readonly string[] {
  const shown: Readonly<Record<string, readonly DisplayedFinding[]>> = {
    ...views,
    status: views.status.filter((one) => isFault(one) || one.code === NOT_CHECKED),
  }
  return Object.entries(shown).flatMap(([view, all]) =>
    all.map((one) => `${view} has ${textOf(one)}`),
  )
}

/** A finding in the text of a problem. */
export function textOf(shown: DisplayedFinding): string {
  return shown.message === undefined ? identityOf(shown) : `${identityOf(shown)} (${shown.message})`
}

/** The rounds in one line of a run's summary. */
export function roundsText(rounds: readonly FaultDetectionResult[]): string {
  if (rounds.length === 0) return 'judged without a fault'
  const seconds = (all: readonly number[]): number => Math.ceil(Math.max(0, ...all) / 1000)
  const named = rounds.flatMap((round) => round.named?.afterMs ?? [])
  const clean = seconds(rounds.map(({ cleanAfterMs }) => cleanAfterMs))
  return `status named ${named.length} faults within ${seconds(named)} s; all views were clean within ${clean} s of a repair`
}

/** Sizes and durations change between two looks, so they are not compared. */
function isSame(shown: DisplayedFinding, fault: HealthFinding): boolean {
  const wordsOf = (text: string): string => text.replaceAll(/( \d\S*)+/g, ' N')
  const { message = fault.message } = shown
  return identityOf(shown) === identityOf(fault) && wordsOf(message) === wordsOf(fault.message)
}

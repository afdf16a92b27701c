import { counted, listText, printable } from '../../../../base/index.ts'
import {
  refText,
  type PredictedRefusedWrite,
  type PredictedVolumeDataEffect,
  type PredictedFinding,
  type NodeFreeCapacity,
  type ChangeImpactPlan,
  type PredictedWaitingPods,
  type PredictedWorkloadEffect,
} from '../model/index.ts'
import { lackText } from '../needs.ts'

/** A part of a plan, for people. */
export interface PlanReportSection {
  readonly title: string
  readonly tone: 'plain' | 'warning' | 'danger'
  /** Plain text without control characters. */
  readonly lines: readonly string[]
}

const COUNTS = ['created', 'restarted', 'evicted', 'preempted', 'removed'] as const
const FATES: Readonly<Record<PredictedVolumeDataEffect['fate'], string>> = {
  deleted: 'is deleted with its data',
  retained: 'is deleted, and its data is retained',
  stranded: 'has its data only on nodes that are gone',
  moved: 'moves to another node, and its pods wait for the copy',
  failedOver: 'fails over to its replica, which lacks the last writes',
  unknown: 'is deleted, and its data may be too: its PersistentVolume cannot be read',
}

/** The sections that have something to say, the worst first. */
export function planSections(plan: ChangeImpactPlan): readonly PlanReportSection[] {
  const unchanged = plan.steps.filter(({ action }) => action === 'unchanged').length
  const steps = plan.steps.filter(({ action }) => action !== 'unchanged')
  const caveat = ({ isNew, isPossible }: PredictedRefusedWrite | PredictedWaitingPods): string =>
    !isNew ? ' (as before)' : isPossible ? ' (possibly)' : ''
  // A cluster's old troubles would bury what the change does.
  const touched = new Set([...plan.steps, ...plan.workloads].map(refText))
  const troubles = <Item extends PredictedRefusedWrite | PredictedWaitingPods>(
    all: readonly Item[],
    text: (one: Item) => string,
  ): string[] => all.filter((one) => one.isNew || touched.has(refText(one))).map(text)
  const waiting = (one: PredictedWaitingPods): string =>
    `${refText(one)}: ${counted(one.pods, 'pod')}${caveat(one)}: ${one.reason}`
  const unstartable = plan.unstartable.filter((one) => !isAmongFindings(one, plan))
  const section = (
    title: string,
    tone: PlanReportSection['tone'],
    lines: readonly string[],
  ): PlanReportSection => ({
    title,
    tone,
    lines: lines.map(printable),
  })
  return [
    section('Change', 'plain', [
      ...steps.map((step) => `${step.action} ${refText(step)}`),
      ...(unchanged > 0 ? [`${counted(unchanged, 'object')} unchanged`] : []),
    ]),
    section('Never settles', 'danger', plan.loop === undefined ? [] : [plan.loop]),
    section(
      'Data',
      plan.hazards.includes('data-loss') ? 'danger' : 'plain',
      plan.data.map(dataLine),
    ),
    section('Outages', 'danger', plan.outages.map(outageLine)),
    section('Would not fit', 'warning', troubles(plan.unschedulable, waiting)),
    section('Would not start', 'warning', troubles(unstartable, waiting)),
    section(
      'Blocked',
      'warning',
      troubles(plan.blocks, (one) => `${refText(one)}${caveat(one)}: ${one.message}`),
    ),
    section(
      'Would break',
      plan.findings.some(({ isOutage }) => isOutage) ? 'danger' : 'warning',
      plan.findings.map(findingLine),
    ),
    section(
      'Connections cut',
      'warning',
      plan.cuts.map(
        ({ to, port, from }) =>
          `${to ? refText(to) : 'DNS'} at ${port}, from ${listText(from.map(refText))}`,
      ),
    ),
    section(
      'Pods',
      'plain',
      plan.workloads.length === 0 ? ['no pod is touched'] : plan.workloads.map(podsLine),
    ),
    section(
      'Deleted',
      'plain',
      [...Map.groupBy(plan.deleted, ({ kind }) => kind).values()].map((all) =>
        listText(all.map(refText)),
      ),
    ),
    section('Free capacity afterwards', 'plain', roomLines(plan.nodes)),
    section('Not checked', 'warning', undecidedLines(plan)),
    section('What this preview cannot know', 'plain', plan.unknowns),
  ].filter(({ lines }) => lines.length > 0)
}

/** A plan for a pull request. Users' text stands in code spans, where it cannot become markup. */
export function planMarkdown(plan: ChangeImpactPlan): string {
  const none = plan.undecided.length === 0 ? 'no hazard found' : 'some checks could not be run'
  const verdict = plan.hazards.join(', ') || none
  const parts = planSections(plan).map(({ title, lines }) => {
    const items = lines.map((line) => `- \`${line.replaceAll('`', "'")}\`\n`)
    return `\n#### ${title}\n\n${items.join('')}`
  })
  return `### keelson plan: ${verdict}\n${parts.join('')}`
}

/** Whether a finding gives the same reason. Its text is kept, because it may add a hint. */
function isAmongFindings(waiting: PredictedWaitingPods, { findings }: ChangeImpactPlan): boolean {
  return findings.some(
    ({ subject, objects }) =>
      subject !== undefined &&
      lackText(subject) === waiting.reason &&
      objects.map(refText).includes(refText(waiting)),
  )
}

function undecidedLines({ undecided }: ChangeImpactPlan): readonly string[] {
  return [...Map.groupBy(undecided, ({ needs }) => needs.join(', '))].map(
    ([needs, all]) => `${all.map(({ hazard }) => hazard).join(', ')}: you may not list ${needs}`,
  )
}

function findingLine({ objects, summary, remedy }: PredictedFinding): string {
  return `${listText(objects.map(refText))}: ${summary}${remedy ? ` ${remedy}` : ''}`
}

function outageLine({ ready, isPossible, ...ref }: ChangeImpactPlan['outages'][number]): string {
  const when = ready.after > 0 ? 'during the change' : 'after the change'
  return `${refText(ref)} ${isPossible ? 'may have' : 'has'} no ready pod ${when}`
}

function podsLine(effect: PredictedWorkloadEffect): string {
  const counts = COUNTS.filter((name) => effect[name] > 0).map((name) => `${effect[name]} ${name}`)
  const facts = [counts.join(', '), readyText(effect)].filter(Boolean)
  return `${refText(effect)}: ${facts.join('; ')}`
}

function readyText({
  ready: { before, lowest, after },
  autoscaled,
}: PredictedWorkloadEffect): string {
  const dip = lowest < Math.min(before, after) ? `, down to ${lowest} on the way` : ''
  if (autoscaled !== undefined && after >= autoscaled.min) {
    const low = lowest < before ? `, down to ${lowest} on the way` : ''
    return `ready ${before} → ${autoscaled.min} to ${autoscaled.max} by its autoscaler${low}`
  }
  return `ready ${before} → ${after}${dip}`
}

function dataLine(effect: PredictedVolumeDataEffect): string {
  const volume = effect.volume ? ` (volume ${effect.volume})` : ''
  const grace = effect.isRewindable
    ? ', unless keelson rewind restores it before the history is compacted'
    : ''
  return `${refText(effect)}${volume} ${FATES[effect.fate]}${grace}`
}

/** Totals, because the real scheduler may spread the pods differently. */
function roomLines(nodes: readonly NodeFreeCapacity[]): readonly string[] {
  const totalText = (when: 'before' | 'after'): string => {
    const rooms = nodes.flatMap((node) => node[when] ?? [])
    const sum = (name: 'cpu' | 'memory'): number => rooms.reduce((all, one) => all + one[name], 0)
    const cpus = Number((sum('cpu') / 1000).toFixed(1))
    const gibibytes = Number((sum('memory') / 2 ** 30).toFixed(1))
    return `${cpus} CPUs and ${gibibytes} GiB on ${counted(rooms.length, 'node')}`
  }
  const before = totalText('before')
  const after = totalText('after')
  return nodes.length === 0 ? [] : [before === after ? after : `${after} (now ${before})`]
}

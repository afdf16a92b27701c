import { durationText, printable } from '../../../base/index.ts'
import { tellingFields, type FieldChange } from '../../api/history/index.ts'
import { entryOf } from '../../api/json.ts'
import type { ObjectName } from '../../api/objects/resource.ts'
import { FINDING_CODES } from '../../health/codes.ts'
import type { SuspectedUserWrite } from './change.ts'
import { commandText, isComplete } from './commands.ts'
import { REFERENCES_CHECK, someOf, WARNINGS_CHECK, type TracedFinding } from './finding.ts'
import type { WhyFixKind } from './fixes/kinds.ts'
import { ifPrintable, withoutPasswords } from './passwords.ts'
import type { HealthFinding } from '../../../base/health/finding.ts'
import { tableLines } from '../../../base/terminal/table.ts'

/** The answer of `keelson why`, as plain JSON. Its texts are not yet safe for a terminal. */
export interface WhyReport {
  /** `undecided`: nothing was found, but not all that would decide it could be read. */
  readonly verdict: 'healthy' | 'finding' | 'undecided'
  /** The cause of a finding, or else what was not found. */
  readonly summary: string
  /** The kind of a finding, such as `ConfigMapMissing`. */
  readonly code?: string | undefined
  /** From the symptom to the cause. For a connection, the stages that it passes. */
  readonly chain: readonly string[]
  /** A shell command that removes the cause. Show it only together with `notes`. */
  readonly fix?: string | undefined
  /** The kind of `fix`, such as `uncordonNode`. */
  readonly fixKind?: WhyFixKind | undefined
  /** What `fix` deletes, allows, assumes or leaves for the user to fill in. */
  readonly notes?: readonly string[] | undefined
  /** Advice in words. It begins by saying so if the cause is not known. */
  readonly remedy?: string
  /** A shell command that shows more. */
  readonly look?: string | undefined
  readonly change?: SuspectedUserWrite | undefined
  /** The reads that the server refused. */
  readonly unread: readonly string[]
  /** The nodes that did not give their pods' logs or sockets in time. Missing if there is none. */
  readonly unanswered?: readonly string[] | undefined
  /** What a report without a finding rests on, and what it leaves open. */
  readonly checked?: readonly string[] | undefined
  readonly unchecked?: readonly string[] | undefined
  /** What may explain a symptom, but is also common in healthy applications. */
  readonly risks?: readonly Pick<WhyReport, 'summary' | 'remedy'>[] | undefined
  /** For a question about many objects: each cause once, the worst first. */
  readonly findings?: readonly WhyScanFinding[] | undefined
}

/** What the user can do about a cause. */
type WhySuggestedRemedy = Pick<WhyReport, 'fix' | 'fixKind' | 'notes' | 'remedy' | 'look'>

/** A finding, with the objects that suffer from it. The chain and the commands are the first's. */
export interface WhyScanFinding
  extends HealthFinding, Pick<WhyReport, 'chain'>, WhySuggestedRemedy {
  /** Empty for a finding about the store. */
  readonly objects: readonly (ObjectName & Readonly<Record<'apiVersion' | 'kind', string>>)[]
  /** Released names for `message` and `level`, which scripts read from the JSON. */
  readonly summary: string
  readonly severity: string
}

const VALUE_LENGTH_MAX = 60
const ITEMS_MAX = 8

/** These codes name a symptom, which has many possible causes. */
const SYMPTOM_CODES = [
  'CannotStart',
  'CommandEnds',
  'Crashes',
  'CronRunsPileUp',
  'FinalizerRemains',
  'HookFails',
  'ImagePullFailed',
  'JobFailed',
  'JobTooSlow',
  'LogsErrors',
  'NoProgress',
  'NotListening',
  'PodNotStopped',
  'ProbeFails',
  'ProvisionerAbsent',
]
const CAUSE_UNKNOWN = 'keelson why does not know the cause, and shows only evidence.'

/** A finding's commands as text. Without a complete fix, it gets the advice of its code. */
export function proposalOf(
  finding: TracedFinding,
  flags: readonly string[] | undefined,
): WhySuggestedRemedy {
  const { code, look } = finding
  const isUnknown = finding.isUnproven === true || SYMPTOM_CODES.includes(code)
  const wanted = isUnknown ? undefined : finding.fix
  const fix = ifPrintable(wanted?.command)
  const notes =
    wanted && !fix ? ['No fix is printed, because it would show a password.'] : fix?.notes
  const advice = finding.remedy ?? (isComplete(fix) ? undefined : adviceFor(code))
  const remedy = isUnknown ? `${CAUSE_UNKNOWN} ${advice}` : advice
  return {
    fix: fix && commandText(fix, flags),
    fixKind: fix && wanted?.kind,
    notes: notes?.length ? notes : undefined,
    ...(remedy && { remedy }),
    look: look && commandText(look, flags),
  }
}

function adviceFor(code: string): string | undefined {
  const ofMissing = code.endsWith('Missing')
    ? 'Create the object, or correct the reference.'
    : undefined
  return entryOf(FINDING_CODES, code)?.advice ?? ofMissing
}

/** A finding as one entry of a survey. */
export function surveyFinding(
  finding: TracedFinding,
  objects: WhyScanFinding['objects'],
  proposal: WhySuggestedRemedy,
): WhyScanFinding {
  const { check, level, code, subject, message, chain = [] } = finding
  const released = { summary: message, severity: releasedSeverity(finding) }
  return { check, level, code, subject, message, ...released, objects, chain, ...proposal }
}

function releasedSeverity({ level, check }: HealthFinding): string {
  if (level !== 'warning') return level === 'ok' ? 'waiting' : 'failing'
  if (check === REFERENCES_CHECK) return 'latent'
  return check === WARNINGS_CHECK ? 'warning' : 'degraded'
}

/** The fields that a survey takes from its worst finding. */
export function headlineOf(worst: WhyScanFinding): Omit<WhyReport, 'unread'> {
  const { message, code, chain, fix, fixKind, notes, remedy, look } = worst
  const proposal = { fix, fixKind, notes, look, ...(remedy && { remedy }) }
  return { verdict: 'finding', summary: message, code, chain, ...proposal }
}

/** The verdict of a report without a finding. `ifHealthy` is its summary if all could be read. */
export function withoutFinding(
  ifHealthy: string,
  unread: readonly string[],
  unanswered: readonly string[],
): Pick<WhyReport, 'verdict' | 'summary' | 'unanswered'> {
  if (unanswered.length > 0) {
    const gap = `${unanswered.join(', ')} did not answer in time`
    const summary = `Cannot tell: ${gap}, so the logs and sockets of pods were not checked.`
    return { verdict: 'undecided', summary, unanswered }
  }
  if (unread.length > 0) return { verdict: 'undecided', summary: cannotTell(unread) }
  return { verdict: 'healthy', summary: `No finding: ${ifHealthy}.` }
}

/** The sentence that stands in place of "nothing has failed" if anything could not be read. */
export function cannotTell(unread: readonly string[]): string {
  return `Cannot tell whether anything has failed, because ${someOf(unread)} could not be read.`
}

/** A report for a terminal. The first line is the cause. */
export function reportLines(report: WhyReport, now: number): readonly string[] {
  const { summary, change, unread, findings = [] } = report
  const own: Partial<WhyReport> = findings.length > 0 ? {} : report
  const { chain = [], look } = own
  const lines = [
    findings.length === 0 || report.verdict === 'undecided' ? summary : undefined,
    ...surveyLines(findings),
    ...chain.map((link, at) => `  ${at === 0 ? ' ' : '>'} ${link}`),
    change && `Since:  ${changeText(change, now)}`,
    ...proposalLines(own),
    look && `Look:   ${look}`,
    ...(report.risks ?? []).flatMap((risk) => [
      `Risk:   ${risk.summary}`,
      ...proposalLines(risk).map((line) => `  ${line}`),
    ]),
    listLine('Checked:    ', findings.length > 0 ? [] : report.checked, ', '),
    listLine('Not checked:', report.unchecked, '; '),
    listLine('Could not read:', unread, ', '),
  ]
  return lines.filter((line) => line !== undefined).map(printable)
}

function proposalLines({ fix, notes = [], remedy }: WhySuggestedRemedy): readonly string[] {
  return [
    ...(fix ? [`Fix:    ${fix}`] : []),
    ...notes.map((note) => `Note:   ${note}`),
    ...(remedy ? [`Advice: ${remedy}`] : []),
  ]
}

function surveyLines(all: readonly WhyScanFinding[]): readonly string[] {
  const rows = all.map(({ level, subject, objects: [first = subject, ...others], message }) => {
    const name = first ? `${first.kind.toLowerCase()}/${first.name}` : 'cluster'
    const more = others.length > 0 ? ` (+${others.length} more)` : ''
    return [level, first?.namespace ?? '', name + more, message]
  })
  const lines = tableLines(rows)
  return all.flatMap((finding, index) => [
    lines[index] ?? '',
    ...(finding.level === 'ok' ? [] : proposalLines(finding)).map((line) => `  ${line}`),
  ])
}

function listLine(
  title: string,
  items: readonly string[] | undefined,
  separator: string,
): string | undefined {
  if (!items?.length) return undefined
  const more = items.length > ITEMS_MAX ? [`${items.length - ITEMS_MAX} more`] : []
  return `${title} ${[...items.slice(0, ITEMS_MAX), ...more].join(separator)}`
}

function changeText(
  { object, type, time, manager, fields: all }: SuspectedUserWrite,
  now: number,
): string {
  const fields = tellingFields(all)
  const seconds = Math.max(0, Math.round((now - Date.parse(time ?? '')) / 1000))
  const when = Number.isNaN(seconds) ? '' : ` ${durationText(seconds * 1000)} ago`
  const more = fields.length > 2 ? `, and ${fields.length - 2} more` : ''
  const what = fields.length > 0 ? `: ${fields.slice(0, 2).map(fieldText).join(', ')}${more}` : ''
  return `${object} was ${type}${manager ? ` by ${manager}` : ''}${when}${what}`
}

function fieldText({ path, before, after }: FieldChange): string {
  const from = JSON.stringify(before) ?? 'none'
  const to = JSON.stringify(after) ?? 'none'
  const isShort = `${from}${to}`.length <= 2 * VALUE_LENGTH_MAX
  return isShort ? withoutPasswords(`${path} ${from} -> ${to}`) : path
}

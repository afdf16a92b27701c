// What `keelson history` and `keelson rewind` do.
import { errorText, parseWhen, printable, shellLine, UsageError } from '../base/index.ts'
import type { ChangeImpactPlan } from '../kube/insight/plan/index.ts'
import { ApiHistorySource, historyLines, performRewind } from '../kube/insight/rewind/index.ts'
import {
  clusterTime,
  dataLines,
  FILES_STAY,
  planData,
  rewindData,
} from '../kube/insight/rewind/index.ts'
import { isNamespace, objectsLeftBehind, type RewindRequest } from '../kube/insight/rewind/index.ts'
import { prepareRewind, reportLines, writesIn, writesTo } from '../kube/insight/rewind/index.ts'
import type {
  ObjectHistoryEntry,
  PreparedRewind,
  RewindReport,
  RewindResult,
} from '../kube/insight/rewind/index.ts'
import type { ObjectHistorySource } from '../kube/api/history/index.ts'
import { resolveTarget, type UserNamedObject } from '../kube/client/target.ts'
import type { KubeTransport } from '../kube/client/transport.ts'
import { realClock } from '../os/index.ts'
import type { BackupReadFlags } from '../machines/backups/read-past.ts'
import { sectionsText } from './commands/plan.ts'
import { confirm } from './confirm.ts'
import { clusterWords, connect, type ClusterTargetFlags } from './flags/cluster.ts'
import { write, type OutputFormatFlag } from './printer.ts'

type HistorySourceFlags = ClusterTargetFlags &
  BackupReadFlags &
  OutputFormatFlag & { readonly fromBackup?: string }
type HistoryCommandFlags = HistorySourceFlags & { readonly all?: boolean; readonly limit: number }
type RewindFlags = HistorySourceFlags & {
  readonly to?: string
  readonly withData?: boolean
  readonly dryRun?: boolean
  readonly yes?: boolean
}

/** Prints the writes to an object, the newest first. */
export async function showHistory(text: string, flags: HistoryCommandFlags): Promise<void> {
  const { client, namespace } = await connect(flags)
  const target = await resolveTarget(client.api, text, namespace)
  const past = (await backupOf(target, flags)) ?? (await ApiHistorySource.open(client))
  const changes: ObjectHistoryEntry[] = []
  const writes = isNamespace(target)
    ? writesIn({ client, past }, target, (line) => console.error(`Not listed: ${printable(line)}`))
    : writesTo(past, target.resource, target)
  for await (const change of writes) {
    if (change.isRoutine && !flags.all) continue
    if (changes.push(change) === flags.limit) break
  }
  if (changes.length === 0) {
    const where = target.namespace === undefined ? '' : ` in the namespace ${target.namespace}`
    throw new Error(`no version of ${text} was found${where}`)
  }
  await print(flags.output === 'json' ? [JSON.stringify({ changes })] : historyLines(changes))
}

/** Shows the diff of a rewind, asks, and writes it. */
export async function rewind(text: string, flags: RewindFlags): Promise<void> {
  const when = flags.to === undefined ? undefined : parseWhen(flags.to)
  if (flags.withData && flags.fromBackup !== undefined) {
    throw new UsageError(
      '--with-data cannot be used with --from-backup; to restore files from a backup, ' +
        'run keelson restore namespace',
    )
  }
  const { client, transport, namespace, named } = await connect(flags, { writes: !flags.dryRun })
  const target = await resolveTarget(client.api, text, namespace)
  const backup = await backupOf(target, flags)
  const order = {
    client,
    clock: realClock,
    target,
    when,
    backup,
    kubectlFlags: clusterWords(named),
  }
  const data = flags.withData ? await planData(order) : undefined
  const prepared = await prepareRewind(
    data ? { ...order, when: { type: 'time', time: data.time } } : order,
  )
  const { plan, lines: planLines, obstacle } = await planOf(transport, prepared)
  const notes = prepared.report.notes.filter(({ text }) => !data || text !== FILES_STAY)
  const report = { ...prepared.report, notes, data, obstacle: prepared.report.obstacle ?? obstacle }
  const isJson = flags.output === 'json'
  const isDone = flags.dryRun === true || (report.changes.length === 0 && !data)
  const lines = [...reportLines(report), ...(data ? dataLines(data) : []), ...planLines]
  if (!isJson) await print(lines)
  // The question needs its diff, and stdout holds nothing but the JSON.
  else if (!isDone && !flags.yes) console.error(lines.join('\n'))
  if (isDone) {
    if (isJson) await print([JSON.stringify({ ...report, plan, isWritten: false })])
    if (obstacle !== undefined) throw new Error(printable(obstacle))
    return throwIfRefused(report, 'would be refused')
  }
  if (report.obstacle !== undefined) {
    throw new Error(`nothing was changed: ${printable(report.obstacle)}`)
  }
  if (!flags.yes) await confirm()
  const undoTime = data ? await clusterTime(order) : 0
  const result = await performRewind(order, report)
  const point = data
    ? [new Date(undoTime).toISOString(), '--with-data']
    : [`${result.undoRevision}`]
  const undo = rewindLine(text, target, point, named)
  // The files go last, so that a newer program cannot change them again.
  if (data) {
    console.error(`The files are rewound even if you interrupt this command. To undo: ${undo}`)
    await rewindData(order, data, undoTime, (line) => console.error(printable(line)))
  }
  const isBack = !backup && result.changes.every(({ error }) => error === undefined)
  const next = isBack ? await nextCommands(order, prepared, named) : []
  const json = { ...report, plan, ...result, undo, next, isWritten: true }
  await print(isJson ? [JSON.stringify(json)] : resultLines(result, undo, data?.files.length))
  if (!isJson && next.length > 0)
    await print(['To bring back its objects:', ...next.map((line) => `  ${printable(line)}`)])
  // Without --to, the same command would undo what this one has written.
  throwIfRefused(result, `failed; to retry them, repeat the command with --to ${report.revision}`)
}

/** A plan can stop a rewind, but is not required: it needs more rights, and may fail. */
export async function planOf(
  transport: KubeTransport,
  rewind: PreparedRewind,
): Promise<{
  readonly plan?: ChangeImpactPlan
  readonly lines: readonly string[]
  readonly obstacle?: string | undefined
}> {
  if (rewind.steps.length === 0 || rewind.report.obstacle !== undefined) return { lines: [] }
  const { planSections } = await import('../kube/insight/plan/index.ts')
  const { obstacleIn, planRewind } = await import('../kube/insight/rewind/plan/index.ts')
  try {
    const plan = await planRewind(transport, rewind)
    return { plan, lines: [sectionsText(planSections(plan))], obstacle: obstacleIn(plan) }
  } catch (error) {
    return { lines: [`The effects could not be predicted: ${printable(errorText(error))}`] }
  }
}

async function backupOf(
  target: UserNamedObject,
  flags: HistorySourceFlags,
): Promise<ObjectHistorySource | undefined> {
  if (flags.fromBackup === undefined) return undefined
  const { readPast } = await import('../machines/backups/read-past.ts')
  return readPast(flags.fromBackup, target, flags, console.error)
}

function resultLines({ changes }: RewindResult, undo: string, volumes = 0): readonly string[] {
  const written = changes.filter(({ error }) => error === undefined).length
  const remarks = changes.flatMap(({ object, error, remark = error }) =>
    remark === undefined ? [] : [printable(`${object}: ${remark}`)],
  )
  const counts = Object.entries({ object: written, volume: volumes })
    .filter(([, count]) => count > 0)
    .map(([noun, count]) => `${count} ${noun}${count === 1 ? '' : 's'}`)
  if (counts.length === 0) return remarks
  return [...remarks, `Rewound ${counts.join(' and ')}. To undo: ${undo}`]
}

/** It names the cluster as this command did, so that it cannot reach another. */
function rewindLine(
  text: string,
  { namespace }: UserNamedObject,
  point: readonly string[],
  flags: ClusterTargetFlags,
): string {
  const place = namespace === undefined ? [] : ['-n', namespace]
  return shellLine(['keelson', 'rewind', text, '--to', ...point, ...place, ...clusterWords(flags)])
}

/** The rewinds of a restored definition's objects. A failure here must not hide the undo. */
async function nextCommands(
  order: RewindRequest,
  { steps, report: { revision } }: PreparedRewind,
  flags: ClusterTargetFlags,
): Promise<readonly string[]> {
  try {
    const objects = await objectsLeftBehind(order, steps, revision)
    return objects.map((one) =>
      rewindLine(`${order.target.name}/${one.name}`, one, [`${revision}`], flags),
    )
  } catch (error) {
    console.error(`Its objects cannot be listed: ${printable(errorText(error))}`)
    return []
  }
}

function throwIfRefused({ changes }: Pick<RewindReport, 'changes'>, what: string): void {
  const count = changes.filter(({ error }) => error !== undefined).length
  if (count > 0) throw new Error(`${count} of ${changes.length} writes ${what}`)
}

function print(lines: readonly string[]): Promise<void> {
  return write(lines.map((line) => `${line.trimEnd()}\n`).join(''))
}

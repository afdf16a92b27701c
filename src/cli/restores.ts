// What `keelson volume points`, `volume extract`, `restore claim` and `restore namespace` do.
import {
  bytesText,
  counted,
  errorText,
  parseWhen,
  printable,
  shellLine,
  UsageError,
} from '../base/index.ts'
import { shownPath } from '../kube/addons/local-volumes/restores/confined-files.ts'
import type { RestorePointFileEntry } from '../kube/addons/local-volumes/restores/requests.ts'
import { keyOf } from '../kube/api/objects/resource.ts'
import { versionText } from '../kube/api/objects/volume-version.ts'
import { timeText } from '../kube/api/times.ts'
import { realClock } from '../os/index.ts'
import { absenceText } from '../machines/restores/claims/restore-point-agent-client.ts'
import * as claims from '../machines/restores/claims/claim.ts'
import { extractFiles, pathsOf } from '../machines/restores/claims/extract.ts'
import { keyForNodes } from '../machines/restores/claims/fill.ts'
import { lookUp, parseClaim } from '../machines/restores/claims/look-up.ts'
import * as namespaces from '../machines/restores/claims/namespace.ts'
import type { ClaimRestoreResult } from '../machines/restores/claims/perform.ts'
import type { ClaimRestorePlan } from '../machines/restores/claims/plan.ts'
import {
  hasTime,
  isNewest,
  pointText,
  type RestorePoint,
} from '../machines/restores/claims/points.ts'
import {
  openBackups,
  openCluster,
  sessionFor,
  type RestoreAccessFlags,
  type OpenedVolumeBackups,
} from '../machines/restores/claims/session.ts'
import { confirm } from './confirm.ts'
import { show, write, type OutputFormatFlag } from './printer.ts'
import { planOf } from './rewind.ts'

type RestoreCommonFlags = RestoreAccessFlags & OutputFormatFlag
type VolumeExtractFlags = RestoreCommonFlags & {
  readonly into?: string
  readonly point?: string
  readonly list?: boolean
}
type RestoreCommandFlags = RestoreCommonFlags & {
  readonly to?: string
  readonly as?: string
  readonly node?: string
  readonly dryRun?: boolean
  readonly yes?: boolean
}

/** Prints what it has found, and then fails if the backups could not be read. */
export async function showPoints(text: string, flags: RestoreCommonFlags): Promise<void> {
  const { source, survey, backups, clusterFailure } = await lookUp(text, flags)
  const { points: all, unasked } = survey
  const points = all.map((one) => ({ ...pointJson(one), isNewest: isNewest(one, all) }))
  const rows = points.map(({ id, kind, time, node, place, name, isNewest, damage }) => {
    const when = time === undefined ? '-' : timeText(Date.parse(time))
    const mark = damage === undefined ? (isNewest ? 'newest' : '-') : 'damaged'
    return [id, kind, when, node ?? place ?? '', name ?? '-', mark]
  })
  const head = ['id', 'kind', 'time', 'where', 'name', 'mark']
  const json = { claim: keyOf(source), points, unasked }
  await show({ json, head, rows: rows.map((row) => row.map(printable)) }, flags.output)
  for (const absence of unasked) tell(`warning: ${absenceText(absence)}`)
  if (clusterFailure) tell(`warning: only backups are listed: ${errorText(clusterFailure)}`)
  if (backups?.failure) throw backups.failure
  tell(searchText(backups))
  if (points.length === 0)
    throw new Error(`no restore point of the claim ${keyOf(source)} was found`)
}

/** The cluster keeps no list of backup locations, so a listing covers only one. */
function searchText(backups: OpenedVolumeBackups | undefined): string {
  const flags = 'pass --from PLACE and --password-file FILE'
  if (backups === undefined) return `no backups are listed; ${flags}`
  const { location, repository } = backups
  return repository
    ? `looked for backups only in ${location.url}; for another location, pass --from PLACE`
    : `no backups are listed: ${location.url} has no saved volumes, or no password was given; ${flags}`
}

export async function extract(
  text: string,
  given: readonly string[],
  flags: VolumeExtractFlags,
): Promise<void> {
  const paths = pathsOf(given.length === 0 ? ['.'] : given)
  const into = given.length === 0 || flags.list ? undefined : flags.into
  if (given.length > 0 && !flags.list && into === undefined) {
    throw new UsageError('pass --into with a folder for the files, or pass --list')
  }
  const { point, files } = (await lookUp(text, flags)).open(flags.point)
  tell(`reading ${pointText(point)} (point ${point.id})`)
  const entries =
    into === undefined
      ? (await Promise.all(paths.map((path) => files.list(path)))).flat()
      : await extractFiles(files, paths, into)
  const left = into === undefined ? [] : entries.filter(({ type }) => type === 'other')
  for (const { path } of left) tell(`left out ${shownPath(path)}: it is a device, pipe or socket`)
  const shown = entries.filter((one) => into === undefined || one.type !== 'other').map(entryJson)
  const json = { point: pointJson(point), into, files: shown }
  if (into === undefined || flags.output === 'json') {
    const rows = shown.map((one) => [printable(one.path), one.type, `${one.size}`, one.modified])
    return show({ json, head: ['path', 'type', 'bytes', 'modified'], rows }, flags.output)
  }
  const bytes = bytesText(shown.reduce((sum, { size }) => sum + size, 0))
  const count = shown.filter(({ type }) => type !== 'folder').length
  await print([`Extracted ${count} ${count === 1 ? 'file' : 'files'} (${bytes}) into ${into}.`])
}

export async function restoreClaim(
  text: string,
  flags: RestoreCommandFlags & { readonly point?: string },
): Promise<void> {
  const time = timeOf(flags.to)
  const { client, namespace } = await openCluster(flags, { writes: !flags.dryRun })
  const source = parseClaim(text, namespace)
  const as = flags.as === undefined ? undefined : parseClaim(flags.as, source.namespace)
  const backups = await openBackups(flags, keyForNodes)
  const session = sessionFor(client, backups)
  const restore = await claims.prepareClaim(session, backups, { ...flags, source, as, time })
  const json = { ...planJson(restore.plan), notes: restore.lines.slice(1).map((one) => one.trim()) }
  if (!(await isAgreed(restore.lines, json, flags))) return
  const [done] = (await claims.restoreClaim(session, restore)).map((one) => resultOf(one, flags))
  if (flags.output === 'json') return print([JSON.stringify({ ...json, ...done, isWritten: true })])
  await print(done === undefined ? [] : resultLines(done))
}

export async function restoreNamespace(
  name: string,
  flags: RestoreCommandFlags & Omit<namespaces.RestoreNamespaceRequest, 'name' | 'time'>,
): Promise<void> {
  const time = timeOf(flags.to)
  const backups = await openBackups(flags, keyForNodes)
  if (backups === undefined)
    throw new UsageError('pass --from with the folder or the s3:// URL of the backups')
  const { client, transport, named } = await openCluster(flags, { writes: !flags.dryRun })
  const session = sessionFor(client, backups)
  const restore = await namespaces.prepareNamespace(session, backups, { ...flags, name, time })
  const { backup, rewind, plans } = restore
  // The plan knows what controllers would delete after a change.
  const isRisky = rewind.steps.some(({ live }) => live !== undefined)
  const obstacle = isRisky ? (await planOf(transport, rewind)).obstacle : undefined
  if (obstacle !== undefined) throw new Error(`nothing was changed: ${printable(obstacle)}`)
  const namespace = flags.as ?? name
  const { changes, notes } = rewind.report
  const json = { namespace, backup, changes, notes, claims: plans.map(planJson) }
  if (!(await isAgreed(restore.lines, json, flags))) return
  const result = await namespaces.restoreNamespace(session, restore)
  const done = result.claims.map((one) => resultOf(one, flags))
  const point = ['--to', `${result.undoRevision}`, ...clusterWords(named)]
  const isUndoable = isRisky && result.undoRevision !== undefined
  const undo = isUndoable
    ? shellLine(['keelson', 'rewind', `namespace/${namespace}`, ...point])
    : undefined
  const failed = result.changes.filter(({ error }) => error !== undefined)
  const all = { ...json, changes: result.changes, claims: done, undo, isWritten: true }
  const lines = [
    ...result.changes.flatMap(({ object, error, remark = error }) =>
      remark ? `${object}: ${remark}` : [],
    ),
    ...done.flatMap(resultLines),
    `Restored ${counted(result.changes.length - failed.length, 'object')} of ${namespace} from ${backup}.`,
    ...(undo === undefined ? [] : [`To undo that: ${undo}`]),
  ]
  await print(flags.output === 'json' ? [JSON.stringify(all)] : lines)
  if (failed.length > 0)
    throw new Error(`${failed.length} of ${result.changes.length} writes failed`)
}

/** Shows what would change, and asks. Resolves with false after a dry run. */
async function isAgreed(
  lines: readonly string[],
  json: object,
  { output, dryRun, yes }: RestoreCommandFlags,
): Promise<boolean> {
  // The question needs its text, and stdout holds nothing but the JSON.
  if (output === 'json') lines.forEach(tell)
  else await print(lines)
  if (dryRun && output === 'json') await print([JSON.stringify({ ...json, isWritten: false })])
  if (!dryRun && !yes) await confirm()
  return !dryRun
}

type RestoredClaimOutput = Omit<ClaimRestoreResult, 'aside' | 'point'> &
  Partial<Record<'aside' | 'undo', string>>

function resultOf(
  { claim, volume, node, aside }: ClaimRestoreResult,
  flags: RestoreCommonFlags,
): RestoredClaimOutput {
  if (aside === undefined) return { claim, volume, node }
  const words = ['keelson', 'restore', 'claim', claim, '--point', aside.id, ...clusterWords(flags)]
  return { claim, volume, node, aside: aside.id, undo: shellLine(words) }
}

function resultLines({ claim, node, aside, undo }: RestoredClaimOutput): readonly string[] {
  const kept =
    undo === undefined
      ? []
      : [`Its previous files are kept as restore point ${aside}. To undo: ${undo}`]
  return [`Restored the claim ${claim} on ${node}.`, ...kept]
}

/** An undo names the cluster as this command did, so that it cannot reach another. */
function clusterWords({ kubeconfig, dataDir }: RestoreAccessFlags): readonly string[] {
  const flags = Object.entries({ '--kubeconfig': kubeconfig, '--data-dir': dataDir })
  return flags.flatMap(([flag, value]) => (value ? [flag, value] : []))
}

function timeOf(text: string | undefined): number | undefined {
  const when = text === undefined ? undefined : parseWhen(text)
  if (when?.type === 'revision')
    throw new UsageError('--to needs a duration or a time, not a revision')
  return when?.type === 'ago' ? realClock.wallTime() - when.milliseconds : when?.time
}

function planJson(plan: ClaimRestorePlan): object {
  const isInPlace = plan.type === 'in-place'
  return {
    claim: keyOf(plan.at),
    point: pointJson(plan.point),
    node: plan.finalNode,
    isInPlace,
    isPrimaryLost: isInPlace && plan.isPrimaryLost,
    stoppedPods: isInPlace ? plan.pods.map(({ metadata }) => metadata.name) : [],
  }
}

function pointJson(
  point: RestorePoint,
): Pick<RestorePoint, 'id' | 'kind' | 'volume' | 'node' | 'name'> &
  Record<'time' | 'place' | 'version' | 'damage', string | undefined> {
  const { id, kind, volume, node, name } = point
  const isDated = hasTime(point) || kind === 'live'
  const time = isDated ? new Date(point.time).toISOString() : undefined
  const place = point.saved && point.place
  const version = point.version && versionText(point.version)
  return { id, kind, time, node, place, name, volume, version, damage: point.saved?.damage }
}

function entryJson(
  entry: RestorePointFileEntry,
): Omit<RestorePointFileEntry, 'modified'> & { modified: string } {
  const target = entry.target && shownPath(entry.target)
  return { ...entry, path: shownPath(entry.path), target, modified: timeText(entry.modified) }
}

function tell(text: string): void {
  console.error(printable(text))
}

function print(lines: readonly string[]): Promise<void> {
  return write(lines.map((line) => `${printable(line)}\n`).join(''))
}

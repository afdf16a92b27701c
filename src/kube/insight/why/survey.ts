// All that is wrong in a namespace or a cluster.
import { errorText } from '../../../base/index.ts'
import { controllerOf } from '../../api/objects/owners.ts'
import {
  compareText,
  isDeleting,
  type KubeObject,
  type Resource,
} from '../../api/objects/resource.ts'
import { groupResource } from '../../client/discovery.ts'
import { inTurns } from '../../client/in-turns.ts'
import { hasStatus } from '../../client/kube-client.ts'
import { findingsOf } from './diagnose.ts'
import type { DiagnosisClusterView } from './evidence.ts'
import {
  findingOf,
  IN_PROGRESS,
  nameOf,
  UNREAD_CHECK,
  worstFirst,
  type TracedFinding,
} from './finding.ts'
import { ownChecksOf } from './objects/kinds.ts'
import type { DiagnosisRunResult, LiveDiagnosisRunner } from './reading/live-diagnosis-runner.ts'
import {
  cannotTell,
  headlineOf,
  proposalOf,
  surveyFinding,
  withoutFinding,
  type WhyReport,
  type WhyScanFinding,
} from './report.ts'
import { NOT_CHECKED, notChecked } from '../../../base/health/finding.ts'

/** Kinds of many objects that no check reads. */
const UNUSED = /^(events\.events|endpoints\.$|leases\.coord|controllerrevisions\.|ipaddresses\.net)/
/** These are evidence about other objects. One list saves a request for each namespace. */
const RECORDS = ['events.', 'endpointslices.discovery.k8s.io']

/** A controller gets this long to clean up after an object. */
const DELETION_MS = 60_000
/** A Deployment's default deadline for progress. */
const START_MS = 600_000

interface ObjectWithFinding {
  readonly object: KubeObject
  readonly finding: TracedFinding
}

/** The objects of a scope, and what could not be listed. */
export interface WhyScannedObjects extends Pick<DiagnosisRunResult<never>, 'unread' | 'unchecked'> {
  readonly objects: readonly KubeObject[]
}

/** Lists some kinds, or else all but what a workload answers for. */
export async function takeStock(
  reader: LiveDiagnosisRunner,
  namespace: string | undefined,
  kinds?: readonly Resource[],
): Promise<WhyScannedObjects> {
  const { value: served, unread } = await reader.run((seen) => seen.discover())
  const all = served?.resources.filter(
    ({ isNamespaced }) => isNamespaced || namespace === undefined,
  )
  const wanted = kinds ?? (all ?? []).filter((one) => !UNUSED.test(groupResource(one)))
  const lists = await inTurns(wanted, (resource) =>
    tolerant(reader, resource.plural, (seen) => {
      const objects = seen.list(resource, resource.isNamespaced ? namespace : undefined)
      return kinds || !RECORDS.includes(groupResource(resource)) ? objects : []
    }),
  )
  const objects = lists.flatMap(({ value }) => value ?? [])
  const uids = new Set(objects.map(({ metadata }) => metadata.uid))
  const isCovered = (object: KubeObject): boolean => {
    const owner = /^(Pod|ReplicaSet|Job)$/.test(object.kind) ? controllerOf(object) : undefined
    return Boolean(owner && owner.kind !== 'Node' && ownChecksOf(owner) && uids.has(owner.uid))
  }
  const down = served?.unavailable.map((version) => `the API ${version} (it does not answer)`)
  return {
    objects: objects.filter((one) => isDeleting(one) || !isCovered(one)),
    unread: [...unread, ...(down ?? []), ...lists.flatMap((one) => one.unread)],
    unchecked: lists.flatMap((one) => one.unchecked),
  }
}

/** Checks each object, and lists each cause once. `place` is such as `in the cluster`. */
export async function judgeStock(
  reader: LiveDiagnosisRunner,
  stock: WhyScannedObjects,
  place: string,
  kubectlFlags: readonly string[] | undefined,
): Promise<WhyReport> {
  const outcomes = await inTurns(stock.objects, (object) =>
    tolerant(reader, nameOf(object), (seen) =>
      [...(isLeaving(object, seen) ? [] : findingsOf(object, seen))]
        .filter(({ code }) => code !== IN_PROGRESS || !isDeleting(object))
        .map((finding) => ({ object, finding: inSurvey(object, finding, seen) })),
    ),
  )
  const findings = eachCauseOnce(
    outcomes.flatMap(({ value = [], unread }) => value.map((one) => unlessUnread(one, unread))),
    kubectlFlags,
  )
  const unread = [...new Set([stock, ...outcomes].flatMap((one) => one.unread))]
  const limits = [
    'whether applications respond correctly',
    'application errors in the logs of ready pods',
  ]
  const unchecked = [
    ...new Set([...limits, ...[...outcomes, stock].flatMap((one) => one.unchecked)]),
  ]
  const checked = [
    `the conditions, references and warnings of ${stock.objects.length} object(s)`,
    'the pods of each workload',
  ]
  const rest = { chain: [], findings, checked, unchecked, unread }
  const [worst] = findings
  if (worst && worst.level !== 'ok' && worst.code !== NOT_CHECKED)
    return { ...rest, ...headlineOf(worst) }
  return {
    ...withoutFinding(
      `everything ${place} passed the checks that were run`,
      unread,
      reader.unanswered,
    ),
    ...rest,
  }
}

/** "Under way" says that nothing has failed, which holds only if all could be read. */
function unlessUnread(found: ObjectWithFinding, unread: readonly string[]): ObjectWithFinding {
  const { object, finding } = found
  if (finding.code !== IN_PROGRESS || unread.length === 0) return found
  const advice = 'Ask again as a user that may read these objects.'
  const unknown = notChecked(UNREAD_CHECK, advice, cannotTell(unread))
  return { object, finding: { ...unknown, chain: finding.chain } }
}

function eachCauseOnce(
  all: readonly ObjectWithFinding[],
  flags: readonly string[] | undefined,
): readonly WhyScanFinding[] {
  // The object with the shortest way to a cause is the one to fix. A Service only leads to pods.
  const wayOf = ({ object, finding: { chain = [] } }: ObjectWithFinding): number =>
    chain.length + (object.kind === 'Service' ? 0.5 : 0)
  const sorted = all.toSorted((a, b) => worstFirst(a.finding, b.finding) || wayOf(a) - wayOf(b))
  const causes = [...Map.groupBy(sorted, keyOfCause)].flatMap(([, some]) => {
    if (some[0] === undefined) return []
    const { finding } = some[0]
    const objects = [...new Set(some.map(({ object }) => object))].map(
      ({ apiVersion, kind, metadata: { namespace, name } }) => ({
        apiVersion,
        kind,
        namespace,
        name,
      }),
    )
    return surveyFinding(finding, objects, proposalOf(finding, flags))
  })
  return causes.toSorted(
    (a, b) =>
      worstFirst(a, b) || b.objects.length - a.objects.length || compareText(a.message, b.message),
  )
}

/** Most texts mean the same only within a namespace. A node is the same for all. */
function keyOfCause({ object, finding }: ObjectWithFinding): string {
  const isOfNode = finding.subject?.kind === 'Node'
  return `${isOfNode ? '' : object.metadata.namespace} ${finding.message}`
}

function isLeaving({ metadata }: KubeObject, { now }: DiagnosisClusterView): boolean {
  return now - Date.parse(metadata.deletionTimestamp ?? '') < DELETION_MS
}

/**
 * What a user suspects when asking about one object is often by design among all of them. A start
 * that hangs reports no failure, and shows only by its age.
 */
function inSurvey(
  object: KubeObject,
  finding: TracedFinding,
  { now }: DiagnosisClusterView,
): TracedFinding {
  const { kind } = object
  const { code, message, since, chain = [] } = finding
  if (code === IN_PROGRESS && now - Date.parse(since ?? '') > START_MS) {
    const text = `There has been no progress for more than ten minutes. ${message}`
    return { ...finding, ...findingOf('NoProgress', text), level: 'warning' }
  }
  const isSpare =
    kind === 'Service' && (controllerOf(object) || object.metadata.namespace === 'kube-system')
  const isIdle =
    (kind === 'DaemonSet' && code === 'NoNodeSelected') ||
    (kind === 'Service' &&
      (code === 'ScaledToZero' || (code === 'IngressDenied' && chain.length === 0))) ||
    (isSpare && code === 'SelectorMatchesNothing')
  return isIdle ? { ...finding, level: 'ok', fix: undefined } : finding
}

/** One kind whose conversion webhook is down must not hide all else that is wrong. */
function tolerant<Value>(
  reader: LiveDiagnosisRunner,
  what: string,
  diagnose: (evidence: DiagnosisClusterView) => Value,
): Promise<DiagnosisRunResult<Value>> {
  return reader.run(diagnose).catch((error: unknown) => {
    if (hasStatus(error, 401)) throw error
    const unread = [`${what} (${errorText(error)})`]
    return { value: undefined, unread, lacking: unread, unchecked: [] }
  })
}

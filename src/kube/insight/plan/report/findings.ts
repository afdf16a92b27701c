import { builtInKinds } from '../../../api/kinds.ts'
import type { KubeObject } from '../../../api/objects/resource.ts'
import type { WhyScanFinding } from '../../why/index.ts'
import type { PlanClusterObjectsCopy } from '../copy.ts'
import { refText, type PredictedFinding, type PlanObjectRef } from '../model/index.ts'
import { ROOT_CA } from '../needs.ts'
import { refOf, type PlanSandboxChangeHistory, type SettledPlanSandboxState } from './course.ts'

/** These only say that the sandbox lacks some program, or repeat that a node is lost. */
const OF_THE_SANDBOX = new Set([
  'FinalizerRemains',
  'NodeSilent',
  'NoLoadBalancer',
  'NoProgress',
  'NoSelector',
  'ProvisionerAbsent',
  'SchedulerAbsent',
])
const TAKES_REQUESTS = /^(Service|Ingress|[A-Z]+Route)$/

/** Whether the real cluster would have a finding of the sandbox too. */
export function isOfTheCluster(
  { level, code, subject }: WhyScanFinding,
  { unread }: PlanClusterObjectsCopy,
): boolean {
  return (
    level !== 'ok' &&
    !OF_THE_SANDBOX.has(code) &&
    !(code === 'ConfigMapMissing' && subject?.name === ROOT_CA) &&
    !(code === 'KindUnknown' && unread.has('customresourcedefinitions.apiextensions.k8s.io'))
  )
}

/** The findings of `why` that the change brings. */
export function newFindings(
  before: readonly WhyScanFinding[],
  after: readonly WhyScanFinding[],
  course: PlanSandboxChangeHistory,
  copy: PlanClusterObjectsCopy,
): readonly PredictedFinding[] {
  const isReal = (finding: WhyScanFinding): boolean => isOfTheCluster(finding, copy)
  const old = before.filter(isReal)
  const known = new Set(old.flatMap((one) => one.objects.map((ref) => identityOf(one, ref))))
  const existed = byName(course.before)
  const exists = byName(course.after)
  const losesSecret = [...existed].some(
    ([name, { kind }]) => kind === 'Secret' && !exists.has(name),
  )
  return after.filter(isReal).flatMap((finding) => {
    const { level, code, subject, message: summary, remedy } = finding
    const mayCome = code === 'SecretMissing' && !losesSecret
    const objects = finding.objects
      .map(({ kind, namespace, name }) => ({ kind, namespace, name }))
      // Nothing reclaims a volume here, and `data` tells its fate.
      .filter((ref) => ref.kind !== 'PersistentVolume' && !known.has(identityOf(finding, ref)))
      .filter((ref) => !mayCome || !mayOrderSecret(exists.get(refText(ref))))
    const stopsRequests = level === 'failure' ? !mayCome : code === 'ServiceMissing'
    const isOutage =
      stopsRequests &&
      objects.some((ref) => TAKES_REQUESTS.test(ref.kind) && existed.has(refText(ref)))
    return objects.length === 0
      ? []
      : { code, ...(subject && { subject }), summary, ...(remedy && { remedy }), objects, isOutage }
  })
}

/** A pod may come to another node in the sandbox, while its finding stays the same. */
function identityOf({ code, subject }: WhyScanFinding, ref: PlanObjectRef): string {
  const what = subject?.kind === 'Node' ? [] : [subject?.kind, subject?.name, subject?.part]
  return [refText(ref), code, ...what].join(' ').trimEnd()
}

function byName({ objects }: SettledPlanSandboxState): ReadonlyMap<string, KubeObject> {
  return new Map([...objects.values()].map((one) => [refText(refOf(one)), one]))
}

/** A custom object, or an Ingress with an issuer, may name a Secret that an operator is to make. */
function mayOrderSecret(object: KubeObject | undefined): boolean {
  const names = Object.keys(object?.metadata.annotations ?? {})
  return (
    names.some((name) => /^cert-manager\.io\/|\/tls-acme$/.test(name)) ||
    !builtInKinds().some(({ kind }) => kind === object?.kind)
  )
}

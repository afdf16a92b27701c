import { Namespace, Pod, ServiceAccount } from '../../api/generated/core.ts'
import { MESH_MODE_LABEL } from '../../api/objects/mesh.ts'
import { keysOf, oldestFirst } from '../../api/objects/resource.ts'
import type { InformerCacheReader } from '../../client/cache/view.ts'
import { warning } from '../../client/event-recorder.ts'
import { defineController, watch, type Controller } from '../../client/runner/controller.ts'
import {
  conditionsOf,
  newWarnings,
  type GatewayConditionProblem,
} from '../gateway-api/conditions.ts'
import { AccessPolicy, type AccessPolicyCaller } from './access-policy.ts'
import { isInMesh, isMember, modeOf, type MeshServiceAccount } from './members.ts'

const NAMESPACE = /^(\*|[a-z0-9]([-a-z0-9]{0,61}[a-z0-9])?)$/
const ACCOUNT = /^(\*|[a-z0-9]([-.a-z0-9]{0,251}[a-z0-9])?)$/
/** A line of HAProxy's configuration has at most 64 words. */
const PORTS_MAX = 32

/** The callers that the pods of a service account accept. */
export interface MeshInboundAccess {
  readonly allowsPlainText: boolean
  /** Each has a namespace, and only valid names. Undefined allows every identity of the mesh. */
  readonly callers: readonly (AccessPolicyCaller & { readonly namespace: string })[] | undefined
}

/** A wrong entry allows nobody, and a wrong mode counts as `strict`. */
export function accessTo(
  { namespace, name }: MeshServiceAccount,
  view: InformerCacheReader,
): MeshInboundAccess {
  const isMeant = (called: string | undefined): boolean => called === name || called === '*'
  const own = view
    .list(AccessPolicy, namespace)
    .filter(({ spec, status }) => [spec.serviceAccount, status?.serviceAccount].some(isMeant))
  if (own.length === 0) {
    const mode = modeOf(namespace, view) ?? 'permissive'
    const isKnown = view.get(Namespace, { name: namespace }) !== undefined
    return { allowsPlainText: isKnown && mode === 'permissive', callers: undefined }
  }
  const callers = own
    .toSorted(oldestFirst)
    .flatMap(({ spec }) => spec.allow ?? [])
    .filter((caller) => faultOf(caller) === undefined)
    .map((caller) => ({ ...caller, namespace: caller.namespace ?? namespace }))
  return { allowsPlainText: false, callers }
}

/** Reports in each policy's conditions, and by Events, what keeps it from working as written. */
export const policies: Controller = defineController({
  name: 'mesh-policy-controller',
  for: AccessPolicy,
  watches: [
    watch(Namespace, (now, _, view) => keysIn(now?.metadata.name, view)),
    watch(ServiceAccount, (now, before, view) => keysIn((now ?? before)?.metadata.namespace, view)),
    watch(Pod, (now, before, view) => {
      return isMember(now) === isMember(before)
        ? []
        : keysIn((now ?? before)?.metadata.namespace, view)
    }),
  ],
  plan(policy, context) {
    const problems = {
      Accepted: refusalOf(policy, context),
      ResolvedRefs: missingOf(policy, context),
    }
    const before = policy.status?.conditions
    const conditions = conditionsOf(problems, before, { object: policy, now: context.now })
    const { metadata, spec, status } = policy
    const isFound = exists(metadata.namespace, spec.serviceAccount, context)
    const serviceAccount = (isFound ? spec : status)?.serviceAccount
    return { status: { conditions, serviceAccount }, events: newWarnings(problems, before, policy) }
  },
})

/** Warns of a namespace whose label is neither mode. */
export const modes: Controller = defineController({
  name: 'mesh-namespace-controller',
  for: Namespace,
  plan({ metadata }) {
    const mode = metadata.labels?.[MESH_MODE_LABEL]
    if (mode === undefined || mode === 'permissive' || mode === 'strict') return {}
    const message = `${MESH_MODE_LABEL} must be permissive or strict; "${mode}" counts as strict`
    return { events: [warning('InvalidMeshMode', message)] }
  },
})

function keysIn(namespace: string | undefined, view: InformerCacheReader): readonly string[] {
  if (namespace === undefined) return []
  return keysOf(view.list(AccessPolicy, namespace))
}

function refusalOf(
  { metadata, spec }: AccessPolicy,
  view: InformerCacheReader,
): GatewayConditionProblem | undefined {
  const faults = (spec.allow ?? []).flatMap((caller, at) => {
    const fault = faultOf(caller)
    return fault === undefined ? [] : [`spec.allow[${at}].${fault}, so the entry allows nobody`]
  })
  if (faults.length > 0) return { reason: 'Invalid', message: faults.join('; ') }
  if (isInMesh(metadata.namespace, view)) return undefined
  const message = `nothing enforces the policy: the namespace has no label ${MESH_MODE_LABEL}`
  return { reason: 'NotInMesh', message }
}

function faultOf({
  namespace = '*',
  serviceAccount,
  ports,
}: AccessPolicyCaller): string | undefined {
  if (!NAMESPACE.test(namespace)) return 'namespace is neither a name nor *'
  if (!ACCOUNT.test(serviceAccount)) return 'serviceAccount is neither a name nor *'
  if (ports && (ports.length === 0 || ports.length > PORTS_MAX))
    return `ports needs 1 to ${PORTS_MAX} entries`
  const isPort = (port: number): boolean => Number.isInteger(port) && port > 0 && port < 65_536
  return ports?.every(isPort) === false ? 'ports has a number that is not a valid port' : undefined
}

/** Other namespaces are not looked at, since the policy's author may not be allowed to. */
function missingOf(
  { metadata: { namespace }, spec }: AccessPolicy,
  view: InformerCacheReader,
): GatewayConditionProblem | undefined {
  const local = (spec.allow ?? []).filter((one) => (one.namespace ?? namespace) === namespace)
  const missing = [spec, ...local]
    .map(({ serviceAccount }) => serviceAccount)
    .find((name) => !exists(namespace, name, view))
  if (missing === undefined) return undefined
  const message = `there is no service account ${JSON.stringify(missing)} in ${namespace}`
  return { reason: 'ServiceAccountNotFound', message }
}

function exists(namespace: string, name: string, view: InformerCacheReader): boolean {
  return name === '*' || view.get(ServiceAccount, { namespace, name }) !== undefined
}

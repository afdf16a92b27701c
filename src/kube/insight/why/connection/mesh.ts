// What the sidecar of the called pod does with a flow. The mesh's own code says who may call.
import { AccessPolicy, type AccessPolicyCaller } from '../../../addons/mesh/access-policy.ts'
import { accountOf, isMember, type MeshServiceAccount } from '../../../addons/mesh/members.ts'
import { accessTo, type MeshInboundAccess } from '../../../addons/mesh/policies.ts'
import { familyOf } from '../../../../base/net/addresses.ts'
import { Namespace } from '../../../api/generated/core.ts'
import { hasMeshSidecar, MESH_MODE_LABEL, MESH_PORTS } from '../../../api/objects/mesh.ts'
import { keyOf } from '../../../api/objects/resource.ts'
import type { InformerCacheReader } from '../../../client/cache/view.ts'
import { kubectl, noting, patch } from '../commands.ts'
import type { DiagnosisClusterView } from '../evidence.ts'
import { findingOf, nameOf, someOf, suspect } from '../finding.ts'
import { fixOf } from '../fixes/kinds.ts'
import type { PodConnectionAfterNat, ConnectionStageResult } from './flow.ts'

/** Undefined if no sidecar takes the flow. */
export function meshPassage(
  flow: PodConnectionAfterNat,
  evidence: DiagnosisClusterView,
): ConnectionStageResult | undefined {
  const { from, to, address, port, protocol } = flow
  const isRedirected = protocol === 'TCP' && familyOf(address) === 'IPv4'
  if (!isMember(to) || !isRedirected || port === MESH_PORTS.metrics) return undefined
  if (from.metadata.uid === to.metadata.uid && flow.isTranslated !== true) return undefined
  const called = accountOf(to)
  const { namespace } = called
  const closing = evidence
    .list(AccessPolicy, namespace)
    .map((policy) => ({ policy, access: accessTo(called, withOnly(policy, evidence)) }))
    .filter(({ access }) => access.callers !== undefined)
  const names = someOf(closing.map(({ policy }) => keyOf(policy.metadata)))
  const suspects = closing.map(({ policy }) => suspect(AccessPolicy, policy.metadata))
  const [first] = closing
  if (!hasMeshSidecar(from)) {
    if (accessTo(called, evidence).allowsPlainText) {
      return `mesh: the namespace ${namespace} is permissive, and accepts plain text`
    }
    const rule = first ? `the AccessPolicy ${names}` : `the strict namespace ${namespace}`
    const permissive = `${MESH_MODE_LABEL}=permissive`
    return findingOf(
      'PlainTextRefused',
      `The client ${nameOf(from)} has no sidecar, and ${rule} refuses plain text.`,
      {
        fix: fixOf(
          'allowPlainText',
          first
            ? undefined
            : noting(
                kubectl(undefined, 'label', '--overwrite', 'namespace', namespace, permissive),
                `Every client without a sidecar can then connect to the pods of ${namespace}, without encryption.`,
              ),
        ),
        suspects: [...suspects, suspect(Namespace, { name: namespace })],
      },
    )
  }
  const caller = accountOf(from)
  if (first === undefined) return `mesh: mutual TLS, and no AccessPolicy restricts ${keyOf(called)}`
  const allowing = closing.find(({ access }) => admits(access, caller, port))
  if (allowing !== undefined) {
    return `mesh: the AccessPolicy ${keyOf(allowing.policy.metadata)} allows ${keyOf(caller)}`
  }
  const entry: AccessPolicyCaller = {
    namespace: caller.namespace,
    serviceAccount: caller.name,
    ports: [port],
  }
  const allow = [...(first.policy.spec.allow ?? []), entry]
  return findingOf(
    'CallerRefused',
    `The AccessPolicy ${names} does not allow the service account ${keyOf(caller)} on port ${port}.`,
    {
      fix: fixOf(
        'allowMeshCaller',
        noting(
          patch(first.policy, [{ op: 'add', path: '/spec/allow', value: allow }]),
          `This allows every pod with the ServiceAccount ${keyOf(caller)} to connect.`,
        ),
      ),
      suspects,
    },
  )
}

/** The cluster with one policy alone, so that the answer can name it. */
function withOnly(policy: AccessPolicy, view: InformerCacheReader): InformerCacheReader {
  return {
    ...view,
    list: (resource, namespace) =>
      view.list(resource, namespace).filter(({ kind, metadata }) => {
        return kind !== AccessPolicy.kind || metadata.uid === policy.metadata.uid
      }),
  }
}

function admits(
  { callers = [] }: MeshInboundAccess,
  { namespace, name }: MeshServiceAccount,
  port: number,
): boolean {
  return callers.some(
    (one) =>
      [namespace, '*'].includes(one.namespace) &&
      [name, '*'].includes(one.serviceAccount) &&
      (one.ports?.includes(port) ?? true),
  )
}

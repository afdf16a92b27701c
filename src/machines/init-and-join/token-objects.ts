import { ConfigMap, Secret } from '../../kube/api/generated/core.ts'
import { ClusterRoleBinding, Role, RoleBinding } from '../../kube/api/generated/rbac.ts'
import {
  BOOTSTRAP_TOKEN_TYPE,
  CLUSTER_INFO,
  groupForNode,
  tokenSecretName,
  tokenUser,
  type BootstrapTokenParts,
} from '../../kube/api/objects/credentials/bootstrap-token.ts'
import type { Draft, KubeObject, Resource } from '../../kube/api/objects/resource.ts'
import { SETTINGS } from '../../kube/api/objects/revocations.ts'
import { NODES_GROUP } from '../../kube/api/objects/credentials/signing-requests.ts'
import { hasStatus, type KubeClient } from '../../kube/client/kube-client.ts'
import { bundleSecretName } from '../process/key-bundle.ts'
import { RANGES } from '../layout/published.ts'

const apiGroup = 'rbac.authorization.k8s.io'
const CSR_ROLE = 'system:certificates.k8s.io:certificatesigningrequests'
const JOINERS = 'system:bootstrappers:keelson'

/** The group that marks a token with which a machine may become a member. */
export const MEMBER_JOINERS = 'system:bootstrappers:keelson:control-plane'

/** The bindings that let tokens ask for node certificates. */
const BINDINGS = [
  ['keelson:node-bootstrapper', 'system:node-bootstrapper', JOINERS],
  ['keelson:approve-new-nodes', `${CSR_ROLE}:nodeclient`, JOINERS],
] as const

type TokenRbacSubject = { readonly kind: 'User' | 'Group'; readonly name: string }

/** A bootstrap token to store. */
export interface NewBootstrapToken extends BootstrapTokenParts {
  /** RFC 3339. Undefined for a token that never expires. */
  readonly expiration: string | undefined
  readonly description: string | undefined
  /** The only name that the token admits. */
  readonly nodeName?: string | undefined
  /** The encrypted keys of the cluster, for a token that admits members. */
  readonly sealedKeys: string | undefined
}

/** Publishes `cluster-info` to anonymous clients, and binds the roles that a join needs. */
export async function allowJoins(client: KubeClient, kubeconfig: string): Promise<void> {
  const data = { kubeconfig }
  const reader = { namespace: CLUSTER_INFO.namespace, name: 'keelson:cluster-info' }
  await Promise.all([
    ensure(client, ConfigMap, { metadata: CLUSTER_INFO, data }).then(() => {
      return client.patch(ConfigMap, CLUSTER_INFO, { data })
    }),
    letRead(client, reader, user('system:anonymous'), ConfigMap, CLUSTER_INFO.name),
    letRead(client, RANGES, { kind: 'Group', name: JOINERS }, ConfigMap, RANGES.name),
    letRead(client, SETTINGS, { kind: 'Group', name: JOINERS }, ConfigMap, SETTINGS.name),
    ...BINDINGS.map(([name, role, group]) => bind(client, name, role, group)),
    allowRenewals(client),
  ])
}

/** Lets each node get a new certificate for its own name. */
export function allowRenewals(client: KubeClient): Promise<void> {
  return bind(client, 'keelson:approve-node-renewals', `${CSR_ROLE}:selfnodeclient`, NODES_GROUP)
}

function bind(client: KubeClient, name: string, role: string, group: string): Promise<void> {
  return ensure(client, ClusterRoleBinding, {
    metadata: { name },
    roleRef: { apiGroup, kind: 'ClusterRole', name: role },
    subjects: [{ apiGroup, kind: 'Group', name: group }],
  })
}

/** Stores a token. It alone may read its keys, and owns them, so that they are deleted with it. */
export async function storeToken(client: KubeClient, token: NewBootstrapToken): Promise<void> {
  const { id, secret, expiration, description, nodeName, sealedKeys } = token
  const groups = [
    JOINERS,
    ...(sealedKeys === undefined ? [] : [MEMBER_JOINERS]),
    ...(nodeName === undefined ? [] : [groupForNode(nodeName)]),
  ]
  const { metadata: owner } = await client.create(Secret, {
    metadata: tokenSecretName(id),
    type: BOOTSTRAP_TOKEN_TYPE,
    stringData: {
      'token-id': id,
      'token-secret': secret,
      'usage-bootstrap-authentication': 'true',
      'usage-bootstrap-signing': 'true',
      'auth-extra-groups': groups.join(),
      ...(expiration === undefined ? {} : { expiration }),
      ...(description === undefined ? {} : { description }),
    },
  })
  if (sealedKeys === undefined) return
  const ownerReferences = [{ apiVersion: 'v1', kind: 'Secret', name: owner.name, uid: owner.uid }]
  const metadata = { ...bundleSecretName(id), ownerReferences }
  await client.create(Secret, { metadata, data: { keys: sealedKeys } })
  await letRead(client, metadata, user(tokenUser(id)), Secret, metadata.name)
}

function user(name: string): TokenRbacSubject {
  return { kind: 'User', name }
}

/** Lets a user or a group get one object, by a Role and a RoleBinding with this metadata. */
export async function letRead(
  client: KubeClient,
  metadata: { readonly namespace: string; readonly name: string },
  subject: TokenRbacSubject,
  { plural }: Resource,
  name: string,
): Promise<void> {
  const rule = { apiGroups: [''], resources: [plural], resourceNames: [name], verbs: ['get'] }
  await ensure(client, Role, { metadata, rules: [rule] })
  await ensure(client, RoleBinding, {
    metadata,
    roleRef: { apiGroup, kind: 'Role', name: metadata.name },
    subjects: [{ apiGroup, ...subject }],
  })
}

/** An object that exists stays as the administrator has left it. */
async function ensure<Type extends KubeObject>(
  client: KubeClient,
  resource: Resource<Type>,
  object: NoInfer<Draft<Type>>,
): Promise<void> {
  await client.create(resource, object).catch((error: unknown) => {
    if (!hasStatus(error, 409)) throw error
  })
}

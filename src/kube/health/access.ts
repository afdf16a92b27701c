// The doors that a cluster leaves open by default, because released programs may use them.
import { errorText } from '../../base/index.ts'
import { ConfigMap, Namespace, Pod } from '../api/generated/core.ts'
import { ClusterRole, Role, RoleBinding, type PolicyRule } from '../api/generated/rbac.ts'
import { INGRESS_SETTINGS, PROXY_LABEL } from '../api/objects/settings/ingress-proxy.ts'
import {
  defaultLevelIn,
  ENFORCE_LABEL,
  POD_SECURITY_AT,
} from '../api/objects/settings/pod-security.ts'
import type { KubeClient } from '../client/kube-client.ts'
import { verdictsOf } from './finding.ts'
import type { HealthFinding } from '../../base/health/finding.ts'
import { notChecked } from '../../base/health/finding.ts'

/** The resources whose writer decides what a pod mounts. */
const WORKLOADS = new Set([
  '*',
  'pods',
  'replicationcontrollers',
  'replicasets',
  'deployments',
  'statefulsets',
  'daemonsets',
  'jobs',
  'cronjobs',
])
const WRITES = new Set(['*', 'create', 'update', 'patch'])
const NAMES_MAX = 5

/** What decides who can reach a member's disk by a pod. */
export interface PodHostAccessInputs {
  /** The `level` of the ConfigMap at `POD_SECURITY_AT`. */
  readonly defaultLevel: string | undefined
  readonly namespaces: readonly Namespace[]
  readonly bindings: readonly RoleBinding[]
  readonly roles: readonly Role[]
  readonly clusterRoles: readonly ClusterRole[]
}

/** The findings for a cluster whose members run pods. Never rejects. */
export async function checkAccess(client: KubeClient): Promise<HealthFinding[]> {
  try {
    const proxyPods = { namespace: INGRESS_SETTINGS.namespace, labelSelector: PROXY_LABEL }
    const [level, namespaces, bindings, roles, clusterRoles, proxies, ingress] = await Promise.all([
      client.get(ConfigMap, POD_SECURITY_AT),
      client.list(Namespace),
      client.list(RoleBinding),
      client.list(Role),
      client.list(ClusterRole),
      client.list(Pod, proxyPods),
      client.get(ConfigMap, INGRESS_SETTINGS),
    ])
    const ofPods = judgePodRights({
      defaultLevel: level?.data?.['level'],
      namespaces: namespaces.items,
      bindings: bindings.items,
      roles: roles.items,
      clusterRoles: clusterRoles.items,
    })
    return [ofPods, ...(proxies.items.length > 0 ? judgeProxyMetrics(ingress) : [])]
  } catch (error) {
    return [notChecked('access', errorText(error), 'The rights to create pods were not checked.')]
  }
}

/** A namespace with its own label is as its administrator has chosen, also if it is privileged. */
export function judgePodRights(rights: PodHostAccessInputs): HealthFinding {
  const { ok, hint, warning } = verdictsOf('access')
  const { defaultLevel, namespaces, bindings } = rights
  if (defaultLevelIn('default', defaultLevel) === 'baseline') {
    return ok(
      `Pod Security forbids privileged pods and host mounts, except in namespaces that allow them.`,
    )
  }
  const shared = new Set(
    bindings.filter((one) => grantsPods(one, rights)).map(({ metadata }) => metadata.namespace),
  )
  const open = namespaces
    .filter(({ metadata: { labels = {} } }) => !(ENFORCE_LABEL in labels))
    .map(({ metadata }) => metadata.name)
    .filter((name) => shared.has(name) && defaultLevelIn(name, 'baseline') === 'baseline')
  const remedy = 'run keelson settings set pod-security=baseline'
  const risk = "mount a member's disk, and read the cluster's keys"
  if (open.length === 0) {
    const message = `Only users with cluster-wide roles may create privileged pods. Restrict such pods before you give others access, because they can ${risk}.`
    return hint('PodsReachHost', message, remedy)
  }
  const more = open.length > NAMES_MAX ? ` and ${open.length - NAMES_MAX} more` : ''
  const where = `${open.slice(0, NAMES_MAX).join(', ')}${more}`
  return warning('PodsReachHost', `Users that may create pods in ${where} can ${risk}.`, remedy)
}

/** It is no warning, since the cluster's DNS tells a pod the names of Services too. */
export function judgeProxyMetrics(settings: ConfigMap | undefined): HealthFinding[] {
  if (settings?.data?.['metricsFrom'] !== undefined) return []
  const { namespace, name } = INGRESS_SETTINGS
  const remedy = settings
    ? `run kubectl -n ${namespace} patch configmap ${name} -p '{"data":{"metricsFrom":"127.0.0.1"}}'`
    : `run kubectl -n ${namespace} create configmap ${name} --from-literal=metricsFrom=127.0.0.1`
  const message =
    'Any pod can read the metrics of the Ingress proxies, which reveal the names of Services.'
  return [verdictsOf('access').hint('ProxyMetricsOpen', message, remedy)]
}

function grantsPods(binding: RoleBinding, { roles, clusterRoles }: PodHostAccessInputs): boolean {
  const { metadata, roleRef, subjects = [] } = binding
  const candidates: readonly (Role | ClusterRole)[] =
    roleRef.kind === 'Role'
      ? roles.filter((role) => role.metadata.namespace === metadata.namespace)
      : clusterRoles
  const rules = candidates.find((role) => role.metadata.name === roleRef.name)?.rules ?? []
  return subjects.length > 0 && rules.some(writesWorkloads)
}

function writesWorkloads({ resources = [], verbs }: PolicyRule): boolean {
  return resources.some((one) => WORKLOADS.has(one)) && (verbs ?? []).some((one) => WRITES.has(one))
}

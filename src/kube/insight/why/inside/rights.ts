// From a refused request to the account, and the rule that it lacks.
import {
  ClusterRole,
  ClusterRoleBinding,
  Role,
  RoleBinding,
  type PolicyRule,
} from '../../../api/generated/rbac.ts'
import { isReady } from '../../../api/objects/pods.ts'
import { uncoveredRules } from '../../../api/rbac/rules.ts'
import { kubectl } from '../commands.ts'
import type { DiagnosisClusterView } from '../evidence.ts'
import { findingOf, nameOf, worstOf, type TracedFinding } from '../finding.ts'
import { errorLines } from '../key-line.ts'
import type { ContainerFailureEvidence } from './clue.ts'
import { capturesOf, showsSymptom } from './log-rules.ts'

const LINES_MAX = 8

type AnyRoleBinding = RoleBinding | ClusterRoleBinding

/** A request of the pod's that the API server has refused, and would refuse again. */
export function rightsFinding(clue: ContainerFailureEvidence): TracedFinding | undefined {
  // Operators also try what they can do without, so a crash for another reason stands.
  const [reason] = isReady(clue.pod) ? [] : errorLines(clue.lines)
  if (reason !== undefined && !showsSymptom(unescaped(reason), 'apiRefused', 'waiting'))
    return undefined
  // Clients log a refusal as a warning, long before the timeout that ends them.
  const logged = clue.log.map(unescaped).filter((line) => showsSymptom(line, 'apiRefused'))
  const messages = [...logged.slice(-LINES_MAX).toReversed(), ...(clue.seen?.refusals ?? [])]
  return worstOf(messages, (message) => refusalIn(message, clue))
}

function unescaped(line: string): string {
  return line.replaceAll('\\', '')
}

function refusalIn(message: string, clue: ContainerFailureEvidence): TracedFinding | undefined {
  const { pod, evidence } = clue
  const [refusal = {}] = capturesOf(message, 'apiRefused')
  const { name, namespace, account, verb = '', resource = '', group = '', scope } = refusal
  if (namespace !== pod.metadata.namespace || account !== pod.spec.serviceAccountName)
    return undefined
  const rule = {
    verbs: [verb],
    apiGroups: [group],
    resources: [resource],
    resourceNames: name ? [name] : [],
  }
  const own = evidence.ifAllowed(() =>
    bindingsIn(scope, evidence).some((one) => binds(one, clue) && grants(one, rule, evidence)),
  )
  if (own) return undefined
  const what = group === '' ? resource : `${resource} in the group ${group}`
  const where = scope === undefined ? 'across the cluster' : `in the namespace ${scope}`
  const hint =
    evidence.ifAllowed(() => nearMiss(rule, scope, clue)) ?? 'no role grants that permission'
  const user = `--as=system:serviceaccount:${namespace}:${account}`
  return findingOf(
    'RightMissing',
    `The pod's ServiceAccount ${account} may not ${verb} ${what} ${where}: ${hint}.`,
    {
      subject: { kind: 'ServiceAccount', name: account ?? '', part: `${verb} ${what}` },
      chain: [
        `the request needs the RBAC rule ${JSON.stringify({ ...rule, resourceNames: undefined })}`,
      ],
      // The objects prove that the right is missing, but not that the program needs it.
      isUnproven: true,
      look: kubectl(scope, 'auth', 'can-i', '--list', user),
    },
  )
}

/** The binding that was probably meant to give the right. */
function nearMiss(
  rule: PolicyRule,
  scope: string | undefined,
  clue: ContainerFailureEvidence,
): string | undefined {
  const { pod, evidence } = clue
  const { namespace } = pod.metadata
  const { serviceAccountName: account } = pod.spec
  const all = [...new Set([scope, namespace].flatMap((one) => bindingsIn(one, evidence)))]
  const granting = all.filter((one) => grants(one, rule, evidence))
  const narrow = granting.find((one) => binds(one, clue))
  if (narrow) return `${nameOf(narrow)} allows that only in ${namespace}`
  const holders = granting.flatMap((binding) =>
    (binding.subjects ?? [])
      .filter(({ kind }) => kind === 'ServiceAccount')
      .map((one) => {
        return { binding, name: one.name, home: one.namespace ?? binding.metadata.namespace }
      }),
  )
  const neighbour = account === 'default' && holders.find(({ home }) => home === namespace)
  if (neighbour)
    return `the account ${neighbour.name} may do so, but the pod does not set serviceAccountName`
  const own = all.find(
    (one) => one.subjects?.some(({ name }) => name === account) && binds(one, clue),
  )
  const role = own && roleOf(own, evidence)
  if (role) return `${nameOf(role)} lacks that rule`
  if (own)
    return `${nameOf(own)} names the ${own.roleRef.kind} ${own.roleRef.name}, which does not exist`
  const other =
    holders.find(({ name }) => name === account) ?? holders.find(({ home }) => home === namespace)
  return (
    other &&
    `${nameOf(other.binding)} grants that permission to ${other.name} of the namespace ${other.home}`
  )
}

function bindingsIn(
  namespace: string | undefined,
  evidence: DiagnosisClusterView,
): readonly AnyRoleBinding[] {
  const local = namespace === undefined ? [] : evidence.list(RoleBinding, namespace)
  return [...local, ...(evidence.ifAllowed(() => evidence.list(ClusterRoleBinding)) ?? [])]
}

function binds(
  { metadata, subjects = [] }: AnyRoleBinding,
  { pod }: ContainerFailureEvidence,
): boolean {
  const { namespace } = pod.metadata
  const user = `system:serviceaccount:${namespace}:${pod.spec.serviceAccountName}`
  const groups = [
    'system:authenticated',
    'system:serviceaccounts',
    `system:serviceaccounts:${namespace}`,
  ]
  return subjects.some(({ kind, name, namespace: home = metadata.namespace }) => {
    if (kind === 'Group') return groups.includes(name)
    return user === (kind === 'User' ? name : `system:serviceaccount:${home}:${name}`)
  })
}

function grants(
  binding: AnyRoleBinding,
  rule: PolicyRule,
  evidence: DiagnosisClusterView,
): boolean {
  return uncoveredRules(roleOf(binding, evidence)?.rules ?? [], [rule]).length === 0
}

function roleOf(
  { metadata, roleRef }: AnyRoleBinding,
  evidence: DiagnosisClusterView,
): Role | ClusterRole | undefined {
  const all: readonly (Role | ClusterRole)[] =
    roleRef.kind === Role.kind
      ? evidence.list(Role, metadata.namespace)
      : evidence.list(ClusterRole)
  return all.find((one) => one.metadata.name === roleRef.name)
}

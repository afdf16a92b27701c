// The FlowSchemas and priority levels that every Kubernetes cluster has, in their stored form.
import type {
  FlowSchemaSpec,
  PolicyRulesWithSubjects,
  PriorityLevelConfigurationSpec,
  Subject,
} from '../generated/flowcontrol.ts'

/** The names of the schemas and levels that cannot be changed. */
export const MANDATORY_FLOW_NAMES: ReadonlySet<string> = new Set(['exempt', 'catch-all'])

const ALL = ['*']
const ANY_OBJECT = {
  verbs: ALL,
  apiGroups: ALL,
  resources: ALL,
  clusterScope: true,
  namespaces: ALL,
}
const ANYTHING = {
  resourceRules: [ANY_OBJECT],
  nonResourceRules: [{ verbs: ALL, nonResourceURLs: ALL }],
}
const LEASES = { apiGroups: ['coordination.k8s.io'], resources: ['leases'], namespaces: ALL }
const NODES = [group('system:nodes')]
const EVERYONE = [group('system:unauthenticated'), group('system:authenticated')]
const MANAGER: Subject = { kind: 'User', user: { name: 'system:kube-controller-manager' } }
const SCHEDULER: Subject = { kind: 'User', user: { name: 'system:kube-scheduler' } }
const SYSTEM_ACCOUNTS: Subject = {
  kind: 'ServiceAccount',
  serviceAccount: { namespace: 'kube-system', name: '*' },
}

/** By name. */
export const DEFAULT_LEVELS: ReadonlyMap<string, PriorityLevelConfigurationSpec> = new Map([
  ['exempt', { type: 'Exempt', exempt: { nominalConcurrencyShares: 0, lendablePercent: 0 } }],
  ['catch-all', limited(5, 0)],
  ['system', limited(30, 33, { queues: 64, handSize: 6 })],
  ['node-high', limited(40, 25, { queues: 64, handSize: 6 })],
  ['leader-election', limited(10, 0, { queues: 16, handSize: 4 })],
  ['workload-high', limited(40, 50, { queues: 128, handSize: 6 })],
  ['workload-low', limited(100, 90, { queues: 128, handSize: 6 })],
  ['global-default', limited(20, 50, { queues: 128, handSize: 6 })],
])

/** By name. */
export const DEFAULT_SCHEMAS: ReadonlyMap<string, FlowSchemaSpec> = new Map([
  ['exempt', schema(1, 'exempt', undefined, [group('system:masters')])],
  [
    'probes',
    schema(2, 'exempt', undefined, EVERYONE, {
      nonResourceRules: [{ verbs: ['get'], nonResourceURLs: ['/healthz', '/readyz', '/livez'] }],
    }),
  ],
  [
    'system-leader-election',
    schema(100, 'leader-election', 'ByUser', [MANAGER, SCHEDULER, SYSTEM_ACCOUNTS], {
      resourceRules: [{ ...LEASES, verbs: ['get', 'create', 'update'] }],
    }),
  ],
  [
    'system-node-high',
    schema(400, 'node-high', 'ByUser', NODES, {
      resourceRules: [
        { ...ANY_OBJECT, apiGroups: [''], resources: ['nodes', 'nodes/status'] },
        { ...LEASES, verbs: ALL },
      ],
    }),
  ],
  ['system-nodes', schema(500, 'system', 'ByUser', NODES)],
  ['kube-controller-manager', schema(800, 'workload-high', 'ByNamespace', [MANAGER])],
  ['kube-scheduler', schema(800, 'workload-high', 'ByNamespace', [SCHEDULER])],
  ['kube-system-service-accounts', schema(900, 'workload-high', 'ByNamespace', [SYSTEM_ACCOUNTS])],
  ['service-accounts', schema(9000, 'workload-low', 'ByUser', [group('system:serviceaccounts')])],
  ['global-default', schema(9900, 'global-default', 'ByUser', EVERYONE)],
  ['catch-all', schema(10_000, 'catch-all', 'ByUser', EVERYONE)],
])

function limited(
  nominalConcurrencyShares: number,
  lendablePercent: number,
  queues?: { readonly queues: number; readonly handSize: number },
): PriorityLevelConfigurationSpec {
  const limitResponse = queues
    ? ({ type: 'Queue', queuing: { ...queues, queueLengthLimit: 50 } } as const)
    : ({ type: 'Reject' } as const)
  return { type: 'Limited', limited: { nominalConcurrencyShares, limitResponse, lendablePercent } }
}

function schema(
  matchingPrecedence: number,
  level: string,
  type: 'ByUser' | 'ByNamespace' | undefined,
  subjects: readonly Subject[],
  rules: Omit<PolicyRulesWithSubjects, 'subjects'> = ANYTHING,
): FlowSchemaSpec {
  return {
    priorityLevelConfiguration: { name: level },
    matchingPrecedence,
    ...(type && { distinguisherMethod: { type } }),
    rules: [{ subjects, ...rules }],
  }
}

function group(name: string): Subject {
  return { kind: 'Group', group: { name } }
}

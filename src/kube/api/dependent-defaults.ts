import type { JsonObject, JsonValue } from '../../proto/index.ts'
import { isObject, objectsOf, partOf, textOf } from './json.ts'

/** What an object of this type says about one of its fields by saying something about others. */
type Derive = (object: JsonObject) => JsonObject

/** A rolling update has figures of its own, which `withDefaults` fills in where there is room. */
const rolling: Derive = ({ type = 'RollingUpdate', rollingUpdate }) =>
  type === 'RollingUpdate' && rollingUpdate === undefined ? { rollingUpdate: {} } : {}

const disruption = absent('disruptionMode', () => ({ single: {} }))

const RBAC = 'rbac.authorization.k8s.io'

const INT_MAX = 2_147_483_647

/** By type. Only what is absent is answered. */
export const dependentDefaults: Readonly<Record<string, Derive>> = {
  'apps.v1.DeploymentStrategy': rolling,
  'apps.v1.DaemonSetUpdateStrategy': rolling,
  'apps.v1.StatefulSetUpdateStrategy': rolling,
  'apps.v1.StatefulSetSpec': absent('persistentVolumeClaimRetentionPolicy', () => ({})),
  'apiextensions.v1.CustomResourceDefinitionSpec': absent('conversion', () => ({
    strategy: 'None',
  })),
  'apiextensions.v1.CustomResourceDefinitionNames': (names) => ({
    ...absent('singular', ({ kind }) => textOf(kind).toLowerCase())(names),
    ...absent('listKind', ({ kind }) => `${textOf(kind)}List`)(names),
  }),
  'autoscaling.v2.HorizontalPodAutoscalerBehavior': scalingPace,
  'batch.v1.JobSpec': (job) => ({
    ...absent('parallelism', () => 1)(job),
    ...(job['parallelism'] === undefined ? absent('completions', () => 1)(job) : {}),
    // Where each index fails by itself, the job goes on.
    ...(job['backoffLimitPerIndex'] === undefined
      ? {}
      : absent('backoffLimit', () => INT_MAX)(job)),
    ...absent('podReplacementPolicy', ({ podFailurePolicy }) =>
      podFailurePolicy === undefined ? 'TerminatingOrFailed' : 'Failed',
    )(job),
  }),
  'core.v1.Container': pullPolicy,
  'core.v1.EphemeralContainer': pullPolicy,
  'core.v1.LimitRangeItem': limits,
  // A pod's own, not those of the templates that pods are made of.
  'core.v1.Pod': ({ spec }) => ({ spec: ownPod(isObject(spec) ? spec : {}) }),
  'core.v1.PodSpec': podSpec,
  // Of a volume that says nothing of its source, an empty folder is made.
  'core.v1.Volume': (volume) => (Object.values(volume).some(isObject) ? {} : { emptyDir: {} }),
  'core.v1.ReplicationController': replicationController,
  'core.v1.ServiceSpec': service,
  // In Go's types there is no telling a port of zero from none.
  'core.v1.ServicePort': ({ port = 0, targetPort = 0 }) =>
    targetPort === 0 || targetPort === '' ? { targetPort: port } : {},
  // An empty text stands for none there.
  'rbac.v1.RoleRef': ({ apiGroup = '' }) => (apiGroup === '' ? { apiGroup: RBAC } : {}),
  'rbac.v1.Subject': ({ apiGroup, kind }) =>
    apiGroup === undefined && kind !== 'ServiceAccount' ? { apiGroup: RBAC } : {},
  'scheduling.v1alpha3.CompositePodGroupSpec': disruption,
  'scheduling.v1alpha3.PodGroupSpec': disruption,
  'scheduling.v1beta1.PodGroupSpec': disruption,
  'networking.v1.NetworkPolicySpec': absent('policyTypes', ({ egress }) =>
    Array.isArray(egress) && egress.length > 0 ? ['Ingress', 'Egress'] : ['Ingress'],
  ),
}

function absent(name: string, value: (object: JsonObject) => JsonValue): Derive {
  return (object) => (object[name] === undefined ? { [name]: value(object) } : {})
}

function pullPolicy(container: JsonObject): JsonObject {
  const policy = isLatest(container['image']) ? 'Always' : 'IfNotPresent'
  return absent('imagePullPolicy', () => policy)(container)
}

/** Without a tag or digest, or with the tag `latest`, an image may be another tomorrow. */
function isLatest(image: JsonValue | undefined): boolean {
  const name = typeof image === 'string' ? image : ''
  if (name.includes('@')) return false
  const tag = /:([^:/]+)$/.exec(name)?.[1]
  return tag === undefined || tag === 'latest'
}

function podSpec({ serviceAccountName, serviceAccount }: JsonObject): JsonObject {
  const account = serviceAccountName ?? serviceAccount
  // The older name is kept for older clients.
  return account === undefined ? {} : { serviceAccountName: account, serviceAccount: account }
}

function ownPod(spec: JsonObject): JsonObject {
  const lists = ['containers', 'initContainers'].filter((name) => Array.isArray(spec[name]))
  const filled = lists.map((name) => {
    const containers = objectsOf(spec[name]).map((container) => ({
      ...container,
      ...withRequests(container),
      ...(spec['hostNetwork'] === true ? hostPorts(container) : {}),
    }))
    return [name, containers] as const
  })
  return {
    enableServiceLinks: true,
    ...spec,
    // What once stood for no time at all.
    ...(Number(spec['terminationGracePeriodSeconds']) < 0
      ? { terminationGracePeriodSeconds: 1 }
      : {}),
    ...(Object.fromEntries(filled) as JsonObject),
  }
}

/** Who limits a resource asks for as much, unless he says otherwise. */
function withRequests({ resources }: JsonObject): JsonObject {
  if (!isObject(resources) || !isObject(resources['limits'])) return {}
  const requests = { ...resources['limits'], ...partOf(resources, 'requests') }
  return { resources: { ...resources, requests } }
}

/** On the node's network a port of a container is one of the node. */
function hostPorts({ ports }: JsonObject): JsonObject {
  if (!Array.isArray(ports)) return {}
  return {
    ports: objectsOf(ports).map((port) => ({ hostPort: port['containerPort'] ?? 0, ...port })),
  }
}

/** Up it may double or add four pods, down go at once, each within a quarter of a minute. */
function scalingPace(behavior: JsonObject): JsonObject {
  const periodSeconds = 15
  const percent = { type: 'Percent', value: 100, periodSeconds }
  const policies = [{ type: 'Pods', value: 4, periodSeconds }, percent]
  return {
    scaleUp: { stabilizationWindowSeconds: 0, policies, ...partOf(behavior, 'scaleUp') },
    scaleDown: { policies: [percent], ...partOf(behavior, 'scaleDown') },
  }
}

/** A container that says nothing may use the most, and asks for that too. */
function limits(item: JsonObject): JsonObject {
  if (item['type'] !== 'Container') return {}
  const min = partOf(item, 'min')
  const max = partOf(item, 'max')
  const most = { ...max, ...partOf(item, 'default') }
  return { default: most, defaultRequest: { ...min, ...most, ...partOf(item, 'defaultRequest') } }
}

/** It selects what it makes, and is called so itself. */
function replicationController(controller: JsonObject): JsonObject {
  const spec = partOf(controller, 'spec')
  const metadata = partOf(controller, 'metadata')
  const { labels } = partOf(partOf(spec, 'template'), 'metadata')
  if (!isObject(labels)) return {}
  return {
    metadata: { ...metadata, labels: metadata['labels'] ?? labels },
    spec: { ...spec, selector: spec['selector'] ?? labels },
  }
}

function service(spec: JsonObject): JsonObject {
  const { type = 'ClusterIP', sessionAffinity, sessionAffinityConfig, externalIPs } = spec
  const isNamed = type === 'ClusterIP' && Array.isArray(externalIPs) && externalIPs.length > 0
  const isOutside = type === 'NodePort' || type === 'LoadBalancer' || isNamed
  return {
    ...(isOutside ? absent('externalTrafficPolicy', () => 'Cluster')(spec) : {}),
    ...(type === 'LoadBalancer' ? absent('allocateLoadBalancerNodePorts', () => true)(spec) : {}),
    ...(type === 'ExternalName' ? {} : absent('internalTrafficPolicy', () => 'Cluster')(spec)),
    ...(sessionAffinity === 'ClientIP' && sessionAffinityConfig === undefined
      ? { sessionAffinityConfig: { clientIP: { timeoutSeconds: 10_800 } } }
      : {}),
  }
}

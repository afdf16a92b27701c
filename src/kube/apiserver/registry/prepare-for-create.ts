import type { JsonObject, JsonValue } from '../../../proto/index.ts'
import type { User } from '../authn/user.ts'
import { isObject, objectsOf, partOf, textIn, textOf, textsOf, withFields } from '../../api/json.ts'
import {
  contentFinalizersOf,
  finalizersOf,
  metadataOf,
  nameOf,
  withMetadata,
} from '../../api/metadata.ts'
import { equippedSpec } from './pod-service-account.ts'
import { withAddressList, withGivenValues } from './service-values.ts'

/** The object with what follows from it. */
type Complete = (object: JsonObject) => JsonObject

/** What admission has found out about a new object. */
export interface Origin {
  /** Who asks for it. */
  readonly user?: User
  /** The service account of a pod. */
  readonly account?: JsonObject | undefined
}

/** Whom a pod acts as where it names nobody. */
export const DEFAULT_ACCOUNT = 'default'

const NAMESPACE_LABEL = 'kubernetes.io/metadata.name'

/** What a new object has that nobody writes, by `apiVersion/Kind`. */
export const newborn: Readonly<Record<string, (draft: JsonObject, origin: Origin) => JsonObject>> =
  {
    'v1/Namespace': (namespace) => {
      // Until a controller has emptied it, this keeps it from going.
      const finalizers = [...new Set([...contentFinalizersOf(namespace), 'kubernetes'])]
      return { ...namespace, spec: { finalizers }, status: { phase: 'Active' } }
    },
    'apiextensions.k8s.io/v1/CustomResourceDefinition': established,
    'apiregistration.k8s.io/v1/APIService': available,
    'batch/v1/Job': withOwnSelector,
    'certificates.k8s.io/v1/CertificateSigningRequest': withRequestor,
    'networking.k8s.io/v1/ServiceCIDR': readyNetwork,
    'v1/Pod': (pod, { account }) => {
      const conditions = heldBack(pod)
      const spec = withAccount(equippedSpec(pod, account), DEFAULT_ACCOUNT)
      return { ...pod, spec, status: { phase: 'Pending', conditions, qosClass: qosClass(pod) } }
    },
    'v1/Service': (service) => ({ ...service, spec: withAddressList(partOf(service, 'spec')) }),
  }

/** What the next version has of the last though its writer does not repeat it, by the same. */
export const continued: Readonly<
  Record<string, (next: JsonObject, live: JsonObject) => JsonObject>
> = {
  'certificates.k8s.io/v1/CertificateSigningRequest': withLastSpec,
  // They go by its `finalize` alone.
  'v1/Namespace': withLastSpec,
  'v1/Pod': (pod, live) => {
    const account = partOf(live, 'spec')['serviceAccountName']
    return { ...pod, spec: withAccount(partOf(pod, 'spec'), account) }
  },
  'v1/Service': withGivenValues,
}

function withLastSpec(next: JsonObject, live: JsonObject): JsonObject {
  return { ...next, spec: partOf(live, 'spec') }
}

/** Whom a pod acts as, by both names that this has. */
function withAccount(spec: JsonObject, account: JsonValue | undefined): JsonObject {
  const { serviceAccount = account, serviceAccountName = serviceAccount } = spec
  return withFields(spec, { serviceAccountName, serviceAccount: serviceAccountName })
}

/** Whoever approves a request goes by who made it, so that is not for its writer to say. */
function withRequestor(request: JsonObject, { user }: Origin): JsonObject {
  const who = { username: user?.name, uid: user?.uid, groups: user?.groups, extra: user?.extra }
  return { ...request, spec: withFields(partOf(request, 'spec'), who) }
}

/** Services are given addresses of it from now on. */
function readyNetwork(network: JsonObject): JsonObject {
  const lastTransitionTime = metadataOf(network)['creationTimestamp'] ?? null
  const ready = { type: 'Ready', status: 'True', reason: '', lastTransitionTime }
  const message = 'Kubernetes Service CIDR is ready'
  return { ...network, status: { conditions: [{ ...ready, message }] } }
}

/** A definition is established at once: whoever waits for that need not wait. */
function established(definition: JsonObject): JsonObject {
  const spec = isObject(definition['spec']) ? definition['spec'] : {}
  const time = metadataOf(definition)['creationTimestamp'] ?? null
  const condition = (type: string, reason: string, message: string): JsonObject => {
    return { type, status: 'True', lastTransitionTime: time, reason, message }
  }
  const conditions = [
    condition('NamesAccepted', 'NoConflicts', 'no conflicts found'),
    condition('Established', 'InitialNamesAccepted', 'the initial names have been accepted'),
  ]
  const status = { conditions, acceptedNames: spec['names'] ?? null, storedVersions: [] }
  // Its objects go before it does.
  const cleanup = 'customresourcecleanup.apiextensions.k8s.io'
  const finalizers = [...new Set([...finalizersOf(definition), cleanup])]
  return { ...withMetadata(definition, { finalizers }), status }
}

/** What this server has itself is there; of others a controller finds that out. */
function available(apiService: JsonObject): JsonObject {
  if (isObject(partOf(apiService, 'spec')['service'])) return apiService
  const { creationTimestamp: lastTransitionTime = null } = metadataOf(apiService)
  const message = 'Local APIServices are always available'
  const condition = { type: 'Available', status: 'True', reason: 'Local', message }
  return { ...apiService, status: { conditions: [{ ...condition, lastTransitionTime }] } }
}

/** Somebody has to take away its gates before it goes anywhere. */
function heldBack(pod: JsonObject): readonly JsonObject[] {
  if (objectsOf(partOf(pod, 'spec')['schedulingGates']).length === 0) return []
  const { creationTimestamp: lastTransitionTime = null } = metadataOf(pod)
  const message = 'Scheduling is blocked due to non-empty scheduling gates'
  const condition = { type: 'PodScheduled', status: 'False', reason: 'SchedulingGated', message }
  return [{ ...condition, lastTransitionTime }]
}

/** A job selects its pods by its own uid, unless its writer sees to that. */
function withOwnSelector(job: JsonObject): JsonObject {
  const spec = partOf(job, 'spec')
  if (spec['manualSelector'] === true) return job
  const { uid = '' } = metadataOf(job)
  const name = nameOf(job)
  const owner = { 'batch.kubernetes.io/controller-uid': uid }
  const template = partOf(spec, 'template')
  const metadata = partOf(template, 'metadata')
  const older = { 'controller-uid': uid, 'job-name': name }
  const labels = {
    ...owner,
    'batch.kubernetes.io/job-name': name,
    ...older,
    ...partOf(metadata, 'labels'),
  }
  const selector = partOf(spec, 'selector')
  const matchLabels = { ...owner, ...partOf(selector, 'matchLabels') }
  return {
    ...job,
    spec: {
      ...spec,
      selector: { ...selector, matchLabels },
      template: { ...template, metadata: { ...metadata, labels } },
    },
  }
}

/** A version in which objects may lie in the store stays among those. */
function withStoredVersions(definition: JsonObject): JsonObject {
  const status = partOf(definition, 'status')
  const { storedVersions } = status
  const before = Array.isArray(storedVersions) ? (storedVersions as readonly JsonValue[]) : []
  const now = objectsOf(partOf(definition, 'spec')['versions'])
    .filter(({ storage }) => storage === true)
    .map(({ name }) => name ?? '')
  return {
    ...definition,
    status: { ...status, storedVersions: [...new Set([...before, ...now])] },
  }
}

/** What every write of a kind comes to, by `apiVersion/Kind`. */
export const written: Readonly<Record<string, Complete>> = {
  'apiextensions.k8s.io/v1/CustomResourceDefinition': withStoredVersions,
  'v1/Namespace': (namespace) => {
    const labels = partOf(metadataOf(namespace), 'labels')
    return withMetadata(namespace, { labels: { ...labels, [NAMESPACE_LABEL]: nameOf(namespace) } })
  },
  'v1/Node': (node) => {
    const spec = partOf(node, 'spec')
    const podCIDRs = ledBy(textIn(spec, 'podCIDR'), textsOf(spec['podCIDRs']))
    return { ...node, spec: withFields(spec, { podCIDR: podCIDRs[0], podCIDRs }) }
  },
  'v1/Pod': (pod) => {
    const status = partOf(pod, 'status')
    const listed = objectsOf(status['podIPs']).map((one) => textIn(one, 'ip'))
    const podIPs = ledBy(textIn(status, 'podIP'), listed).map((ip) => ({ ip }))
    return { ...pod, status: withFields(status, { podIP: podIPs[0]?.ip, podIPs }) }
  },
  // Text is for who writes it; what is read is data.
  'v1/Secret': ({ stringData, ...secret }) => {
    if (!isObject(stringData)) return secret
    const written = Object.entries(stringData).map(([key, value]) => {
      return [key, Buffer.from(textOf(value)).toString('base64')] as const
    })
    const data = isObject(secret['data']) ? secret['data'] : {}
    return { ...secret, data: { ...data, ...Object.fromEntries(written) } }
  },
}

/** A list whose first item has an older field of its own, which is right where they differ. */
function ledBy(first: string, all: readonly string[]): readonly string[] {
  return first === '' || first === all[0] ? all : [first]
}

/** How sure a pod is of what it needs: who asks for all that he may use comes last to suffer. */
function qosClass({ spec }: JsonObject): string {
  const all = isObject(spec) ? [spec['containers'], spec['initContainers']] : []
  const containers = all.flatMap((list) =>
    Array.isArray(list) ? (list as readonly JsonValue[]) : [],
  )
  const needs = containers.filter(isObject).map(({ resources }) => {
    const { limits, requests } = isObject(resources) ? resources : {}
    return { limits: isObject(limits) ? limits : {}, requests: isObject(requests) ? requests : {} }
  })
  const isNothing = needs.every(({ limits, requests }) => {
    return Object.keys(limits).length === 0 && Object.keys(requests).length === 0
  })
  if (isNothing) return 'BestEffort'
  const isAll = needs.every(({ limits, requests }) =>
    ['cpu', 'memory'].every((name) => {
      return limits[name] !== undefined && limits[name] === (requests[name] ?? limits[name])
    }),
  )
  return isAll ? 'Guaranteed' : 'Burstable'
}

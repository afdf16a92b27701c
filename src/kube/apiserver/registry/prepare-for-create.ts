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
import { specWithServiceAccount } from './pod-service-account.ts'
import { withAddressList, withAllocatedValues } from './service-values.ts'

/** Sets the derived fields of an object. */
type Complete = (object: JsonObject) => JsonObject

/** What admission determined about a new object. */
export interface AdmissionInfo {
  /** The requesting user. */
  readonly user?: User
  /** The service account of a pod. */
  readonly account?: JsonObject | undefined
}

/** The service account of a pod that names none. */
export const DEFAULT_ACCOUNT = 'default'

const NAMESPACE_LABEL = 'kubernetes.io/metadata.name'

/** Sets the server-owned fields of a new object, by `apiVersion/Kind`. */
export const onCreate: Readonly<
  Record<string, (draft: JsonObject, origin: AdmissionInfo) => JsonObject>
> = {
  'v1/Namespace': (namespace) => {
    // This finalizer blocks deletion until the namespace controller has emptied the namespace.
    const finalizers = [...new Set([...contentFinalizersOf(namespace), 'kubernetes'])]
    return { ...namespace, spec: { finalizers }, status: { phase: 'Active' } }
  },
  'apiextensions.k8s.io/v1/CustomResourceDefinition': established,
  'apiregistration.k8s.io/v1/APIService': available,
  'batch/v1/Job': withOwnSelector,
  'certificates.k8s.io/v1/CertificateSigningRequest': withRequestor,
  'networking.k8s.io/v1/ServiceCIDR': readyNetwork,
  'v1/Pod': (pod, { account }) => {
    const conditions = initialConditions(pod)
    const spec = withAccount(specWithServiceAccount(pod, account), DEFAULT_ACCOUNT)
    return { ...pod, spec, status: { phase: 'Pending', conditions, qosClass: qosClass(pod) } }
  },
  'v1/Service': (service) => ({ ...service, spec: withAddressList(partOf(service, 'spec')) }),
}

/** Carries over the fields that an update omits or may not change, by `apiVersion/Kind`. */
export const onUpdate: Readonly<
  Record<string, (next: JsonObject, live: JsonObject) => JsonObject>
> = {
  'certificates.k8s.io/v1/CertificateSigningRequest': withLastSpec,
  // `spec.finalizers` changes only through the `finalize` subresource.
  'v1/Namespace': withLastSpec,
  'v1/Pod': (pod, live) => {
    const account = partOf(live, 'spec')['serviceAccountName']
    return { ...pod, spec: withAccount(partOf(pod, 'spec'), account) }
  },
  'v1/Service': withAllocatedValues,
}

function withLastSpec(next: JsonObject, live: JsonObject): JsonObject {
  return { ...next, spec: partOf(live, 'spec') }
}

/** Sets both `serviceAccountName` and its deprecated alias `serviceAccount`. */
function withAccount(spec: JsonObject, account: JsonValue | undefined): JsonObject {
  const { serviceAccount = account, serviceAccountName = serviceAccount } = spec
  return withFields(spec, { serviceAccountName, serviceAccount: serviceAccountName })
}

/** Approvers rely on the requestor's identity, so the server sets it. */
function withRequestor(request: JsonObject, { user }: AdmissionInfo): JsonObject {
  const who = { username: user?.name, uid: user?.uid, groups: user?.groups, extra: user?.extra }
  return { ...request, spec: withFields(partOf(request, 'spec'), who) }
}

/** A new ServiceCIDR is usable at once. */
function readyNetwork(network: JsonObject): JsonObject {
  const lastTransitionTime = metadataOf(network)['creationTimestamp'] ?? null
  const ready = { type: 'Ready', status: 'True', reason: '', lastTransitionTime }
  const message = 'Kubernetes Service CIDR is ready'
  return { ...network, status: { conditions: [{ ...ready, message }] } }
}

/** A CRD is established at once, so clients that wait for the condition continue immediately. */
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
  // Its custom resources are deleted before the CRD is.
  const cleanup = 'customresourcecleanup.apiextensions.k8s.io'
  const finalizers = [...new Set([...finalizersOf(definition), cleanup])]
  return { ...withMetadata(definition, { finalizers }), status }
}

/** A local APIService is always available; a controller probes the remote ones. */
function available(apiService: JsonObject): JsonObject {
  if (isObject(partOf(apiService, 'spec')['service'])) return apiService
  const { creationTimestamp: lastTransitionTime = null } = metadataOf(apiService)
  const message = 'Local APIServices are always available'
  const condition = { type: 'Available', status: 'True', reason: 'Local', message }
  return { ...apiService, status: { conditions: [{ ...condition, lastTransitionTime }] } }
}

/** The initial conditions of a pod: `SchedulingGated` if it has scheduling gates. */
function initialConditions(pod: JsonObject): readonly JsonObject[] {
  if (objectsOf(partOf(pod, 'spec')['schedulingGates']).length === 0) return []
  const { creationTimestamp: lastTransitionTime = null } = metadataOf(pod)
  const message = 'Scheduling is blocked due to non-empty scheduling gates'
  const condition = { type: 'PodScheduled', status: 'False', reason: 'SchedulingGated', message }
  return [{ ...condition, lastTransitionTime }]
}

/** Generates a Job's selector and pod labels from its UID, unless `manualSelector` is set. */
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

/** Adds the current storage version to `status.storedVersions`. */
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

/** Normalizes an object on every write, by `apiVersion/Kind`. */
export const onWrite: Readonly<Record<string, Complete>> = {
  'apiextensions.k8s.io/v1/CustomResourceDefinition': withStoredVersions,
  'v1/Namespace': (namespace) => {
    const labels = partOf(metadataOf(namespace), 'labels')
    return withMetadata(namespace, { labels: { ...labels, [NAMESPACE_LABEL]: nameOf(namespace) } })
  },
  'v1/Node': (node) => {
    const spec = partOf(node, 'spec')
    const podCIDRs = withPrimary(textIn(spec, 'podCIDR'), textsOf(spec['podCIDRs']))
    return { ...node, spec: withFields(spec, { podCIDR: podCIDRs[0], podCIDRs }) }
  },
  'v1/Pod': (pod) => {
    const status = partOf(pod, 'status')
    const listed = objectsOf(status['podIPs']).map((one) => textIn(one, 'ip'))
    const podIPs = withPrimary(textIn(status, 'podIP'), listed).map((ip) => ({ ip }))
    return { ...pod, status: withFields(status, { podIP: podIPs[0]?.ip, podIPs }) }
  },
  // `stringData` is write-only: it is merged into `data`.
  'v1/Secret': ({ stringData, ...secret }) => {
    if (!isObject(stringData)) return secret
    const written = Object.entries(stringData).map(([key, value]) => {
      return [key, Buffer.from(textOf(value)).toString('base64')] as const
    })
    const data = isObject(secret['data']) ? secret['data'] : {}
    return { ...secret, data: { ...data, ...Object.fromEntries(written) } }
  },
}

/** Reconciles a plural field with its older singular form, which wins if they differ. */
function withPrimary(first: string, all: readonly string[]): readonly string[] {
  return first === '' || first === all[0] ? all : [first]
}

/** A pod's QoS class, from the requests and limits of its containers. */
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

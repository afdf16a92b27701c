import type { Kind } from '../../api/kinds.ts'

const REFERENCE = ['apiVersion', 'fieldPath', 'kind', 'name', 'namespace', 'resourceVersion', 'uid']

/** By `group/Kind`: what objects may be selected by beside their name and namespace. */
const FIELDS: Readonly<Record<string, readonly string[]>> = {
  '/Event': [
    ...REFERENCE.map((name) => `involvedObject.${name}`),
    'reason',
    'reportingComponent',
    'source',
    'type',
  ],
  '/Namespace': ['status.phase'],
  '/Node': ['spec.unschedulable'],
  '/Pod': [
    'spec.hostNetwork',
    'spec.nodeName',
    'spec.restartPolicy',
    'spec.schedulerName',
    'spec.serviceAccountName',
    'status.nominatedNodeName',
    'status.phase',
    'status.podIP',
  ],
  '/ReplicationController': ['status.replicas'],
  '/Secret': ['type'],
  '/Service': ['spec.clusterIP', 'spec.type'],
  'batch/Job': ['status.successful'],
  'certificates.k8s.io/CertificateSigningRequest': ['spec.signerName'],
  'certificates.k8s.io/ClusterTrustBundle': ['spec.signerName'],
  'certificates.k8s.io/PodCertificateRequest': ['spec.nodeName', 'spec.podName', 'spec.signerName'],
  'events.k8s.io/Event': [
    ...REFERENCE.map((name) => `regarding.${name}`),
    'reason',
    'reportingController',
    'type',
  ],
  'resource.k8s.io/ResourceSlice': ['spec.driver', 'spec.nodeName', 'spec.pool.name'],
}

/** Those that are called otherwise where they are stored. */
const STORED: Readonly<Record<string, string>> = {
  reportingController: 'reportingComponent',
  source: 'source.component',
  'status.successful': 'status.succeeded',
}

/**
 * Where the value lies that a field selector asks for. Undefined where nobody may ask: a field that
 * is misspelt would select nothing, or all, and whoever deletes by it would learn that too late.
 */
export function selectableField(kind: Kind, name: string): string | undefined {
  if (name === 'metadata.name' || name === 'metadata.namespace') return name
  const known = kind.selectableFields ?? FIELDS[`${kind.group}/${kind.kind}`] ?? []
  if (!known.includes(name)) return undefined
  return STORED[name] ?? name.replace(/^regarding\./, 'involvedObject.')
}

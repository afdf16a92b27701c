// Objects at each of Kubernetes' limits of size, and one above it.
import { request, stepsFor, type Cases, type Step, type Suite } from '../../steps.ts'

const KIB = 1024
const MIB = KIB * KIB
const NAME_ONLY = 'application/json;as=PartialObjectMetadata;v=v1;g=meta.k8s.io'
const POD_SPEC = { containers: [{ name: 'a', image: 'a' }] }

const text = (length: number): string => 'a'.repeat(length)
const domain = (length: number): string => `${text(49)}.`.repeat(6).slice(0, length - 1) + 'a'
const times = <Item>(count: number, make: (at: number) => Item): Item[] =>
  Array.from({ length: count }, (_, at) => make(at))

const configMap = stepsFor({ apiVersion: 'v1', kind: 'ConfigMap' })
const secret = stepsFor({ apiVersion: 'v1', kind: 'Secret' })
const service = stepsFor({
  apiVersion: 'v1',
  kind: 'Service',
  spec: { clusterIP: 'None', ports: [{ port: 80 }] },
})
const pod = stepsFor({ apiVersion: 'v1', kind: 'Pod', spec: POD_SPEC })
const jobSpec = { template: { spec: { ...POD_SPEC, restartPolicy: 'Never' } } }
const job = stepsFor({ apiVersion: 'batch/v1', kind: 'Job', spec: jobSpec })
const cronJob = stepsFor({
  apiVersion: 'batch/v1',
  kind: 'CronJob',
  spec: { schedule: '0 0 * * *', jobTemplate: { spec: jobSpec } },
})
const template = stepsFor({ apiVersion: 'v1', kind: 'PodTemplate', template: { spec: POD_SPEC } })
const slice = stepsFor({
  apiVersion: 'discovery.k8s.io/v1',
  kind: 'EndpointSlice',
  addressType: 'IPv4',
})

/** Each limit, and the request for an object of a given size. */
const LIMITS: Readonly<Record<string, readonly [limit: number, make: (size: number) => Step]>> = {
  name: [253, (size) => configMap.create({ 'metadata.name': domain(size) })],
  "Service's name": [63, (size) => service.create({ 'metadata.name': text(size) })],
  "Job's name": [63, (size) => job.create({ 'metadata.name': text(size) })],
  "CronJob's name": [52, (size) => cronJob.create({ 'metadata.name': text(size) })],
  "label's name": [63, (size) => configMap.create({ 'metadata.labels': { [text(size)]: '' } })],
  "label's prefix": [
    253,
    (size) => configMap.create({ 'metadata.labels': { [`${domain(size)}/a`]: '' } }),
  ],
  "label's value": [63, (size) => configMap.create({ 'metadata.labels': { a: text(size) } })],
  finalizer: [63, (size) => configMap.create({ 'metadata.finalizers': [`a.b/${text(size)}`] })],
  "ConfigMap's key": [253, (size) => configMap.create({ data: { [text(size)]: '' } })],
  "ConfigMap's data": [MIB, (size) => configMap.create({ data: { a: text(size) } })],
  "ConfigMap's data in two-byte letters": [
    MIB / 2,
    (size) => configMap.create({ data: { a: 'é'.repeat(size) } }),
  ],
  "ConfigMap's text and binary data": [
    MIB - 3,
    (size) => configMap.create({ data: { a: text(size) }, binaryData: { b: 'AAAA' } }),
  ],
  "Secret's data": [MIB, (size) => secret.create({ data: { a: btoa(text(size)) } })],
  "Secret's stringData": [MIB, (size) => secret.create({ stringData: { a: text(size) } })],
  "template's annotations": [
    256 * KIB - 1,
    (size) => template.create({ 'template.metadata.annotations': { a: text(size) } }),
  ],
  "template's annotations in two-byte letters": [
    128 * KIB - 1,
    (size) => template.create({ 'template.metadata.annotations': { ab: 'é'.repeat(size) } }),
  ],
  "container's name": [63, (size) => pod.create({ 'spec.containers.0.name': text(size) })],
  "port's name": [
    15,
    (size) => pod.create({ 'spec.containers.0.ports': [{ containerPort: 80, name: text(size) }] }),
  ],
  "pod's host name": [63, (size) => pod.create({ 'spec.hostname': text(size) })],
  'name servers': [
    3,
    (size) => pod.create({ 'spec.dnsConfig.nameservers': times(size, (at) => `10.0.0.${at + 1}`) }),
  ],
  'search domains': [
    32,
    (size) => pod.create({ 'spec.dnsConfig.searches': times(size, (at) => `a${at}`) }),
  ],
  "slice's endpoints": [
    1000,
    (size) => slice.create({ endpoints: times(size, () => ({ addresses: ['10.0.0.1'] })) }),
  ],
  "endpoint's addresses": [
    100,
    (size) => slice.create({ endpoints: [{ addresses: times(size, (at) => `10.0.0.${at + 1}`) }] }),
  ],
  "slice's ports": [
    20_000,
    (size) => slice.create({ endpoints: [], ports: times(size, (at) => ({ name: `p${at}` })) }),
  ],
  'request body': [
    3 * MIB,
    (size) =>
      request(
        'POST',
        configMap.collection,
        JSON.stringify(configMap.base).padEnd(size),
        'application/json',
      ),
  ],
}

/** The answer has only the metadata, so that the recording stays small. */
const briefly = (step: Step): Step => ({ ...step, headers: { ...step.headers, accept: NAME_ONLY } })

/** No object remains, which the case would read back in full. */
const dryRun = (step: Step): Step => ({ ...step, path: `${step.path}?dryRun=All` })

const AT_LIMITS: Cases = Object.fromEntries(
  Object.entries(LIMITS).flatMap(([what, [limit, make]]) => [
    [`${what} at the limit`, briefly(dryRun(make(limit)))],
    [`${what} above the limit`, briefly(dryRun(make(limit + 1)))],
  ]),
)

const withArgument = (size: number): Step[] =>
  [template.create({ 'template.spec.containers.0.args': [text(size)] }), template.remove()].map(
    briefly,
  )
const patchOf = (count: number): Step =>
  configMap.jsonPatch(times(count, () => ({ op: 'test', path: '/kind', value: 'ConfigMap' })))

export const suite: Suite = {
  cases: {
    ...AT_LIMITS,
    'object that fits the store': withArgument(1400 * KIB),
    'object that is too large for the store': withArgument(1600 * KIB),
    "object that is too large for the store's client": withArgument(2500 * KIB),
    'JSON patch at the limit': [configMap.create(), patchOf(10_000)],
    'JSON patch above the limit': [configMap.create(), patchOf(10_001)],
  },
  known: {
    "kube-apiserver answers a client's mistake with 500": [
      'object that is too large for the store',
      "object that is too large for the store's client",
    ],
    'Keelson names the field, and kube-apiserver names none': [
      "ConfigMap's data above the limit",
      "ConfigMap's data in two-byte letters above the limit",
      "ConfigMap's text and binary data above the limit",
    ],
    'Keelson also names the labels that the Job copies from its template': [
      "Job's name above the limit",
    ],
  },
}

import { objectsOf, valueAt } from '../../../../src/kube/api/json.ts'
import { nameOf } from '../../../../src/kube/api/metadata.ts'
import type { Caller } from '../../differential/caller.ts'
import { claim, container, pod, type Run, type Script } from './script.ts'

const GPU = 'example.com/gpu'
const NOW = '?gracePeriodSeconds=0&propagationPolicy=Background'

/** Defines the kind Widget. kube-controller-manager looks for new kinds only every 30 s. */
export async function defineWidgets(caller: Caller): Promise<void> {
  const schema = { openAPIV3Schema: { type: 'object' } }
  await caller.must('POST', '/apis/apiextensions.k8s.io/v1/customresourcedefinitions', {
    metadata: { name: 'widgets.example.com' },
    spec: {
      group: 'example.com',
      scope: 'Namespaced',
      names: { plural: 'widgets', kind: 'Widget' },
      versions: [{ name: 'v1', served: true, storage: true, schema }],
    },
  })
}

/** A namespace with quotas. */
interface Space {
  readonly home: string
  /** Notes the usage of all its quotas, once the controller has counted. */
  readonly usage: (title: string) => Promise<void>
}

async function limited(run: Run, name: string, specs: Record<string, object>): Promise<Space> {
  const home = await run.namespace(name)
  for (const [quota, spec] of Object.entries(specs)) {
    await run.caller.must('POST', `${home}/resourcequotas`, { metadata: { name: quota }, spec })
  }
  const read = async (): Promise<unknown> => {
    const quotas = objectsOf((await run.caller.must('GET', `${home}/resourcequotas`))['items'])
    return Object.fromEntries(quotas.map((one) => [nameOf(one), valueAt(one, 'status.used') ?? {}]))
  }
  const usage = (title: string): Promise<void> => run.eventually(`${name}: ${title}`, read)
  await usage('at first')
  return { home, usage }
}

async function counts(run: Run): Promise<void> {
  const template = { ...pod(''), metadata: { labels: { app: 'a' } } }
  const selector = { matchLabels: { app: 'a' } }
  const core = '/api/v1/namespaces/counts'
  const bodies = {
    [`${core}/pods`]: pod(''),
    [`${core}/services`]: { spec: { ports: [{ port: 80 }] } },
    [`${core}/secrets`]: {},
    [`${core}/configmaps`]: {},
    [`${core}/replicationcontrollers`]: { spec: { replicas: 0, template } },
    '/apis/apps/v1/namespaces/counts/replicasets': { spec: { replicas: 0, selector, template } },
    '/apis/example.com/v1/namespaces/counts/widgets': {
      apiVersion: 'example.com/v1',
      kind: 'Widget',
    },
  }
  const names = ['pods', 'services', 'secrets', 'configmaps', 'replicationcontrollers']
  const counted = ['secrets', 'replicasets.apps', 'widgets.example.com', 'nothings', 'events']
  const all = [...names, ...counted.map((name) => `count/${name}`)]
  const hard = { ...Object.fromEntries(all.map((name) => [name, '1'])), resourcequotas: '2' }
  const { usage } = await limited(run, 'counts', { q: { hard } })
  for (const [path, body] of Object.entries(bodies)) {
    const plural = path.split('/').at(-1)
    await run.post(`${plural}: dry run`, `${path}?dryRun=All`, { ...body, metadata: { name: 'a' } })
    await run.post(`${plural}: one`, path, { ...body, metadata: { name: 'a' } })
    await run.post(`${plural}: two`, path, { ...body, metadata: { name: 'b' } })
    await run.post(`${plural}: dry run`, `${path}?dryRun=All`, { ...body, metadata: { name: 'b' } })
  }
  await usage('with one of each')
  await run.post('a quota that exists', `${core}/resourcequotas`, { metadata: { name: 'q' } })
  for (const path of Object.keys(bodies)) await run.caller.must('DELETE', `${path}/a${NOW}`)
  await usage('after the deletions')
}

async function compute(run: Run): Promise<void> {
  const hard = {
    cpu: '2',
    'requests.memory': '2Gi',
    'limits.cpu': '4',
    'ephemeral-storage': '1G',
    'limits.ephemeral-storage': '2G',
    'hugepages-2Mi': '8Mi',
    [`requests.${GPU}`]: '2',
    pods: '9',
    'count/pods': '9',
  }
  const { home, usage } = await limited(run, 'compute', { q: { hard } })
  const overhead = { podFixed: { cpu: '10m', memory: '1Mi', 'ephemeral-storage': '1M' } }
  const heavy = { metadata: { name: 'heavy' }, handler: 'h', overhead }
  await run.caller.must('POST', '/apis/node.k8s.io/v1/runtimeclasses', heavy)
  const sized = (name: string, more: object = {}): object =>
    container(name, {}, { cpu: '100m', memory: '64Mi', ...more })
  const using = (more: object): object => ({ containers: [sized('c', more)] })
  const sidecar = { ...sized('s'), restartPolicy: 'Always' }
  const specs = {
    plain: using({ 'ephemeral-storage': '600M', 'hugepages-2Mi': '6Mi', [GPU]: '1' }),
    unstated: { containers: [container('z'), container('a', { cpu: '1' })] },
    'unstated-init': { ...using({}), initContainers: [container('i', { memory: '1' })] },
    cpu: using({ cpu: '2' }),
    memory: using({ memory: '2Gi' }),
    storage: using({ 'ephemeral-storage': '500M' }),
    pages: using({ 'hugepages-2Mi': '4Mi' }),
    gpus: using({ [GPU]: '2' }),
    several: using({ cpu: '5', memory: '3G' }),
    sidecar: { ...using({}), initContainers: [sidecar, sized('i', { cpu: '300m' })] },
    overhead: { ...using({}), runtimeClassName: 'heavy' },
    'pod-level': { resources: { limits: { cpu: '200m', memory: '100Mi' } } },
  }
  for (const [name, spec] of Object.entries(specs)) {
    await run.post(`a pod: ${name}`, `${home}/pods`, pod(name, spec))
  }
  await usage('with four pods')
  const path = `${home}/pods/overhead`
  const resize = (cpu: string): Promise<void> =>
    run.patch(`a resize to ${cpu}`, `${path}/resize`, { spec: using({ cpu }) })
  await resize('3')
  await resize('1')
  await usage('after growing')
  const resources = { requests: { cpu: '1' }, limits: { cpu: '1' } }
  const containerStatuses = [{ name: 'c', image: 'i', resources }]
  await run.patch('the node grows it', `${path}/status`, { status: { containerStatuses } })
  await resize('500m')
  await run.patch('a pod ends', `${home}/pods/plain/status`, { status: { phase: 'Succeeded' } })
  await usage('while one shrinks and one has ended')
}

async function services(run: Run): Promise<void> {
  const hard = { 'services.nodeports': '3', 'services.loadbalancers': '1', 'count/services': '9' }
  const { home, usage } = await limited(run, 'services', { q: { hard } })
  const ports = [1, 2].map((port) => ({ name: `p${port}`, port }))
  const create = (name: string, spec: object): Promise<void> =>
    run.post(`a service: ${name}`, `${home}/services`, {
      metadata: { name },
      spec: { ports, ...spec },
    })
  await create('plain', {})
  await create('node', { type: 'NodePort' })
  await create('balancer', { type: 'LoadBalancer' })
  const one = [{ name: 'a', port: 3, nodePort: 30_001 }, ...ports]
  await create('direct', { type: 'LoadBalancer', allocateLoadBalancerNodePorts: false, ports: one })
  await run.patch('more node ports', `${home}/services/plain`, { spec: { type: 'NodePort' } })
  await usage('when full')
  await run.patch('fewer node ports', `${home}/services/node`, { spec: { type: 'ClusterIP' } })
  await usage('after a change of type')
}

async function claims(run: Run): Promise<void> {
  const hard = {
    persistentvolumeclaims: '9',
    'requests.storage': '10Gi',
    'gold.storageclass.storage.k8s.io/requests.storage': '2Gi',
    'gold.storageclass.storage.k8s.io/persistentvolumeclaims': '1',
    'gpu.deviceclass.resource.k8s.io/devices': '4',
  }
  const fast = selecting('VolumeAttributesClass', 'In', ['fast'], { persistentvolumeclaims: '1' })
  const { home, usage } = await limited(run, 'claims', { q: { hard }, fast })
  const create = (name: string, size: string, spec?: object): Promise<void> =>
    run.post(`a claim: ${name}`, `${home}/persistentvolumeclaims`, claim(name, size, spec))
  await create('gold', '1Gi', { storageClassName: 'gold' })
  await create('more-gold', '2Gi', { storageClassName: 'gold' })
  await create('large', '10Gi')
  await create('fast', '1Gi', { volumeAttributesClassName: 'fast' })
  await create('more-fast', '1Gi', { volumeAttributesClassName: 'fast' })
  const status = { allocatedResources: { storage: '3Gi' } }
  await run.patch('a larger allocation', `${home}/persistentvolumeclaims/gold/status`, { status })
  const devices = (name: string, request: object): Promise<void> =>
    run.post(`devices: ${name}`, '/apis/resource.k8s.io/v1/namespaces/claims/resourceclaims', {
      metadata: { name },
      spec: { devices: { requests: [{ name: 'r', ...request }] } },
    })
  const choices = [1, 2].map((count) => ({ name: `c${count}`, deviceClassName: 'gpu', count }))
  await devices('one', { exactly: { deviceClassName: 'gpu' } })
  await devices('all', { exactly: { deviceClassName: 'gpu', allocationMode: 'All' } })
  await devices('either', { firstAvailable: choices })
  await usage('at last')
}

function selecting(scopeName: string, operator: string, values: string[], hard: object): object {
  return { hard, scopeSelector: { matchExpressions: [{ scopeName, operator, values }] } }
}

async function scopes(run: Run): Promise<void> {
  const hard = { pods: '9' }
  const { home, usage } = await limited(run, 'scopes', {
    best: { hard, scopes: ['BestEffort'] },
    other: { hard: { ...hard, cpu: '1' }, scopes: ['NotBestEffort'] },
    ending: { hard: { pods: '2' }, scopes: ['Terminating'] },
    lasting: { hard, scopes: ['NotTerminating'] },
    both: { hard, scopes: ['NotTerminating', 'BestEffort'] },
    across: { hard: { pods: '0' }, scopes: ['CrossNamespacePodAffinity'] },
    high: selecting('PriorityClass', 'In', ['high'], { pods: '1' }),
    'not-high': selecting('PriorityClass', 'NotIn', ['high'], hard),
    any: selecting('PriorityClass', 'Exists', [], hard),
    none: selecting('PriorityClass', 'DoesNotExist', [], hard),
  })
  const high = { metadata: { name: 'high' }, value: 9 }
  await run.caller.must('POST', '/apis/scheduling.k8s.io/v1/priorityclasses', high)
  await run.settle()
  const apart = (term: object): object => {
    const terms = [{ topologyKey: 'zone', ...term }]
    return {
      affinity: { podAntiAffinity: { requiredDuringSchedulingIgnoredDuringExecution: terms } },
    }
  }
  const specs = {
    plain: {},
    sized: { containers: [container('c', { cpu: '1' })] },
    timed: { activeDeadlineSeconds: 99 },
    high: { priorityClassName: 'high' },
    'more-high': { priorityClassName: 'high' },
    near: apart({}),
    named: apart({ namespaces: ['a'] }),
    selected: apart({ namespaceSelector: {} }),
  }
  for (const [name, spec] of Object.entries(specs)) {
    await run.post(`in scope: ${name}`, `${home}/pods`, pod(name, spec))
  }
  await usage('with five pods')
  for (const name of ['plain', 'sized']) {
    const spec = { activeDeadlineSeconds: 99 }
    await run.patch(`a deadline for ${name}`, `${home}/pods/${name}`, { spec })
  }
  await usage('after a deadline')
  for (const name of ['sized', 'timed']) await run.caller.must('DELETE', `${home}/pods/${name}`)
  await usage('after two deletions')
}

/** Quotas of every resource and scope. It needs a quota controller, and the kind Widget. */
export const quotaScript: Script = async (run) => {
  for (const part of [counts, compute, services, claims, scopes]) await part(run)
}

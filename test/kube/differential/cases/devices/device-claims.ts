import { below, each, request, stepsFor, type Cases, type Edits, type Suite } from '../../steps.ts'
import { POD } from '../workloads/templates.ts'
import { DRIVER, many, OPAQUE, selector } from './fixtures.ts'

const GPU = { deviceClassName: 'gpu' }
const RESULT = { request: 'gpu', driver: DRIVER, pool: 'n1', device: 'gpu-0' }
const REPORT = { driver: DRIVER, pool: 'n1', device: 'gpu-0' }
const CONSUMER = { resource: 'pods', name: 'a', uid: 'a' }
const ALLOCATED = { 'status.allocation.devices.results': [RESULT] }
const FIRST_RESULT = 'status.allocation.devices.results.0'

const label = (value: string | null) =>
  request(
    'PATCH',
    '/api/v1/namespaces/$id',
    { metadata: { labels: { 'resource.kubernetes.io/admin-access': value } } },
    'application/merge-patch+json',
  )

function stepsIn(version: string) {
  const apiVersion = `resource.k8s.io/${version}`
  const isOld = version === 'v1beta1'
  const spec = { devices: { requests: [{ name: 'gpu', ...(isOld ? GPU : { exactly: GPU }) }] } }
  return {
    claim: stepsFor({ apiVersion, kind: 'ResourceClaim', spec }),
    template: stepsFor({ apiVersion, kind: 'ResourceClaimTemplate', spec: { spec } }),
    exact: `spec.devices.requests.0${isOld ? '' : '.exactly'}`,
  }
}

const { claim, template, exact } = stepsIn('v1')
const allocate = (edits: Edits = {}) => claim.update({ ...ALLOCATED, ...edits }, '/status')

/** What must hold in every version. */
function guards(version: string): Cases {
  const own = stepsIn(version)
  const admin = { [`${own.exact}.adminAccess`]: true }
  const status = (edits: Edits) => own.claim.update({ ...ALLOCATED, ...edits }, '/status')
  const asAdmin = status({ [`${FIRST_RESULT}.adminAccess`]: true })
  const cases: Cases = {
    'is read as v1': [own.claim.create(), claim.get(), own.template.create(), template.get()],
    'asks for all devices': own.claim.create({ [`${own.exact}.allocationMode`]: 'All' }),
    'asks for admin access': [own.claim.create(admin), own.template.create(below('spec', admin))],
    'applies admin access': own.claim.apply(admin),
    'has admin access with another label': [label('yes'), own.claim.create(admin)],
    'has admin access with the label': [label('true'), own.claim.create(admin), asAdmin],
    'is allocated with admin access': [own.claim.create(), asAdmin],
    'adds admin access': [own.claim.create(), own.claim.update(admin)],
    'adds admin access to a template': [
      own.template.create(),
      own.template.update(below('spec', admin)),
    ],
    'changes its allocation': [
      own.claim.create(),
      status({}),
      status({ [`${FIRST_RESULT}.device`]: 'gpu-1' }),
    ],
    'has a selector that is no condition': own.claim.create({
      [`${own.exact}.selectors`]: [selector('device.driver')],
    }),
  }
  return Object.fromEntries(
    Object.entries(cases).map(([title, all]) => [`${version} ${title}`, all]),
  )
}

const alternatives = (firstAvailable: unknown) => ({
  'requests.0': { name: 'gpu', firstAvailable },
})
const FROM_CLAIM = { name: 'gpu', resourceClaimName: 'a' }
const used = (...claims: readonly Edits[]) => ({
  resourceClaims: [FROM_CLAIM],
  'containers.0.resources.claims': claims,
})

export const suite: Suite = {
  cases: {
    ...guards('v1'),
    ...guards('v1beta2'),
    ...guards('v1beta1'),
    'is read as v1beta1': [claim.create(), stepsIn('v1beta1').claim.get()],
    'keeps admin access without the label': [
      label('true'),
      claim.create({ [`${exact}.adminAccess`]: true }),
      allocate({ [`${FIRST_RESULT}.adminAccess`]: true }),
      label(null),
      claim.update({ 'status.reservedFor': [CONSUMER] }, '/status'),
    ],
    ...each((edits: Edits) => claim.create(below('spec.devices', edits)), {
      'has no request': { requests: undefined },
      'has a request without a name': { 'requests.0.name': undefined },
      'has an empty request': { 'requests.0.exactly': undefined },
      'has a request of both forms': { 'requests.0.firstAvailable': [{ name: 'a', ...GPU }] },
      'repeats a request': { 'requests.1': { name: 'gpu', exactly: GPU } },
      'has 32 requests': { requests: many(32, (name) => ({ name, exactly: GPU })) },
      'has 33 requests': { requests: many(33, (name) => ({ name, exactly: GPU })) },
      'has alternatives': {
        ...alternatives(many(2, (name) => ({ name, ...GPU }))),
        config: [{ ...OPAQUE, requests: ['gpu/n1'] }],
      },
      'has 9 alternatives': alternatives(many(9, (name) => ({ name, ...GPU }))),
      'has a constraint': { constraints: [{ requests: ['gpu'], matchAttribute: 'a.io/numa' }] },
      'constrains an unknown request': {
        constraints: [{ requests: ['nic'], distinctAttribute: 'a.io/numa' }],
      },
      'constrains an invalid attribute': { constraints: [{ matchAttribute: 'a.io/nu-ma' }] },
      'constrains an attribute without a domain': { constraints: [{ matchAttribute: 'numa' }] },
      'has an empty configuration': { config: [{}] },
      'has parameters that are a list': { config: [OPAQUE], 'config.0.opaque.parameters': [1] },
      'has long parameters': {
        config: [OPAQUE],
        'config.0.opaque.parameters.mode': 'a'.repeat(10_240),
      },
      'configures an invalid driver': { config: [OPAQUE], 'config.0.opaque.driver': 'a_b' },
    }),
    ...each((edits: Edits) => claim.create(below(exact, edits)), {
      'names no class': { deviceClassName: undefined },
      'names an invalid class': { deviceClassName: 'A' },
      'has a negative count': { count: -1 },
      'counts all devices': { allocationMode: 'All', count: 2 },
      'has an unknown mode': { allocationMode: 'Some', count: 1 },
      'has an empty selector': { selectors: [{}] },
      'has a selector': { selectors: [selector('device.attributes["a.io"].model == "x"')] },
      'selects by an unknown field': { selectors: [selector('device.vendor == "x"')] },
      'has a long selector': { selectors: [selector(`true${' '.repeat(10_240)}`)] },
      'has 33 selectors': { selectors: many(33, () => selector('true')) },
      'tolerates a taint': { tolerations: [{ key: 'a', value: 'b', effect: 'NoExecute' }] },
      'has invalid tolerations': {
        tolerations: [{ key: 'a b' }, { operator: 'Exists', value: 'b' }, { value: 'a b' }],
      },
    }),
    ...each((edits: Edits) => [claim.create(), allocate(edits)], {
      'is reserved': { 'status.reservedFor': [CONSUMER] },
      'is reserved by nothing': { 'status.reservedFor': [{ uid: 'a' }] },
      'is reserved 257 times': { 'status.reservedFor': many(257, (uid) => ({ ...CONSUMER, uid })) },
      'is reserved without devices': {
        'status.reservedFor': [CONSUMER],
        'status.allocation': undefined,
      },
      'is allocated for an unknown request': { [`${FIRST_RESULT}.request`]: 'nic' },
      'is allocated an invalid device': below(FIRST_RESULT, { pool: 'a/B', device: 'a.b' }),
      'is allocated on no node': { 'status.allocation.nodeSelector': {} },
      'is allocated with a configuration of no source': {
        'status.allocation.devices.config': [OPAQUE],
      },
      'reports on another device': { 'status.devices': [{ ...REPORT, device: 'gpu-1' }] },
      'reports an invalid address': {
        'status.devices': [{ ...REPORT, networkData: { ips: ['10.0.0.1/24', '10.0.0.1'] } }],
      },
    }),
    'loses its reports with its devices': [
      claim.create(),
      allocate({ 'status.devices': [{ ...REPORT, data: { a: 1 } }] }),
      claim.update({ 'status.allocation': undefined }, '/status'),
    ],
    'is reserved during its deletion': [
      claim.create({ 'metadata.finalizers': ['a.io/b'] }),
      allocate(),
      claim.remove(),
      allocate({ 'status.reservedFor': [CONSUMER] }),
    ],
    'template has labels': template.create({ 'spec.metadata.labels.a': 'b' }),
    'template has a name and invalid labels': template.create({
      'spec.metadata': { name: 'a', labels: { a: 'b c' } },
    }),
    ...each((edits: Edits) => stepsFor(POD).create(below('spec', edits)), {
      'pod uses two requests': used({ name: 'gpu', request: 'a' }, { name: 'gpu', request: 'b' }),
      'pod uses a claim twice': used({ name: 'gpu', request: 'a' }, { name: 'gpu' }),
      'pod uses an invalid request': used({ name: 'gpu', request: 'A' }),
      'pod repeats a claim': { resourceClaims: [FROM_CLAIM, FROM_CLAIM] },
      'pod has a claim without a source': { resourceClaims: [{ name: 'gpu' }] },
      'pod has a claim of two sources': {
        resourceClaims: [{ ...FROM_CLAIM, resourceClaimTemplateName: 'a' }],
      },
      'pod has invalid names': { resourceClaims: [{ name: 'A', resourceClaimName: '../a' }] },
    }),
  },
  known: {
    'kube-apiserver keeps the owner of reports that it has dropped.': [
      'loses its reports with its devices',
    ],
    'Kubernetes 1.37 reports this at another path or in other words.': [
      'repeats a request',
      'constrains an attribute without a domain',
    ],
  },
}

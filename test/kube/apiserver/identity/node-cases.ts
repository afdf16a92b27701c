import { textOf, valueAt } from '../../../../src/kube/api/json.ts'
import { nodeWrites } from './node-writes.ts'
import { CONTAINERS, create, HERE, outcome, type Line, type Stage } from './stage.ts'

export const NODE_RECORDING = 'test/kube/apiserver/identity/nodes.jsonl'

const VERBS = ['get', 'list', 'watch', 'create', 'update', 'patch', 'delete', 'deletecollection']
const SECRETS = ['volume', 'projected', 'pull', 'env', 'env-from', 'init', 'csi', 'rbd', 'stage']
const CONFIG_MAPS = ['volume', 'projected', 'env', 'env-from']

/** `resource[.group][/subresource]`, and the objects to ask about as `[namespace/]name`. */
const QUESTIONS: Readonly<Record<string, readonly string[]>> = {
  secrets: [
    ...SECRETS.map((name) => `here/${name}`),
    ...['here/controller', 'here/theirs', 'here/unused', 'there/volume', 'here/', 'volume', ''],
  ],
  'secrets/status': ['here/volume'],
  configmaps: [...CONFIG_MAPS.map((name) => `here/${name}`), 'here/pull', 'here/theirs', 'here/'],
  persistentvolumeclaims: ['here/claim', 'here/mine-scratch', 'here/theirs', 'here/', 'claim'],
  'persistentvolumeclaims/status': ['here/claim', 'here/theirs'],
  persistentvolumes: ['claim', 'theirs', 'missing', ''],
  serviceaccounts: ['here/mine', 'here/theirs', 'here/'],
  'serviceaccounts/token': ['here/mine', 'here/theirs', 'there/mine', 'here/'],
  pods: ['here/mine', 'here/theirs', 'here/missing', 'here/', ''],
  ...Object.fromEntries(
    ['status', 'eviction', 'binding', 'exec', 'log', 'resize', 'ephemeralcontainers'].map(
      (part) => [`pods/${part}`, ['here/mine']],
    ),
  ),
  bindings: ['here/'],
  nodes: ['mine', 'theirs', ''],
  'nodes/status': ['mine', 'theirs'],
  'nodes/proxy': ['mine'],
  'leases.coordination.k8s.io': ['kube-node-lease/mine', 'kube-node-lease/theirs', 'here/mine'],
  'csinodes.storage.k8s.io': ['mine', 'theirs', ''],
  'csinodes.storage.k8s.io/status': ['mine'],
  'volumeattachments.storage.k8s.io': ['mine', 'theirs', ''],
  'resourceclaims.resource.k8s.io': ['here/device', 'here/theirs'],
  'resourceslices.resource.k8s.io': ['mine', 'theirs', ''],
  ...Object.fromEntries(
    `services services/proxy endpoints events events.events.k8s.io namespaces deployments.apps
    secrets.example.com endpointslices.discovery.k8s.io csidrivers.storage.k8s.io
    runtimeclasses.node.k8s.io tokenreviews.authentication.k8s.io
    subjectaccessreviews.authorization.k8s.io localsubjectaccessreviews.authorization.k8s.io
    certificatesigningrequests.certificates.k8s.io clusterroles.rbac.authorization.k8s.io
    certificatesigningrequests.certificates.k8s.io/approval`
      .split(/\s+/)
      .map((resource) => [resource, ['']]),
  ),
}

const READS = [
  `${HERE}/secrets/volume`,
  `${HERE}/secrets/theirs`,
  `${HERE}/secrets`,
  '/api/v1/secrets',
  `${HERE}/secrets?fieldSelector=metadata.name=volume`,
  `${HERE}/secrets?fieldSelector=metadata.name=theirs`,
  `${HERE}/secrets?fieldSelector=metadata.name!=volume`,
  '/api/v1/secrets?fieldSelector=metadata.name=volume',
  `${HERE}/secrets?watch=true`,
  `${HERE}/secrets?watch=true&fieldSelector=metadata.name=theirs`,
  '/api/v1/watch/namespaces/here/secrets/theirs',
  '/api/v1/pods?fieldSelector=spec.nodeName=mine',
  '/api/v1/pods?fieldSelector=spec.nodeName==mine,status.phase!=Failed',
  '/api/v1/pods?fieldSelector=spec.nodeName!=mine',
  '/api/v1/pods?fieldSelector=spec.nodeName=theirs',
  '/api/v1/nodes?fieldSelector=metadata.name=mine',
  '/api/v1/nodes',
]

/** What the node `mine` may do, while the node `theirs` has objects of the same kinds. */
export async function* nodeCases(stage: Stage): AsyncGenerator<Line> {
  await furnish(stage)
  for (const [resource, keys] of Object.entries(QUESTIONS)) {
    for (const key of keys) yield [`${resource} ${key}`, await verdicts(stage, resource, key)]
  }
  const users = [
    ['system:node:mine', []],
    ['system:node:', ['system:nodes']],
    ['mine', ['system:nodes']],
  ] as const
  for (const [name, groups] of users) {
    const caller = await stage.callerFor(name, groups)
    yield [
      `${name} in [${groups.join()}]`,
      outcome(await caller.call('GET', `${HERE}/secrets/volume`)),
    ]
  }
  const node = await stage.callerFor('system:node:mine', ['system:nodes'])
  for (const path of READS) yield [`GET ${path}`, outcome(await node.call('GET', path))]
  yield* nodeWrites(stage, node)
  const read = async (name: string): Promise<string> => {
    await stage.settle()
    return outcome(await node.call('GET', `${HERE}/secrets/${name}`))
  }
  yield ["another node's Secret after all those writes", await read('theirs')]
  const deletion = await node.call('DELETE', `${HERE}/pods/mine?gracePeriodSeconds=0`)
  yield ['the deletion of its pod', outcome(deletion)]
  yield ['the Secret of that pod', await read('volume')]
}

/** Reviews each verb, and groups the verbs by their verdict. */
async function verdicts(
  { admin }: Stage,
  what: string,
  key: string,
): Promise<Record<string, string>> {
  const [, resource, group, subresource] = /^(\w+)\.?([^/]*)\/?(.*)$/.exec(what) ?? []
  const [name, namespace] = key.split('/').toReversed()
  const found: Record<string, string> = {}
  for (const verb of VERBS) {
    const resourceAttributes = { verb, group, resource, subresource, namespace, name }
    const spec = { user: 'system:node:mine', groups: ['system:nodes'], resourceAttributes }
    const review = await admin.must('POST', '/apis/authorization.k8s.io/v1/subjectaccessreviews', {
      spec,
    })
    const reason = textOf(valueAt(review, 'status.reason')) || 'refused'
    const verdict = valueAt(review, 'status.allowed') === true ? 'allowed' : reason
    found[verdict] = `${found[verdict] ?? ''} ${verb}`.trim()
  }
  return found
}

const STORAGE = { storage: '1Gi' }
const CLAIM = { accessModes: ['ReadWriteOnce'], resources: { requests: STORAGE } }

async function furnish(stage: Stage): Promise<void> {
  await stage.admin.call('POST', '/api/v1/namespaces', { metadata: { name: 'kube-node-lease' } })
  await create(stage, '/api/v1/namespaces', 'here')
  const tokenRequests = [{ audience: 'disk' }]
  await create(stage, '/apis/storage.k8s.io/v1/csidrivers', 'disk', { spec: { tokenRequests } })
  await create(stage, '/apis/storage.k8s.io/v1/csidrivers', 'inline', { spec: {} })
  for (const name of ['volume', 'theirs']) await create(stage, `${HERE}/secrets`, name)
  for (const name of ['mine', 'theirs']) {
    await create(stage, '/api/v1/nodes', name)
    await create(stage, `${HERE}/serviceaccounts`, name)
    await create(stage, '/apis/storage.k8s.io/v1/volumeattachments', name, {
      spec: { attacher: 'disk', nodeName: name, source: { persistentVolumeName: name } },
    })
    await create(stage, '/apis/resource.k8s.io/v1/resourceslices', name, {
      spec: { driver: 'example.com', nodeName: name, pool: { name, resourceSliceCount: 1 } },
    })
  }
  await createVolume(stage, 'claim', 'stage')
  await createVolume(stage, 'theirs', 'theirs')
  await createVolume(stage, 'mine-scratch', 'stage')
  await stage.settle()
  await create(stage, `${HERE}/pods`, 'mine', { spec: MY_POD })
  const volumes = [
    { name: 'a', secret: { secretName: 'theirs' } },
    { name: 'b', configMap: { name: 'theirs' } },
    { name: 'c', persistentVolumeClaim: { claimName: 'theirs' } },
  ]
  const theirs = { serviceAccountName: 'theirs', containers: CONTAINERS, volumes }
  await create(stage, `${HERE}/pods`, 'theirs', { spec: { ...theirs, nodeName: 'theirs' } })
  await create(stage, `${HERE}/pods`, 'pending', { spec: theirs })
  await stage.settle()
}

async function createVolume(stage: Stage, name: string, secret: string): Promise<void> {
  const csi = {
    driver: 'disk',
    volumeHandle: name,
    nodeStageSecretRef: { namespace: 'here', name: secret },
    controllerPublishSecretRef: { namespace: 'here', name: 'controller' },
  }
  const claimRef = { namespace: 'here', name }
  const spec = { accessModes: CLAIM.accessModes, capacity: STORAGE, claimRef, csi }
  await create(stage, '/api/v1/persistentvolumes', name, { spec })
  await create(stage, `${HERE}/persistentvolumeclaims`, name, {
    spec: { ...CLAIM, volumeName: name },
  })
}

const MY_POD = {
  nodeName: 'mine',
  serviceAccountName: 'mine',
  imagePullSecrets: [{ name: 'pull' }],
  resourceClaims: [{ name: 'device', resourceClaimName: 'device' }],
  initContainers: [{ name: 'init', image: 'i', envFrom: [{ secretRef: { name: 'init' } }] }],
  containers: [
    {
      ...CONTAINERS[0],
      envFrom: [{ secretRef: { name: 'env-from' } }, { configMapRef: { name: 'env-from' } }],
      env: [
        { name: 'A', valueFrom: { secretKeyRef: { name: 'env', key: 'a' } } },
        { name: 'B', valueFrom: { configMapKeyRef: { name: 'env', key: 'a' } } },
      ],
    },
  ],
  volumes: [
    { name: 'secret', secret: { secretName: 'volume' } },
    { name: 'map', configMap: { name: 'volume' } },
    { name: 'claim', persistentVolumeClaim: { claimName: 'claim' } },
    { name: 'csi', csi: { driver: 'inline', nodePublishSecretRef: { name: 'csi' } } },
    { name: 'rbd', rbd: { monitors: ['203.0.113.1'], image: 'i', secretRef: { name: 'rbd' } } },
    { name: 'scratch', ephemeral: { volumeClaimTemplate: { spec: CLAIM } } },
    {
      name: 'projected',
      projected: {
        sources: [
          { secret: { name: 'projected' } },
          { configMap: { name: 'projected' } },
          { serviceAccountToken: { path: 'token', audience: 'vault' } },
        ],
      },
    },
  ],
}

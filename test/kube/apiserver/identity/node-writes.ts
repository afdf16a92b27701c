import type { JsonObject } from '../../../../src/proto/index.ts'
import type { Caller } from '../../differential/caller.ts'
import { CONTAINERS, HERE, MERGE, outcome, referenceTo, type Line, type Stage } from './stage.ts'
import { NODE_REQUESTS } from './signing-requests.ts'

type Request = Parameters<Caller['call']>
type Requests = Readonly<Record<string, Request>>

const PODS = `${HERE}/pods`
const NODES = '/api/v1/nodes'
const LEASES = '/apis/coordination.k8s.io/v1/namespaces/kube-node-lease/leases'
const MIRROR = 'kubernetes.io/config.mirror'

const post = (path: string, body: object): Request => ['POST', path, body]
const patch = (path: string, body: object): Request => ['PATCH', path, body, MERGE]
const named = (name: string, more: object = {}) => ({ metadata: { name }, ...more })

/** The writes of the node `mine`. */
export async function* nodeWrites(stage: Stage, node: Caller): AsyncGenerator<Line> {
  const reference = async (path: string) => referenceTo(await stage.admin.must('GET', path))
  const groups = {
    'a mirror pod': mirrorPods(await reference(`${NODES}/mine`)),
    'a token': tokens(await reference(`${PODS}/mine`), await reference(`${PODS}/theirs`)),
    'a Node': nodes(),
    'an object': others(),
    'a pod': pods(),
  }
  for (const [group, requests] of Object.entries(groups)) {
    for (const [title, request] of Object.entries(requests)) {
      // kube-apiserver appends a diff in Go's notation to one message.
      const answer = outcome(await node.call(...request)).replace(/(status\.conditions):.*/s, '$1')
      yield [`${group} ${title}`, answer]
    }
  }
  const fresh = await stage.callerFor('system:node:fresh', ['system:nodes'])
  const labels = { 'node-role.kubernetes.io/control-plane': '', 'a.k8s.io/b': '', own: '' }
  const registrations = {
    'with reserved labels': { metadata: { name: 'fresh', labels } },
    'with a taint': named('fresh', { spec: { taints: [{ key: 'a', effect: 'NoSchedule' }] } }),
  }
  for (const [title, body] of Object.entries(registrations)) {
    yield [`a new node ${title}`, outcome(await fresh.call('POST', NODES, body))]
  }
}

function mirrorPods(node: JsonObject): Requests {
  const owner = { ...node, controller: true }
  const mirror = (metadata: object, spec: object = {}): Request =>
    post(PODS, {
      metadata: {
        name: 'static',
        annotations: { [MIRROR]: 'x' },
        ownerReferences: [owner],
        ...metadata,
      },
      spec: { nodeName: 'mine', containers: CONTAINERS, ...spec },
    })
  const ownedBy = (change: object) => mirror({ ownerReferences: [{ ...owner, ...change }] })
  const mounting = (volume: object) => mirror({}, { volumes: [{ name: 'v', ...volume }] })
  const importing = (source: object) =>
    mirror({}, { containers: [{ ...CONTAINERS[0], envFrom: [source] }] })
  return {
    'without the annotation': mirror({ annotations: {} }, { serviceAccountName: 'theirs' }),
    'on another node': mirror({}, { nodeName: 'theirs' }),
    'without an owner': mirror({ ownerReferences: [] }),
    'with two owners': mirror({ ownerReferences: [owner, { ...node, uid: 'second' }] }),
    'of another node': ownedBy({ name: 'theirs' }),
    'of an earlier node': ownedBy({ uid: 'earlier' }),
    'that its node does not control': ownedBy({ controller: false }),
    "that blocks its node's deletion": ownedBy({ blockOwnerDeletion: true }),
    'with an account': mirror({}, { serviceAccountName: 'theirs' }),
    'with an account in the old field': mirror({}, { serviceAccount: 'theirs' }),
    'with a pull secret': mirror({}, { imagePullSecrets: [{ name: 'theirs' }] }),
    'with a Secret as variables': importing({ secretRef: { name: 'theirs' } }),
    'with a ConfigMap as variables': importing({ configMapRef: { name: 'theirs' } }),
    'with a Secret volume': mounting({ secret: { secretName: 'theirs' } }),
    'with a ConfigMap volume': mounting({ configMap: { name: 'theirs' } }),
    'with a claim': mounting({ persistentVolumeClaim: { claimName: 'theirs' } }),
    'with a CSI volume': mounting({ csi: { driver: 'inline' } }),
    'with a token': mounting({ projected: { sources: [{ serviceAccountToken: { path: 'a' } }] } }),
    'with a device': mirror({}, { resourceClaims: [{ name: 'a', resourceClaimName: 'theirs' }] }),
    'with a host path': mounting({ hostPath: { path: '/etc' } }),
  }
}

function tokens(mine: JsonObject, theirs: JsonObject): Requests {
  const token = (boundObjectRef: object | undefined, audiences: string[] = [], account = 'mine') =>
    post(`${HERE}/serviceaccounts/${account}/token`, { spec: { boundObjectRef, audiences } })
  return {
    'for its pod': token(mine),
    "for the audience of the pod's volume": token(mine, ['vault']),
    "for the audience of a volume's driver": token(mine, ['disk']),
    'for another audience': token(mine, ['bank']),
    'for two audiences': token(mine, ['vault', 'disk']),
    'that is not bound': token(undefined),
    'bound to a Secret': token({ apiVersion: 'v1', kind: 'Secret', name: 'volume' }),
    'bound without a uid': token({ ...mine, uid: undefined }),
    'bound to an earlier pod': token({ ...mine, uid: 'earlier' }),
    'bound to a missing pod': token({ ...mine, name: 'missing' }),
    "bound to another node's pod": token(theirs),
    "of another node's account": token(theirs, [], 'theirs'),
    "of another node's account, bound to its own pod": token(mine, [], 'theirs'),
  }
}

function nodes(): Requests {
  const own = `${NODES}/mine`
  const keys = `own example.com/a notkubernetes.io/a kubernetes.io/hostname kubernetes.io/role
    topology.kubernetes.io/zone topology.kubernetes.io/a node.kubernetes.io/a a.node.kubernetes.io/b
    kubelet.kubernetes.io/a node-role.kubernetes.io/a node-restriction.kubernetes.io/a k8s.io/a
    beta.kubernetes.io/os beta.kubernetes.io/instance-type failure-domain.beta.kubernetes.io/zone`
  const labelled = (path: string, key: string) =>
    patch(path, { metadata: { labels: { [key]: '' } } })
  const ownerReferences = [{ apiVersion: 'v1', kind: 'Namespace', name: 'gone', uid: 'gone' }]
  return {
    ...Object.fromEntries(keys.split(/\s+/).map((key) => [`label ${key}`, labelled(own, key)])),
    'label by its status': labelled(`${own}/status`, 'node-role.kubernetes.io/a'),
    'of another name': post(NODES, named('another')),
    'of another node': labelled(`${NODES}/theirs`, 'own'),
    'status of another node': patch(`${NODES}/theirs/status`, { status: { phase: 'Running' } }),
    status: patch(`${own}/status`, { status: { phase: 'Running' } }),
    cordon: patch(own, { spec: { unschedulable: true } }),
    'without its taints': patch(own, { spec: { taints: null } }),
    'with an owner': patch(own, { metadata: { ownerReferences } }),
    'with an owner by its status': patch(`${own}/status`, { metadata: { ownerReferences } }),
    deletion: ['DELETE', own],
  }
}

function others(): Requests {
  const claim = `${HERE}/persistentvolumeclaims/claim/status`
  const csiNode = (name: string) =>
    post('/apis/storage.k8s.io/v1/csinodes', named(name, { spec: { drivers: [] } }))
  const slice = (nodeName: string) =>
    post(
      '/apis/resource.k8s.io/v1/resourceslices',
      named('second', {
        spec: { driver: 'example.com', nodeName, pool: { name: 'pool', resourceSliceCount: 1 } },
      }),
    )
  const signing = (name: string, signer: string, subject: 'mine' | 'theirs') =>
    post(
      '/apis/certificates.k8s.io/v1/certificatesigningrequests',
      named(name, {
        spec: {
          signerName: signer,
          request: btoa(NODE_REQUESTS[subject]),
          usages: ['digital signature', 'client auth'],
        },
      }),
    )
  const client = 'kubernetes.io/kube-apiserver-client-kubelet'
  return {
    'its Lease': post(LEASES, named('mine')),
    'its Lease, renewed': patch(`${LEASES}/mine`, { spec: { holderIdentity: 'mine' } }),
    "another node's Lease": post(LEASES, named('theirs')),
    'its CSINode': csiNode('mine'),
    "another node's CSINode": csiNode('theirs'),
    "another node's ResourceSlice": slice('theirs'),
    'its ResourceSlice': slice('mine'),
    'the capacity of a claim': patch(claim, { status: { capacity: { storage: '2Gi' } } }),
    'the phase of a claim': patch(claim, { status: { phase: 'Lost' } }),
    'a label of a claim': patch(claim, { metadata: { labels: { a: '' } } }),
    'its signing request': signing('a', client, 'mine'),
    "another node's signing request": signing('b', client, 'theirs'),
    "another node's serving request": signing('c', 'kubernetes.io/kubelet-serving', 'theirs'),
    'a request to another signer': signing('d', 'example.com/signer', 'theirs'),
  }
}

function pods(): Requests {
  const binding = named('pending', { target: { kind: 'Node', name: 'mine' } })
  const evict = (name: string) =>
    post(`${PODS}/${name}/eviction`, named(name, { apiVersion: 'policy/v1', kind: 'Eviction' }))
  const status = (name: string, body: object) => patch(`${PODS}/${name}/status`, body)
  const resourceClaimStatuses = [{ name: 'device', resourceClaimName: 'theirs' }]
  return {
    'bound to itself': post(`${PODS}/pending/binding`, binding),
    'bound to itself by the old path': post(`${HERE}/bindings`, binding),
    'moved to itself by its status': status('pending', { spec: { nodeName: 'mine' } }),
    status: status('mine', { status: { message: 'a' } }),
    'status on another node': status('theirs', { status: { message: 'a' } }),
    'label by its status': status('mine', { metadata: { labels: { a: '' } } }),
    'device by its status': status('mine', { status: { resourceClaimStatuses } }),
    'Secret by its status': status('mine', { spec: { imagePullSecrets: [{ name: 'theirs' }] } }),
    'Secret by a patch': patch(`${PODS}/mine`, {
      spec: { imagePullSecrets: [{ name: 'theirs' }] },
    }),
    'eviction on another node': evict('theirs'),
    'eviction, missing': evict('missing'),
    eviction: evict('static'),
    'deletion on another node': ['DELETE', `${PODS}/theirs`],
  }
}

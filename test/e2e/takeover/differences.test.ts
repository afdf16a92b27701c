// What blocks a takeover and what the way back lists, as far as a cluster's objects show it.
import t, { test } from 'tap'
import { converted } from '../../../src/machines/takeover/objects/convert.ts'
import { differencesOf } from '../../../src/machines/takeover/objects/differences.ts'
import {
  rangesIn,
  type TakeoverDistribution,
} from '../../../src/machines/takeover/objects/origin.ts'
import { changesBetween } from '../../../src/machines/takeover/changes.ts'
import { checkObjects, conversionOf } from '../../../src/machines/takeover/check-objects.ts'
import { withDefaults } from '../../../src/kube/api/defaults.ts'
import { kindSchema } from '../../../src/kube/api/kind-schema.ts'
import type { KubeObject } from '../../../src/kube/api/objects/resource.ts'

const SERVER = { 'node-role.kubernetes.io/control-plane': 'true' }

function made(type: string, key: string, rest: object, metadata: object = {}): KubeObject {
  const [apiVersion, kind] = type.split(' ')
  const [name, namespace] = key.split('/').toReversed()
  return {
    apiVersion,
    kind,
    metadata: { name, namespace, uid: key, ...metadata },
    ...rest,
  } as KubeObject
}

function node(name: string, labels = {}, kubeletVersion = 'v1.33.4+k3s1'): KubeObject {
  const status = { nodeInfo: { kubeletVersion }, conditions: [{ type: 'Ready', status: 'True' }] }
  return made('v1 Node', name, { spec: { podCIDR: '10.42.0.0/24' }, status }, { labels })
}

const corefile = (lines: string): KubeObject =>
  made('v1 ConfigMap', 'kube-system/coredns', { data: { Corefile: `.:53 {\n${lines}\n}\n` } })

const volume = (spec: object, metadata = {}): KubeObject =>
  made('v1 PersistentVolume', 'data', { spec: { capacity: { storage: '1Gi' }, ...spec } }, metadata)

const pod = (spec: object): KubeObject =>
  made('v1 Pod', 'shop/web', { spec: { nodeName: 'a', ...spec }, status: { phase: 'Running' } })

function problems(
  objects: readonly KubeObject[],
  from: TakeoverDistribution = 'k3s',
): readonly string[] {
  const all = [node('a', SERVER), ...objects]
  return differencesOf(all, from, conversionOf(all, from, []))
    .filter(({ level }) => level !== 'ok')
    .map(({ level, code }) => `${level} ${code}`)
}

const K3S_COREFILE = `errors
hosts /etc/coredns/NodeHosts {
  ttl 60
  fallthrough
}
forward . /etc/resolv.conf
import /etc/coredns/custom/*.override`
const PROVISIONED = { annotations: { 'pv.kubernetes.io/provisioned-by': 'rancher.io/local-path' } }
const DRIVER = pod({ volumes: [{ hostPath: { path: '/var/lib/kubelet/plugins' } }] })

const STORAGE = '/var/lib/rancher/k3s/storage'
const POLICY = made('networking.k8s.io/v1 NetworkPolicy', 'shop/deny', {})
const FLANNEL = made('v1 ConfigMap', 'kube-flannel/kube-flannel-cfg', {
  data: { 'net-conf.json': '{"Backend": {"Type": "wireguard"}}' },
})

const CASES: Record<string, readonly [objects: readonly KubeObject[], ...found: string[]]> = {
  "k3s's own Corefile": [[corefile(K3S_COREFILE)]],
  'a worker': [[node('b')], 'warning TunnelPortsDiffer'],
  'a provisioned volume': [[volume({ local: { path: '/data' } }, PROVISIONED)]],
  "a driver in k3s's kubelet folder": [[DRIVER]],
  'an old version': [
    [node('b', {}, 'v1.27.9+k3s1')],
    'failure VersionUnsupported',
    'warning TunnelPortsDiffer',
  ],
  'a version of the future': [
    [node('b', {}, 'v1.99.0')],
    'failure VersionUnsupported',
    'warning TunnelPortsDiffer',
  ],
  Cilium: [[made('apps/v1 DaemonSet', 'kube-system/cilium', {})], 'failure ForeignNetwork'],
  'another upstream': [[corefile('forward . 192.0.2.1')], 'failure CorefileEdited'],
  'a host entry': [
    [corefile(K3S_COREFILE.replace('ttl 60', '192.0.2.1 nas'))],
    'failure CorefileEdited',
  ],
  'an iSCSI volume': [[volume({ iscsi: {} })], 'failure VolumeUnsupported'],
  'a second way into a volume': [
    [
      volume({ local: { path: '/srv/photos' } }, PROVISIONED),
      pod({ volumes: [{ hostPath: { path: '/srv' } }] }),
    ],
    'failure VolumeAlsoMounted',
  ],
  'a monitor of the host': [
    [
      volume({ local: { path: '/srv/photos' } }, PROVISIONED),
      pod({ volumes: [{ hostPath: { path: '/' } }] }),
    ],
  ],
  'a static volume': [[volume({ hostPath: { path: '/data' } })], 'warning VolumeStaysInPlace'],
  "a volume in k3s's folder is adopted": [[volume({ hostPath: { path: `${STORAGE}/a` } })]],
  'a shared volume there': [
    [volume({ hostPath: { path: `${STORAGE}/a` }, accessModes: ['ReadWriteMany'] })],
    'warning VolumeStaysInPlace',
    'failure VolumeInOldFolder',
  ],
  "a pod's own path there": [
    [pod({ volumes: [{ hostPath: { path: STORAGE } }] })],
    'failure VolumeInOldFolder',
  ],
  "ServiceLB's pools": [
    [
      made(
        'v1 Service',
        'shop/web',
        { spec: {}, status: { loadBalancer: {} } },
        { labels: { 'svccontroller.k3s.cattle.io/lbpool': 'lan' } },
      ),
    ],
    'failure GuardIgnored',
  ],
  'rights for anybody': [
    [
      made('rbac.authorization.k8s.io/v1 ClusterRoleBinding', 'open', {
        roleRef: { name: 'view' },
        subjects: [{ name: 'system:anonymous' }],
      }),
    ],
    'failure GuardIgnored',
  ],
  'a policy, which k3s enforces too': [[POLICY]],
  'an emptyDir': [[pod({ volumes: [{ emptyDir: {} }] })], 'warning EmptyDirEmptied'],
  'a pod that runs once': [[pod({ restartPolicy: 'Never' })], 'warning PodWillFail'],
}

for (const [name, [objects, ...found]] of Object.entries(CASES)) {
  t.strictSame(problems(objects), found, name)
}
t.strictSame(problems([DRIVER], 'kubeadm'), ['failure KubeletFolderInUse'], 'a driver on kubeadm')
t.strictSame(problems([POLICY], 'kubeadm'), ['failure PoliciesEnforced'], 'a policy on kubeadm')
t.strictSame(problems([FLANNEL], 'kubeadm'), ['failure GuardIgnored'], 'encryption on kubeadm')

test("a takeover assumes k3s's default CIDRs only if the cluster's addresses match", (t) => {
  const api = (clusterIP: string) =>
    made('v1 Service', 'default/kubernetes', { spec: { clusterIP } })
  const defaults = { pods: '10.42.0.0/16', services: '10.43.0.0/16' }
  t.strictSame(rangesIn([node('a'), api('10.43.0.1')], 'k3s'), defaults)
  const other = made('v1 Node', 'b', { spec: { podCIDR: '10.52.0.0/24' } })
  t.strictSame(rangesIn([other, api('10.53.0.1')], 'k3s'), {})
  const annotations = { 'k3s.io/node-args': '["server","--cluster-cidr","10.52.0.0/16"]' }
  const told = made('v1 Node', 'b', { spec: { podCIDR: '10.52.0.0/24' } }, { annotations })
  t.strictSame(rangesIn([told, api('10.53.0.1')], 'k3s'), { pods: '10.52.0.0/16' })
  t.end()
})

test('takeover back lists only the objects that users have changed', (t) => {
  const by = (manager: string, time: string, field: string) => {
    return { manager, time, operation: 'Update', fieldsV1: { 'f:data': { [`f:${field}`]: {} } } }
  }
  const first = by('kubectl', '2027-01-01T00:00:00Z', 'a')
  const later = (manager: string) => by(manager, '2027-01-02T00:00:00Z', 'b')
  const map = (name: string, resourceVersion: string, data: object, ...managedFields: object[]) =>
    made('v1 ConfigMap', `shop/${name}`, { data }, { resourceVersion, managedFields })
  const names = ['edited', 'trimmed', 'defaulted', 'controlled', 'deleted']
  const changes = changesBetween(
    names.map((name) => map(name, '1', { a: '1', c: '1' }, first)),
    [
      map('edited', '2', { a: '1', b: '2', c: '1' }, first, later('helm')),
      map('trimmed', '2', { a: '1' }, first),
      map('defaulted', '2', { a: '1', b: '2', c: '1' }, first),
      map('controlled', '2', { a: '1', b: '2', c: '1' }, first, later('keelson-controllers')),
      map('new', '2', { b: '2' }, later('keelson')),
      map('keelson-settings', '2', { b: '2' }, later('keelson')),
    ],
  )
  t.strictSame(
    changes.map(({ change, object }) => `${change} ${object.metadata.name}`),
    ['changed edited', 'changed trimmed', 'created new', 'deleted deleted'],
  )
  t.end()
})

void test("takeover check trusts a running pod's image though its Node does not list it", async (t) => {
  const image = 'example.com/web:1'
  const ready = { conditions: [{ type: 'Ready', status: 'True' }] }
  const listed = made('v1 Node', 'b', {
    spec: {},
    status: { ...ready, images: [{ names: [image] }] },
  })
  const spec = { nodeName: 'a', containers: [{ name: 'web', image }] }
  const bare = made('v1 Pod', 'shop/web', { spec, status: { phase: 'Running', ...ready } })
  const web = withDefaults(kindSchema('v1', 'Pod') as never, bare as never) as never
  const objects = [node('a', SERVER), listed, made('v1 Namespace', 'shop', {}), web]
  const findings = await checkObjects({ objects, unreadable: [] }, 'k3s', [])
  t.match(
    findings.filter(({ check }) => check === 'workloads'),
    [{ level: 'ok', message: /pod shop\/web/ }],
  )
})

test("a takeover drops k3s's finalizers, and objects that only waited for them", (t) => {
  const balanced = ['service.kubernetes.io/load-balancer-cleanup']
  const service = (key: string, metadata: object) =>
    made('v1 Service', key, { spec: {}, status: { loadBalancer: {} } }, metadata)
  const objects = [
    service('shop/web', { finalizers: [...balanced, 'example.com/own'] }),
    service('shop/gone', { finalizers: balanced, deletionTimestamp: '2027-01-01T00:00:00Z' }),
    made(
      'k3s.cattle.io/v1 ETCDSnapshotFile',
      'daily',
      {},
      { finalizers: ['wrangler.cattle.io/managed-etcd-snapshots-controller'] },
    ),
  ]
  const finalizersAfter = (from: TakeoverDistribution) =>
    converted(objects, conversionOf(objects, from, [])).map(({ metadata }) => metadata.finalizers)
  t.strictSame(finalizersAfter('k3s'), [['example.com/own'], undefined])
  t.equal(finalizersAfter('kubeadm')[1], balanced, "on kubeadm, a cloud's controller has set it")
  t.end()
})

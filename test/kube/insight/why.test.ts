// What `keelson up` does not show: the kubelet's and containerd's own words, and states that take
// long to reach. test/e2e/pods/why.test.ts has the breakages on real nodes.
import { execFileSync } from 'node:child_process'
import { readFileSync } from 'node:fs'
import { Readable } from 'node:stream'
import { setTimeout } from 'node:timers/promises'
import { test } from 'tap'
import { commandText, kubectl } from '../../../src/kube/insight/why/commands.ts'
import {
  explain,
  parseDestination,
  reportLines,
  survey,
} from '../../../src/kube/insight/why/index.ts'
import { keyLine } from '../../../src/kube/insight/why/key-line.ts'
import { Deployment, StatefulSet } from '../../../src/kube/api/generated/apps.ts'
import { ConfigMap, Event, Namespace, Pod } from '../../../src/kube/api/generated/core.ts'
import {
  PersistentVolume,
  PersistentVolumeClaim,
  Service,
} from '../../../src/kube/api/generated/core.ts'
import { Ingress } from '../../../src/kube/api/generated/networking.ts'
import { StorageClass } from '../../../src/kube/api/generated/storage.ts'
import type { KubeTransport } from '../../../src/kube/client/transport.ts'
import { ago, clientOf, NODE, NOW, stored, why, type Stored } from './why/client.ts'

function pod(container: object, status: object = {}): Stored {
  const containers = [{ name: 'main', image: 'shop/web:1', resources: {} }]
  const containerStatuses = [{ name: 'main', ready: false, restartCount: 0, ...container }]
  return stored(Pod, 'web', {
    spec: { nodeName: 'n1', restartPolicy: 'Always', containers },
    status: { phase: 'Pending', containerStatuses, ...status },
  })
}

const waiting = (reason: string, message?: string) =>
  pod({ state: { waiting: { reason, message } } })

function event(reason: string, message: string, age = 5, type = 'Warning'): Stored {
  const involvedObject = { uid: 'web', fieldPath: 'spec.containers{main}' }
  return stored(Event, reason, { involvedObject, type, reason, message, lastTimestamp: ago(age) })
}

void test('why does not report two power cuts as a crash loop', async (t) => {
  const after = (reason: string) => {
    const lastState = { terminated: { exitCode: 255, reason, finishedAt: ago(20) } }
    const container = { ready: true, restartCount: 2, state: { running: {} }, lastState }
    const conditions = [{ type: 'Ready', status: 'True' }]
    return why([pod(container, { phase: 'Running', conditions }), NODE])
  }
  t.match(await after('Error'), { code: 'Crashes' })
  t.match(await after('Unknown'), { verdict: 'healthy' })
  const lost = pod({ state: { terminated: { exitCode: 255, reason: 'Unknown' } } })
  t.match(await why([lost, NODE]), { code: 'ContainerLost' })
})

void test('why is undecided if a node answers too slowly', async (t) => {
  const conditions = [{ type: 'Ready', status: 'True' }]
  const ready = pod({ ready: true, state: { running: {} } }, { phase: 'Running', conditions })
  t.match(await why([ready, NODE]), { verdict: 'healthy' })
  const transport: KubeTransport = async ({ path, signal }) => {
    if (path.includes('sinceSeconds')) await setTimeout(60_000, undefined, { signal })
    return { status: 200, headers: {}, body: Readable.from(['']) }
  }
  const target = { resource: Pod, ...ready.object.metadata }
  t.match(await explain(clientOf([ready, NODE]), target, { now: NOW, transport }), {
    verdict: 'undecided',
    summary: /node\/n1 did not answer in time/,
    unanswered: ['node/n1'],
  })
})

void test("why gives each of the kubelet's messages its code", async (t) => {
  const backOff = waiting('ImagePullBackOff', 'Back-off pulling image "shop/web:1"')
  const pulling = (error: string) => event('Failed', `Failed to pull image "shop/web:1": ${error}`)
  const creating = waiting('ContainerCreating')
  const unmounted = 'MountVolume.SetUp failed for volume "v" : configmap "app" not found'
  const evicted = { phase: 'Failed', reason: 'Evicted', message: 'The node was low on memory.' }
  const cases: readonly (readonly [string, ...Stored[]])[] = [
    ['ImageUnauthorized', backOff, pulling('pull access denied, repository does not exist')],
    ['RegistryUnreachable', backOff, pulling('dial tcp: lookup registry.corp: no such host')],
    ['ImageNotFound', backOff, pulling('docker.io/shop/web:1: not found')],
    ['RegistryUnreachable', backOff, pulling('the registry is unreachable: no answer')],
    ['ImageNotFound', backOff, pulling('the cluster is offline, and this image is not loaded')],
    ['ImagePlatformWrong', backOff, pulling('no match for platform in manifest: not found')],
    ['ImagePullFailed', backOff],
    ['ConfigMapMissing', creating, event('FailedMount', unmounted)],
    [
      'InProgress',
      creating,
      event('FailedMount', unmounted, 60),
      event('Pulling', '', 1, 'Normal'),
    ],
    [
      'VolumeAttachedElsewhere',
      creating,
      event('FailedAttachVolume', 'Multi-Attach error for volume "a"'),
    ],
    ['CannotStart', creating, event('FailedAttachVolume', 'AttachVolume.Attach failed')],
    ['PodEnded', pod({}, evicted)],
  ]
  for (const [code, ...objects] of cases) t.equal((await why([...objects, NODE])).code, code)
})

void test('why reports a ready pod only while it keeps restarting', async (t) => {
  const verdict = async (restartCount: number, seconds: number): Promise<string> => {
    const lastState = { terminated: { exitCode: 1, finishedAt: ago(seconds) } }
    const container = { ready: true, restartCount, state: { running: {} }, lastState }
    const status = { phase: 'Running', conditions: [{ type: 'Ready', status: 'True' }] }
    return (await why([pod(container, status), NODE])).verdict
  }
  t.equal(await verdict(5, 20), 'finding')
  t.equal(await verdict(5, 600), 'healthy')
  t.equal(await verdict(1, 20), 'healthy')
})

function withClaim({ resource, object }: Stored): Stored {
  const volumes = [{ name: 'data', persistentVolumeClaim: { claimName: 'data' } }]
  return { resource, object: { ...object, spec: { ...object.spec, volumes } } }
}

const READY = { phase: 'Running', conditions: [{ type: 'Ready', status: 'True' }] }

void test('why names a kill by the fence, also when the pod runs again', async (t) => {
  const terminated = { exitCode: 137, startedAt: ago(100), finishedAt: ago(20) }
  const killed = pod({ state: { terminated } }, { phase: 'Running' })
  const again = pod({ ready: true, state: { running: {} }, lastState: { terminated } }, READY)
  const kill = (age: number) => event('VolumeFenced', 'The fence on n1 killed the pod', age)
  const named = { code: 'VolumeFenced', summary: /^The fence on n1/ }
  t.match(await why([killed, NODE, kill(20)]), named)
  t.match(await why([killed, NODE, kill(200)]), { code: 'Crashes' }, 'that was an earlier run')
  t.match(await why([again, NODE, kill(20), event('Started', '', 5, 'Normal')]), named)
  const conditions = [{ type: 'WritesLost', status: 'True' }]
  const claim = stored(PersistentVolumeClaim, 'data', { status: { phase: 'Bound', conditions } })
  t.match(await why([withClaim(again), claim, NODE, kill(20)]), named, 'before an earlier loss')
  t.match(await why([again, NODE, kill(700)]), { verdict: 'healthy' })
})

void test("why reports a volume's conditions for its claim and its pods", async (t) => {
  const running = withClaim(pod({ ready: true, state: { running: {} } }, READY))
  const pending = withClaim(waiting('ContainerCreating'))
  const cases = [
    ['WritesLost', 'WritesLost', 'True', 'FailedOver', running],
    ['BackupIsNewer', 'Replicated', 'False', 'BackupIsNewer', pending],
    ['VolumeRecovering', 'Changing', 'True', 'Recovering', pending],
    ['VolumeFilesMissing', 'Changing', 'True', 'FilesMissing', pending],
  ] as const
  for (const [code, type, status, reason, user] of cases) {
    const conditions = [{ type, status, reason, message: 'It has both times.' }]
    const claim = stored(PersistentVolumeClaim, 'data', { status: { phase: 'Bound', conditions } })
    const expected = { verdict: 'finding', code, summary: /^The claim .*\. It has both times\.$/ }
    t.match(await why([claim, user, NODE]), expected)
    t.match(await why([user, claim, NODE]), expected)
  }
})

void test('a survey reports a start that hangs without an error', async (t) => {
  const { resource, object } = waiting('ContainerCreating')
  const client = clientOf([{ resource, object }, NODE])
  const targets = [{ resource, ...object.metadata }]
  t.match(await survey(client, { targets }, { now: NOW - 800_000 }), { verdict: 'healthy' })
  t.match(await survey(client, { targets }, { now: NOW }), {
    verdict: 'finding',
    code: 'NoProgress',
  })
})

void test('why reports a ready pod whose node has just died', async (t) => {
  const status = { phase: 'Running', conditions: [{ type: 'Ready', status: 'True' }] }
  const ready = pod({ ready: true, state: { running: {} } }, status)
  const word = (reason: string, age: number) => {
    const fields = { involvedObject: { name: 'n1' }, reason, lastTimestamp: ago(age) }
    return stored(Event, reason, fields, { resourceVersion: String(1000 - age) })
  }
  t.match(await why([ready, NODE, word('NodeSilent', 9)]), { code: 'NodeSilent' })
  t.equal(
    (await why([ready, NODE, word('NodeAnswers', 3), word('NodeSilent', 9)])).verdict,
    'healthy',
  )
  t.equal((await why([ready, NODE, word('NodeSilent', 300)])).verdict, 'healthy')
})

void test("why says that it could not read a crashed container's log", async (t) => {
  const crashed = pod({ state: { terminated: { exitCode: 7, finishedAt: ago(5) } } })
  const report = await why([crashed, NODE], {}, 'unable to retrieve container logs for 1')
  t.match(reportLines(report, NOW).join('\n'), /code 7\.\n[^]*Not checked: +logs that could not/)
})

void test('why does not take a forbidden object for a missing one, and fails on a server error', async (t) => {
  const objects = [waiting('ContainerCreating')]
  t.equal((await why(objects)).code, 'NodeMissing')
  const refused = await why(objects, { '/api/v1/nodes/n1': 403 })
  t.same([refused.verdict, refused.unread], ['undecided', ['nodes/n1']])
  await t.rejects(why(objects, { '/api/v1/nodes/n1': 500 }), /HTTP 500/)
})

void test('why names the webhook that keeps a Deployment from creating pods', async (t) => {
  const message = 'Internal error occurred: failed calling webhook "policy.corp": no endpoints'
  const conditions = [{ type: 'ReplicaFailure', status: 'True', reason: 'FailedCreate', message }]
  const ownerReferences = [{ uid: 'web', controller: true }]
  const sets = { ...Deployment, kind: 'ReplicaSet', plural: 'replicasets' }
  const set = stored(sets, 'web-1', { status: { conditions } }, { ownerReferences })
  const { summary } = await why([stored(Deployment, 'web'), set])
  t.equal(summary, 'The admission webhook policy.corp does not answer.')
})

void test('why names the unavailable API that blocks a deletion, and survives a circle of owners', async (t) => {
  const verbs = ['list', 'watch', 'delete']
  const metrics = { groupVersion: 'metrics.k8s.io/v1beta1' }
  const paths = {
    '/apis': { groups: [{ preferredVersion: metrics, versions: [metrics] }] },
    '/api/v1': {
      resources: [{ name: 'configmaps', kind: 'ConfigMap', namespaced: true, verbs }],
    },
    '/apis/metrics.k8s.io/v1beta1': 503,
  }
  const deletionTimestamp = ago(60)
  t.match(await why([stored(Namespace, 'shop', {}, { deletionTimestamp })], paths), {
    summary: /^The API metrics.k8s.io\/v1beta1 does not answer/,
    remedy: /delete its APIService/,
  })
  const owned = (name: string, uid: string): Stored => {
    const ownerReferences = [{ uid, blockOwnerDeletion: true }]
    const finalizers = ['foregroundDeletion']
    return stored(ConfigMap, name, {}, { deletionTimestamp, finalizers, ownerReferences })
  }
  const { chain } = await why([owned('a', 'b'), owned('b', 'a')], paths)
  t.equal(chain.length, 2, 'a circle of owners ends')
})

void test("no fix deletes a volume's data, or gives it to another claim", async (t) => {
  const accessModes = ['ReadWriteOnce']
  const size = { storage: '1Gi' }
  const claim = stored(PersistentVolumeClaim, 'data', {
    spec: { accessModes, resources: { requests: size }, volumeName: 'disk' },
    status: { phase: 'Pending' },
  })
  const own = { namespace: 'shop', name: 'data', uid: 'data' }
  const deleting = (persistentVolumeReclaimPolicy: string) => {
    const spec = { persistentVolumeReclaimPolicy, claimRef: own }
    const metadata = { deletionTimestamp: ago(60), finalizers: ['kubernetes.io/pv-protection'] }
    return why([stored(PersistentVolume, 'disk', { spec }, metadata), claim])
  }
  for (const [policy, fate] of [
    ['Retain', /keep the data/],
    ['Delete', /delete the data/],
  ] as const) {
    const report = await deleting(policy)
    t.match(report, { code: 'VolumeInUse', look: 'describe persistentvolumeclaim/data' })
    t.match(report.chain.at(-1), fate)
    t.equal(report.fix, undefined)
  }

  const released = (former: object) => {
    const spec = { accessModes, capacity: size, claimRef: { ...own, uid: 'old', ...former } }
    return why([claim, stored(PersistentVolume, 'disk', { spec, status: { phase: 'Released' } })])
  }
  t.match(await released({}), { code: 'VolumeReleased', fix: 'patch persistentvolume/disk' })
  for (const former of [{ namespace: 'bank' }, { name: 'other' }]) {
    const foreign = await released(former)
    t.match(foreign, { code: 'VolumeReleased', look: 'describe persistentvolume/disk' })
    t.equal(foreign.fix, undefined)
  }
})

void test('why judges a custom kind by its conditions', async (t) => {
  const kind = { ...ConfigMap, apiVersion: 'x.io/v1', kind: 'Database', plural: 'databases' }
  const withReady = (status: string) => {
    const conditions = [{ type: 'Ready', status, message: 'disk\n\u001b[2Jfull' }]
    return why([stored(kind, 'db', { status: { conditions } })])
  }
  t.equal((await withReady('True')).verdict, 'healthy')
  const lines = reportLines(await withReady('False'), NOW)
  t.equal(lines[0], String.raw`The Database db reports: disk\n\x1b[2Jfull`)
  t.match(lines.at(-1), 'kubectl -n shop describe database.x.io/db')
})

void test('a printed command passes each word through a shell unchanged', async (t) => {
  const words = ["it's", '$HOME', '`id`', 'a b', '*', '|', '~', '', '{"a":"\\"}']
  const script = `kubectl() { printf '%s\\n' "$@"; }; ${commandText(kubectl(undefined, ...words), ['--context=a b'])}`
  const printed = execFileSync('sh', ['-c', script], { encoding: 'utf8' })
  t.same(printed.split('\n').slice(0, -1), ['--context=a b', ...words])
})

void test('parseDestination reads each form of --to, and refuses others', async (t) => {
  const read = (text: string): string => Object.values(parseDestination(text, 'own')).join(' ')
  t.equal(read('service/b:80'), 'service own b 80 TCP')
  t.equal(read('svc/b.shop:53/udp'), 'service shop b 53 UDP')
  t.equal(read('pod/a.b.shop:1'), 'pod shop a.b 1 TCP')
  t.equal(read('[fd00:0::1]:443'), 'address fd00::1 443 TCP')
  t.equal(read('https://db.shop/a?b'), 'host db.shop 443 TCP')
  t.equal(read('deploy/web:80'), 'workload own web deploy 80 TCP')
  for (const text of [
    'service/b',
    'b c:80',
    'svc/b:0',
    'svc/b:65536',
    'svc/../x:1',
    'pod/a:1/icmp',
  ]) {
    t.throws(() => read(text), /^--to must be KIND\/NAME:PORT/, text)
  }
})

void test("a fix changes a StatefulSet's claim in its template", async (t) => {
  const pending = { spec: { storageClassName: 'fast' }, status: { phase: 'Pending' } }
  const spec = { volumeClaimTemplates: [{ metadata: { name: 'data' } }] }
  const set = stored(StatefulSet, 'db', { spec })
  const local = stored(
    StorageClass,
    'local',
    {},
    { annotations: { 'storageclass.kubernetes.io/is-default-class': 'true' } },
  )
  const ofSet = await why([stored(PersistentVolumeClaim, 'data-db-0', pending), set, local])
  t.match(ofSet, { code: 'StorageClassMissing', fix: /volumeClaimTemplates.*cascade=orphan/ })
  t.match(await why([stored(PersistentVolumeClaim, 'data', pending), set, local]), {
    fix: /replace/,
  })
})

void test('why shows the labels that are closest to a mistyped selector', async (t) => {
  const spec = { selector: { name: 'shpo', instance: 'w' }, ports: [{ port: 80, protocol: 'TCP' }] }
  const near = stored(
    Pod,
    'web',
    { spec: { containers: [] } },
    { labels: { name: 'shop', instance: 'w' } },
  )
  t.match((await why([stored(Service, 'web', { spec }), near])).chain.at(-1), /name=shop/)
})

void test('why reads conditions of either polarity, and ignores outdated warnings', async (t) => {
  const kind = { ...ConfigMap, apiVersion: 'x.io/v1', kind: 'Database', plural: 'databases' }
  const codeOf = async (type: string, status: string, reason?: string) =>
    (await why([stored(kind, 'web', { status: { conditions: [{ type, status, reason }] } })])).code
  t.equal(await codeOf('Degraded', 'True'), 'ConditionTrue')
  t.equal(await codeOf('Degraded', 'False', 'NoErrors'), undefined)
  t.equal(await codeOf('ContinuousArchiving', 'False', 'ArchivingFailing'), 'ConditionFalse')
  t.equal(await codeOf('ScalingLimited', 'False', 'DesiredWithinRange'), undefined)
  t.equal(await codeOf('Ready', 'Unknown'), 'InProgress')
  t.equal((await why([stored(kind, 'web', { status: { phase: 'Failed' } })])).code, 'StatusFailed')

  const edited = stored(kind, 'web', {}, { managedFields: [{ time: ago(60) }] })
  t.match((await why([edited, event('NoBackup', 'the bucket is full')])).summary, /bucket is full/)
  const quiet = await why([edited, event('NoBackup', 'the bucket is full', 90)])
  t.match(quiet, { summary: /no checks for what a Database does/, checked: ['its conditions'] })
})

void test('why accepts the Ingresses of EKS and GKE, which name no Service or no class', async (t) => {
  const service = { name: 'ssl-redirect', port: { name: 'use-annotation' } }
  const spec = { defaultBackend: { service } }
  const served = { loadBalancer: { ingress: [{ hostname: 'alb.test' }] } }
  const alb = await why([stored(Ingress, 'web', { spec, status: served })])
  t.match([alb.verdict, alb.unchecked?.join()], ['healthy', /actions of AWS/])
  const annotations = { 'kubernetes.io/ingress.class': 'gce' }
  const gce = stored(Ingress, 'web', { spec, status: { loadBalancer: {} } }, { annotations })
  t.match(await why([gce]), { code: 'InProgress', summary: /^The controller gce has not given/ })
})

void test('keyLine finds the line of a stack trace that states the error', async (t) => {
  for (const trace of readFileSync('test/kube/insight/traces.txt', 'utf8')
    .split('\n----\n')
    .slice(1)) {
    const [wanted = '', ...log] = trace.split('\n')
    t.match(keyLine(log), wanted)
  }
})

void test("why connects an error in a log with the pod's setting", async (t) => {
  const main = {
    name: 'main',
    resources: {},
    env: [{ name: 'DB_PASWORD' }, { name: 'MODE', value: '${STAGE}' }],
    securityContext: { runAsUser: 70, readOnlyRootFilesystem: true },
    volumeMounts: [
      { name: 'conf', mountPath: '/etc/app' },
      { name: 'data', mountPath: '/data' },
    ],
  }
  const volumes = [{ name: 'conf', configMap: { name: 'app' } }, { name: 'data' }]
  const { status } = pod({ state: { terminated: { exitCode: 1 } } }, { podIP: '10.1.0.2' }).object
  const objects = [
    stored(Pod, 'web', { spec: { nodeName: 'n1', containers: [main], volumes }, status }),
    stored(ConfigMap, 'app', { data: { 'app.yml': '' } }),
    stored(Service, 'redis', { spec: { clusterIP: '10.0.0.9', ports: [{ port: 6379 }] } }),
    NODE,
  ]
  const causes = {
    'mkdir /data/db: permission denied':
      /user 70 and has the volume data at \/data, without an fsG/,
    'open /tmp/x: read-only file system': /has readOnlyRootFilesystem/,
    'open /etc/app/x: read-only file system': /the ConfigMap app is mounted read-only/,
    'open /etc/app/app.yaml: no such file': /which has only app.yml, over all of \/etc\/app/,
    'open /opt/a.conf: no such file': /has no file \/opt\/a.conf, and no volume/,
    'read /etc/app: is a directory': /without a subPath/,
    "ValueError: invalid literal: 'tcp://10.0.0.9:6379'": /makes Kubernetes set REDIS_PORT/,
    'unknown mode ${STAGE}': /expands only \$\(NAME\)/,
    'DB_PASSWORD is not set': /sets DB_PASWORD, but not DB_PASSWORD/,
    'Error: connect ECONNREFUSED 127.0.0.1:6379': /the pod itself .* the Service redis has that/,
    'main.go:42 cannot connect, code:111': /^The container main exits with code 1: main.go/,
  }
  for (const [log, cause] of Object.entries(causes))
    t.match((await why(objects, {}, log)).summary, cause)
})

void test("the line Since leaves out kubectl's copy of the manifest", async (t) => {
  const paths = ['metadata.annotations.kubectl.kubernetes.io/last-applied-configuration', 'spec.a']
  const fields = paths.map((path) => ({ path, before: 1, after: 2 }))
  const change = {
    object: 'pod/a',
    revision: 2,
    type: 'changed',
    time: undefined,
    manager: undefined,
    fields,
  } as const
  const lines = reportLines({ verdict: 'finding', summary: '', chain: [], unread: [], change }, NOW)
  t.equal(lines[1], 'Since:  pod/a was changed: spec.a 1 -> 2')
})

void test("why quotes a request's error in the log of a ready pod as a risk, not a finding", async (t) => {
  const conditions = [{ type: 'Ready', status: 'True' }]
  const ready = pod({ ready: true, state: { running: {} } }, { phase: 'Running', conditions })
  for (const log of [
    'ERROR invalid coupon, statusCode: 422',
    'ValueError: bad date',
    'ann: permission denied',
  ])
    t.match(await why([ready, NODE], {}, log), { verdict: 'healthy', risks: [{ summary: log }] })
  t.match(await why([ready, NODE], {}, 'ERROR no such table: carts'), { code: 'LogsErrors' })
})

void test("why reports an init container's script that waits for a dead child", async (t) => {
  const initContainerStatuses = [{ name: 'seed', state: { running: { startedAt: ago(90) } } }]
  const { spec, status } = pod({ state: {} }, { initContainerStatuses }).object
  const initContainers = [{ name: 'seed', resources: {} }]
  const objects = [stored(Pod, 'web', { spec: { ...spec, initContainers }, status }), NODE]
  t.match(await why(objects, {}, 'Segmentation fault\nwaiting'), { summary: /seed has died/ })
  t.match(await why(objects, {}, 'Killed 3 sessions\nwaiting'), { code: 'InProgress' })
})

// `keelson history` and `keelson rewind` against one cluster with simulated nodes.
import { randomBytes } from 'node:crypto'
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout as wait } from 'node:timers/promises'
import t, { test, type Test } from 'tap'
import { sleep } from '../../../../src/base/index.ts'
import {
  historyOf,
  performRewind,
  prepareRewind,
} from '../../../../src/kube/insight/rewind/index.ts'
import { planData } from '../../../../src/kube/insight/rewind/index.ts'
import { CustomResourceDefinition } from '../../../../src/kube/api/generated/apiextensions.ts'
import { Deployment } from '../../../../src/kube/api/generated/apps.ts'
import { Lease } from '../../../../src/kube/api/generated/coordination.ts'
import { ConfigMap, Namespace, Pod, Secret } from '../../../../src/kube/api/generated/core.ts'
import { Service, ServiceAccount } from '../../../../src/kube/api/generated/core.ts'
import { RoleBinding } from '../../../../src/kube/api/generated/rbac.ts'
import { MARK_PATH } from '../../../../src/kube/api/history/index.ts'
import { VOLUME_MARKS } from '../../../../src/kube/api/objects/local-volumes.ts'
import type { KubeObject } from '../../../../src/kube/api/objects/resource.ts'
import { ApiRefusal } from '../../../../src/kube/client/api-client.ts'
import { KubeClient, type KubeClientRequests } from '../../../../src/kube/client/kube-client.ts'
import { realClock as clock } from '../../../../src/os/index.ts'
import { readPast } from '../../../../src/machines/backups/read-past.ts'
import { keelson, type CommandResult } from '../../../harness/run-keelson.ts'
import { temporaryDir } from '../../../harness/processes.ts'
import { until } from '../../../harness/until.ts'
import { startWithClients } from '../../console/running-up.ts'

const PASSWORD = 'hunter2'
const SHOWS_PASSWORD = new RegExp(`${PASSWORD}|${btoa(PASSWORD)}`)
const dir = temporaryDir(t)
const keys = join(dir, 'encryption.json')
const providers = [
  { secretbox: { keys: [{ name: 'k', secret: randomBytes(32).toString('base64') }] } },
]
writeFileSync(
  keys,
  JSON.stringify({
    apiVersion: 'apiserver.config.k8s.io/v1',
    kind: 'EncryptionConfiguration',
    resources: [{ resources: ['secrets'], providers }],
  }),
)
const flags = ['--members=1', '--no-console', '--keep-history=3h']
const up = await startWithClients(t, [...flags, `--encryption-provider-config=${keys}`])
const { kube } = up

function run(t: Test, line: string, kubeconfig = up.record.kubeconfig): Promise<CommandResult> {
  return keelson(t, line.split(' '), { env: { ...process.env, KUBECONFIG: kubeconfig } })
}

const revisionOf = ({ metadata }: KubeObject): number => Number(metadata.resourceVersion)
const undoIn = ({ out }: CommandResult): string => `${/To undo: keelson (.*)/.exec(out)?.[1]} --yes`

function web(namespace: string, image: string) {
  const labels = { app: 'web' }
  const template = { metadata: { labels }, spec: { containers: [{ name: 'web', image }] } }
  return {
    metadata: { namespace, name: 'web' },
    spec: { selector: { matchLabels: labels }, template },
  }
}

async function setValue(namespace: string, name: string, value: string): Promise<ConfigMap> {
  return kube.apply(ConfigMap, { metadata: { namespace, name }, data: { value } }, 'helm')
}

async function valueOf(namespace: string, name: string): Promise<string | undefined> {
  return (await kube.get(ConfigMap, { namespace, name }))?.data?.['value']
}

async function deleteNamespace(name: string): Promise<void> {
  await kube.delete(Namespace, { name })
  await until(`${name} is gone`, async () => (await kube.get(Namespace, { name })) === undefined)
}

/** Writes a kubeconfig for a token, and returns its path. */
function kubeconfigWith(name: string, token: string): string {
  const admin = readFileSync(up.record.kubeconfig, 'utf8')
  const user = /"?client-certificate-data"?:[^]*?"?client-key-data"?: *\S+/
  writeFileSync(join(dir, name), admin.replace(user, `"token": "${token}"`))
  return join(dir, name)
}

/** The administrator's client, with some of its calls replaced. */
function intercepted(call: KubeClientRequests['call']): KubeClient {
  return new KubeClient({ call, watch: (...args) => kube.api.watch(...args) })
}

void test("rewind reverts an object's last change, and the printed command undoes the rewind", async (t) => {
  const at = { namespace: 'default', name: 'web' }
  const image = async () =>
    (await kube.get(Deployment, at))?.spec.template.spec.containers[0]?.image
  await kube.apply(Deployment, web('default', 'shop:1'), 'helm')
  await kube.apply(Deployment, web('default', 'shop:2'), 'helm')
  await until('it has a status', async () => !!(await kube.get(Deployment, at))?.status.replicas)

  const { out } = await run(t, 'history deploy/web')
  t.match(
    out,
    /^REVISION.*\n\d+ +\S+Z +helm +\S+\[name=web\].image: shop:1 -> shop:2\n.* created\n$/,
  )
  t.match((await run(t, 'history deploy/web --all')).out, 'status.replicas')
  const planned = /shop:2 -> shop:1\nPods\n {2}deployment default\/web: 1 restarted/
  t.match(await run(t, 'rewind deploy/web --dry-run'), { out: planned, code: 0 })
  t.match(await run(t, 'rewind deploy/web'), { err: 'pass --yes', code: 1 })
  t.equal(await image(), 'shop:2', 'neither has written')

  const rewound = await run(t, 'rewind deploy/web --yes')
  t.equal(await image(), 'shop:1')
  const changes = await historyOf(kube, Deployment, at)
  t.match(
    changes?.find(({ isRoutine }) => !isRoutine),
    { manager: 'keelson-rewind' },
  )
  const manifest = { apiVersion: 'apps/v1', kind: 'Deployment', ...web('default', 'shop:3') }
  const path = '/apis/apps/v1/namespaces/default/deployments/web?fieldManager=helm&dryRun=All'
  await t.resolves(kube.api.call('PATCH', path, manifest, 'apply-patch+yaml'), 'no conflict')
  t.equal((await run(t, undoIn(rewound))).code, 0)
  t.equal(await image(), 'shop:2')

  const template = { metadata: { annotations: { restartedAt: 'now' } } }
  await kube.patch(Deployment, at, { spec: { template } })
  const removal = await run(t, 'rewind deploy/web --dry-run')
  t.match(removal.out, 'web: 1 restarted', "the plan removes another manager's field")

  const [pod] = (await kube.list(Pod, { namespace: 'default' })).items
  const refused = await run(t, `rewind pod/${pod?.metadata.name} --to ${pod && revisionOf(pod)}`)
  t.match(refused, { err: /belongs to replicaset\/web-\w+; rewind that/, code: 1 })
})

void test('rewind returns a namespace to a given time, and restores it after its deletion', async (t) => {
  const namespace = 'shop'
  const at = (name: string) => ({ namespace, name })
  await kube.create(Namespace, { metadata: { name: namespace } })
  await kube.create(Secret, { metadata: at('db'), stringData: { password: PASSWORD } })
  await kube.create(Deployment, web(namespace, 'shop:1'))
  const { spec } = await kube.create(Service, {
    metadata: at('web'),
    spec: { ports: [{ port: 80 }] },
  })
  await until('it has its account', async () => !!(await kube.get(ServiceAccount, at('default'))))
  await kube.patch(ServiceAccount, at('default'), { imagePullSecrets: [{ name: 'db' }] })
  await kube.create(Pod, { metadata: at('bare'), spec: web(namespace, 'x').spec.template.spec })
  await setValue(namespace, 'kept', 'old')
  await wait(300)
  const time = new Date().toISOString()
  await wait(300)
  await setValue(namespace, 'kept', 'new')
  await setValue(namespace, 'added', 'new')
  await kube.patch(Secret, at('db'), { stringData: { password: 'other' } })

  const json = await run(t, `rewind ns/shop --to ${time} --yes --output json`)
  const { changes } = JSON.parse(json.out) as { changes: { action: string; object: string }[] }
  t.strictSame(
    changes.map(({ action, object }) => `${action} ${object}`),
    ['update secret/db', 'update configmap/kept', 'delete configmap/added'],
  )
  const history = await run(t, 'history secret/db -n shop --output json')
  t.match(history.out, 'data.password')
  t.notMatch(json.out + history.out, SHOWS_PASSWORD)
  t.match((await run(t, `rewind ns/shop --to ${time}`)).out, 'is already as it was')
  t.match(await run(t, 'rewind ns/shop'), { err: 'still exists; pass --to', code: 2 })

  await deleteNamespace(namespace)
  const metadata = { namespace: 'default', name: 'squatter' }
  await kube.create(Service, {
    metadata,
    spec: { clusterIP: spec.clusterIP, ports: [{ port: 80 }] },
  })
  t.match((await run(t, 'history ns/shop')).out, /deleted\n.*deletionTimestamp/)
  const restored = await run(t, 'rewind ns/shop --yes')
  t.match(restored, {
    out: 'service/web: its address or a node port is taken',
    err: /^Using the context .*\n$/,
    code: 0,
  })
  t.notMatch(restored.out, /\+ (replicaset|pod\/web|configmap\/kube-root)/)
  t.equal((await kube.get(Secret, at('db')))?.data?.['password'], btoa(PASSWORD))
  t.strictSame((await kube.get(ServiceAccount, at('default')))?.imagePullSecrets, [{ name: 'db' }])
  await until(
    'both pods exist',
    async () => (await kube.list(Pod, { namespace })).items.length === 2,
  )

  t.match(await run(t, undoIn(restored)), { out: '- namespace/shop', code: 0 })
  await until('it is gone', async () => !(await kube.get(Namespace, { name: namespace })))
})

void test('rewind names a deleted CRD, and restores the CRD and then its objects', async (t) => {
  const names = { kind: 'Gadget', plural: 'gadgets' }
  const resource = { apiVersion: 'example.test/v1', ...names, isNamespaced: true }
  const kind = { name: 'gadgets.example.test' }
  const metadata = { namespace: 'toys', name: 'one' }
  const versions = [
    { name: 'v1', served: true, storage: true, schema: { openAPIV3Schema: { type: 'object' } } },
  ]
  await kube.create(Namespace, { metadata: { name: 'toys' } })
  await kube.create(CustomResourceDefinition, {
    metadata: kind,
    spec: { group: 'example.test', scope: 'Namespaced', names, versions },
  })
  await until('it is served', () => kube.list(resource).then(Boolean, () => false))
  const point = revisionOf(await kube.create(resource, { metadata }))
  await kube.delete(CustomResourceDefinition, kind)
  await until('it is gone', async () => !(await kube.get(CustomResourceDefinition, kind)))
  t.match(
    (await run(t, `rewind ns/toys --to ${point}`)).out,
    /^No object will be changed[^]*the kind is gone; rewind crd\/gadgets/,
  )
  const { out } = await run(t, `rewind crd/${kind.name} --yes`)
  await run(t, `${/its objects:\n {2}keelson (.*)/.exec(out)?.[1]} --yes`)
  t.ok(await kube.get(resource, metadata), 'by the printed command', { out })
})

void test('rewind names the workloads to restart for a Secret, and history hides its values', async (t) => {
  const namespace = 'vault'
  const metadata = { namespace, name: 'db' }
  await kube.create(Namespace, { metadata: { name: namespace } })
  await kube.delete(ConfigMap, (await setValue(namespace, 'brief', 'a')).metadata)
  for (const PW of [PASSWORD, 'wrong'])
    await kube.apply(Secret, { metadata, stringData: { PW } }, 'helm')
  const user = web(namespace, 'web')
  Object.assign(user.spec.template.spec.containers[0] ?? {}, {
    envFrom: [{ secretRef: { name: 'db', optional: true } }],
  })
  await kube.create(Deployment, user)
  await until(
    'it runs',
    async () => !!(await kube.get(Deployment, user.metadata))?.status.readyReplicas,
  )
  const { report } = await prepareRewind({
    client: kube,
    clock,
    target: { resource: Secret, ...metadata },
  })
  t.match(report.notes, [{ text: 'kubectl -n vault rollout restart deployment/web' }])
  const { out } = await run(t, 'history ns/vault')
  t.strictSame(out.replace(/ +/g, ' ').match(/\w+\/\w+ \S+/g), [
    'deployment/web created',
    'secret/db data.PW:',
    'secret/db created',
    'configmap/brief deleted',
    'configmap/brief created',
    'namespace/vault created',
  ])
  t.notMatch(out, SHOWS_PASSWORD)
})

void test("history and rewind read and write only what the user's RBAC rights allow", async (t) => {
  const token = await up.newToken('clerk', [
    { apiGroups: [''], resources: ['configmaps'], verbs: ['list', 'patch'] },
    { apiGroups: [''], resources: ['services'], verbs: ['list'] },
  ])
  const kubeconfig = kubeconfigWith('clerk', token)
  const metadata = { namespace: 'default', name: 'private' }
  await kube.create(Secret, { metadata, stringData: { password: PASSWORD } })
  await kube.create(Service, { metadata, spec: { ports: [{ port: 80 }] } })
  await setValue('default', 'shared', 'old')
  await wait(300)
  const time = new Date().toISOString()
  await wait(300)
  await setValue('default', 'shared', 'new')
  await kube.delete(Secret, metadata)
  await kube.delete(Service, metadata)

  for (const line of ['history secret/private', `rewind secret/private --to ${time} --yes`]) {
    t.match(await run(t, line, kubeconfig), { out: /^$/, err: 'cannot list resource', code: 1 })
  }
  const service = await run(t, `rewind svc/private --to ${time} --yes`, kubeconfig)
  t.match(service, { err: /nothing was changed: .* cannot create resource "services"/, code: 1 })
  const all = await run(t, `rewind ns/default --to ${time} --yes`, kubeconfig)
  t.match(all, { out: /secrets, .*: you may not list them/, err: '1 of 2 writes failed', code: 1 })
  t.match(all, {
    out: 'you lack permission to list CustomResourceDefinitions',
    err: /repeat the command with --to \d+/,
  })
  t.equal(await valueOf('default', 'shared'), 'old', 'a time needs no right to list Leases')
  t.strictSame(
    [await kube.get(Secret, metadata), await kube.get(Service, metadata)],
    [undefined, undefined],
  )
})

void test("a namespace's user cannot read or rewind objects of an earlier namespace with that name", async (t) => {
  const namespace = 'reused'
  await kube.create(Namespace, { metadata: { name: namespace } })
  const revision = revisionOf(await setValue(namespace, 'left', PASSWORD))
  await deleteNamespace(namespace)
  await kube.create(Namespace, { metadata: { name: namespace } })
  const kubeconfig = kubeconfigWith('heir', await up.newToken('heir', []))
  await kube.create(RoleBinding, {
    metadata: { namespace, name: 'heir' },
    roleRef: { apiGroup: 'rbac.authorization.k8s.io', kind: 'ClusterRole', name: 'cluster-admin' },
    subjects: [{ kind: 'ServiceAccount', namespace: 'default', name: 'heir' }],
  })
  const line = `rewind cm/left -n ${namespace} --to ${revision} --yes`
  const err = `the namespace ${namespace} was created after that point`
  t.match(await run(t, line, kubeconfig), { out: /^$/, err, code: 1 })
  t.match(await run(t, `history cm/left -n ${namespace}`, kubeconfig), { out: /^$/, code: 1 })
  t.match(await run(t, line), { code: 0 })
  t.equal(await valueOf(namespace, 'left'), PASSWORD, 'an administrator does')
})

void test('rewind does not overwrite an object that a user changed concurrently', async (t) => {
  const target = { resource: ConfigMap, namespace: 'default', name: 'raced' }
  const revision = revisionOf(await setValue('default', 'raced', 'old'))
  const order = { client: kube, clock, target, when: { type: 'revision', revision } } as const
  await setValue('default', 'raced', 'new')
  const shown = await prepareRewind(order)
  await setValue('default', 'raced', 'while it asks')
  await t.rejects(performRewind(order, shown.report), { code: 'changed' })

  const racing = async (race: () => Promise<unknown>) => {
    const races = [race]
    const client = intercepted(async (method, ...rest) => {
      if (method === 'PATCH') await races.pop()?.()
      return kube.api.call(method, ...rest)
    })
    return (await performRewind({ ...order, client }, (await prepareRewind(order)).report)).changes
  }
  const lost = await racing(() => setValue('default', 'raced', 'just before the write'))
  t.match(lost, [{ error: 'it was changed meanwhile' }])
  t.equal(await valueOf('default', 'raced'), 'just before the write')

  const metadata = { namespace: 'default', name: 'raced', annotations: { seen: 'yes' } }
  await racing(() => kube.apply(ConfigMap, { metadata }, 'kube-controller-manager'))
  const kept = { data: { value: 'old' }, metadata }
  t.match(await kube.get(ConfigMap, target), kept, "a controller's write is no conflict")
})

void test('against another API server, rewind maps times to revisions by Lease renewals', async (t) => {
  const client = intercepted((method, path, ...rest) => {
    if (!path.startsWith(MARK_PATH)) return kube.api.call(method, path, ...rest)
    return Promise.reject(new ApiRefusal('NotFound', 'no such path', 404))
  })
  const target = { resource: ConfigMap, namespace: 'default', name: 'elsewhere' }
  const old = revisionOf(await setValue('default', 'elsewhere', 'old'))
  await until('a Lease is renewed', async () => {
    const { items } = await kube.list(Lease, { namespace: 'kube-system' })
    return items.some((lease) => revisionOf(lease) > old)
  })
  const when = { type: 'time', time: Date.now() } as const
  await setValue('default', 'elsewhere', 'new')
  t.equal(await historyOf(client, ConfigMap, target), undefined)
  const { report } = await prepareRewind({ client, clock, target, when })
  t.match(report.changes, [{ fields: [{ before: 'new', after: 'old' }] }])
})

void test('rewind picks a time just before the last change, also after an idle period', async (t) => {
  const target = { resource: ConfigMap, namespace: 'default', name: 'quiet' }
  await setValue('default', 'quiet', 'old')
  await sleep(clock, 5500)
  const changedAt = Date.now()
  await setValue('default', 'quiet', 'new')
  const { report } = await prepareRewind({ client: kube, clock, target })
  t.ok(
    Date.parse(report.time ?? '') >= changedAt - 1000,
    '--with-data takes the files of that time',
  )
})

void test("rewind --with-data requires --to if the change's time is only estimated", async (t) => {
  const at = { namespace: 'default', name: 'dated' }
  const startedAt = Date.now() - 1000
  const annotations = { [VOLUME_MARKS.history]: JSON.stringify({ everyMs: 1, times: [1] }) }
  const claims = { metadata: {}, items: [{ metadata: { ...at, annotations }, spec: {} }] }
  // As over a store without times, where only the Leases of two minutes before tell any.
  const client = intercepted(async (method, path, ...rest) => {
    if (/persistentvolumeclaims(\?limit=\d+)?$/.test(path)) return claims
    if (!path.startsWith(`${MARK_PATH}?`)) return kube.api.call(method, path, ...rest)
    return { revision: 1, time: startedAt - 120_000 }
  })
  const order = { client, clock, target: { resource: Deployment, ...at } }
  const dated = (image: string) => {
    const { spec } = web('default', image)
    const volumes = [{ name: 'a', persistentVolumeClaim: { claimName: at.name } }]
    const template = { ...spec.template, spec: { ...spec.template.spec, volumes } }
    return { metadata: at, spec: { ...spec, template, replicas: 0 } }
  }
  await kube.apply(Deployment, dated('shop:1'), 'helm')
  await kube.apply(Deployment, dated('shop:2'), 'editor')
  t.ok((await planData(order)).time >= startedAt - 1000, 'a change states its own time')
  await kube.patch(Deployment, at, { spec: { replicas: 1 } }, { subresource: 'scale' })
  await t.rejects(planData(order), /--with-data needs --to for that change/)
})

void test('rewind --from-backup restores objects whose history is already compacted', async (t) => {
  const namespace = 'archive'
  await kube.create(Namespace, { metadata: { name: namespace } })
  const metadata = { namespace, name: 'db' }
  await kube.create(Secret, { metadata, stringData: { password: PASSWORD } })
  const first = revisionOf(await setValue(namespace, 'a', 'first'))
  await setValue(namespace, 'a', 'second')
  const file = join(temporaryDir(t), 'store.db')
  const saved = await run(t, `snapshot save ${file} --endpoints=${up.record.members[0]?.client}`)
  t.equal(saved.code, 0)
  await deleteNamespace(namespace)
  const kept = revisionOf(await setValue('default', 'marker', 'x'))
  await up.store.compact(kept)

  for (const to of ['1d12h', String(first)]) {
    const { err, code } = await run(t, `rewind ns/archive --to ${to}`)
    const [, time, revision] = /the earliest time is (\S+) \(revision (\d+)\)/.exec(err) ?? []
    t.strictSame([code, Number(revision)], [1, kept], err)
    await wait(Math.max(0, Date.parse(time ?? '') - Date.now()))
    t.equal((await run(t, `rewind cm/marker --to ${time}`)).code, 0, 'that time is possible')
  }
  t.match(await run(t, 'rewind cm/marker --to 2999-01-01T00:00:00Z'), { err: 'future', code: 1 })

  const from = `--from-backup ${file}`
  t.match((await run(t, `history cm/a -n archive ${from}`)).out, 'data.value: first -> second')
  t.match(await run(t, `rewind cm/marker ${from} --yes`), { err: 'the backup has no', code: 1 })
  const foreign = { apiVersion: 'wardle.example.com/v1', kind: 'Flunder', plural: 'flunders' }
  const held = await readPast(file, { name: namespace }, {}, () => {})
  await t.rejects(held.list({ ...foreign, isNamespaced: true }, { namespace }), { code: 'notKept' })
  const plain = await run(t, `rewind ns/archive ${from} --yes`)
  t.match(plain, { out: 'secrets: the backup has this kind encrypted', code: 0 })
  t.equal(await valueOf(namespace, 'a'), 'second')
  await run(t, `rewind ns/archive ${from} --to ${first} --encryption-provider-config ${keys} -y`)
  t.equal(await valueOf(namespace, 'a'), 'first')
  t.equal((await kube.get(Secret, metadata))?.data?.['password'], btoa(PASSWORD))
  const restore = `up --json --runtime=simulated --members=1 --data-dir=${file}.up --restore=${file}`
  t.match(await run(t, restore), {
    code: 1,
    err: 'nothing was restored: the backup has encrypted objects; pass its --encryption',
  })
  writeFileSync(file, readFileSync(file).fill(1, 9000, 9100))
  t.match(await run(t, `rewind ns/archive ${from} --yes`), { err: 'damaged', code: 1 })
})

void test("up --keep-history sets the members' auto-compaction flags", async (t) => {
  const line = readFileSync(`/proc/${up.record.members[0]?.pid}/cmdline`, 'utf8').split('\0')
  t.ok(line.includes('--auto-compaction-retention=3h'), line.join(' '))
  t.ok(line.includes('--auto-compaction-near-quota=true'))
  t.match(await run(t, 'up --keep-history=5s'), { err: 'at least 1m', code: 2 })
})

// What `keelson rewind` does about volumes, against a cluster's own controllers.
import { join } from 'node:path'
import t, { test, type Test } from 'tap'
import { INSIGHT_HANDLERS, restoreObject } from '../../../../src/console/server/kube/insight.ts'
import { prepareRewind } from '../../../../src/kube/insight/rewind/index.ts'
import { VolumeSnapshot } from '../../../../src/kube/addons/snapshots/resources.ts'
import { CustomResourceDefinition } from '../../../../src/kube/api/generated/apiextensions.ts'
import { StatefulSet } from '../../../../src/kube/api/generated/apps.ts'
import { ConfigMap, Namespace, PersistentVolume } from '../../../../src/kube/api/generated/core.ts'
import { PersistentVolumeClaim, Secret } from '../../../../src/kube/api/generated/core.ts'
import { MARK_PATH } from '../../../../src/kube/api/history/index.ts'
import { controllerReference } from '../../../../src/kube/api/objects/owners.ts'
import type { KubeObject, Resource } from '../../../../src/kube/api/objects/resource.ts'
import { ApiRefusal } from '../../../../src/kube/client/api-client.ts'
import { httpTransport } from '../../../../src/kube/client/http/http-transport.ts'
import { KubeClient } from '../../../../src/kube/client/kube-client.ts'
import { loadKubeconfig } from '../../../../src/kube/client/kubeconfig/index.ts'
import { realClock as clock } from '../../../../src/os/index.ts'
import { keelson, type CommandResult } from '../../../harness/run-keelson.ts'
import { temporaryDir } from '../../../harness/processes.ts'
import { until } from '../../../harness/until.ts'
import { startWithClients } from '../../console/running-up.ts'

const up = await startWithClients(t, ['--members=1', '--no-console'])
const { kube } = up
const Vm = await define('Vm', true)
const Disk = await define('Disk', true)
const Tenant = await define('Tenant', false)

function run(t: Test, line: string): Promise<CommandResult> {
  return keelson(t, line.split(' '), { env: { ...process.env, KUBECONFIG: up.record.kubeconfig } })
}

async function now(): Promise<number> {
  return Number((await kube.api.call('GET', MARK_PATH))['revision'])
}

async function define(kind: string, isNamespaced: boolean): Promise<Resource> {
  const plural = `${kind.toLowerCase()}s`
  const schema = { openAPIV3Schema: { type: 'object' } }
  await kube.create(CustomResourceDefinition, {
    metadata: { name: `${plural}.ex.test` },
    spec: {
      group: 'ex.test',
      scope: isNamespaced ? 'Namespaced' : 'Cluster',
      names: { kind, plural },
      versions: [{ name: 'v1', served: true, storage: true, schema }],
    },
  })
  const resource = { apiVersion: 'ex.test/v1', kind, plural, isNamespaced }
  await until(`${plural} are served`, () => kube.list(resource, {}).then(Boolean, () => false))
  return resource
}

function metadataOf(namespace: string | undefined, name: string, owner?: KubeObject) {
  const ownerReferences = owner ? [controllerReference(owner)] : []
  return { ...(namespace && { namespace }), name, ownerReferences }
}

function make(resource: Resource, ...args: Parameters<typeof metadataOf>): Promise<KubeObject> {
  return kube.create(resource, { metadata: metadataOf(...args) })
}

function claimSpec(storageClassName: string) {
  const resources = { requests: { storage: '1Gi' } }
  return { accessModes: ['ReadWriteOnce' as const], storageClassName, resources }
}

/** A volume in a class of its own name. */
function makeVolume(name: string, policy: 'Retain' | 'Delete', owner?: KubeObject) {
  return kube.create(PersistentVolume, {
    metadata: metadataOf(undefined, name, owner),
    spec: {
      capacity: { storage: '1Gi' },
      accessModes: ['ReadWriteOnce'],
      storageClassName: name,
      persistentVolumeReclaimPolicy: policy,
      csi: { driver: 'ex.test', volumeHandle: name },
    },
  })
}

function untilBound(namespace: string, name: string, volume: string): Promise<unknown> {
  return until(`${name} is bound to ${volume}`, async () => {
    const claim = await kube.get(PersistentVolumeClaim, { namespace, name })
    return claim?.status.phase === 'Bound' && claim.spec.volumeName === volume
  })
}

async function makeClaim(namespace: string, name: string, volume: string, owner?: KubeObject) {
  const metadata = metadataOf(namespace, name, owner)
  await kube.create(PersistentVolumeClaim, { metadata, spec: claimSpec(volume) })
  await untilBound(namespace, name, volume)
}

/** A set that deletes its claims, which are named `VOLUME-NAME-0`. */
async function makeSet(namespace: string, name: string, volume: string): Promise<void> {
  const labels = { app: name }
  await kube.create(StatefulSet, {
    metadata: { namespace, name },
    spec: {
      persistentVolumeClaimRetentionPolicy: { whenDeleted: 'Delete', whenScaled: 'Delete' },
      selector: { matchLabels: labels },
      template: { metadata: { labels }, spec: { containers: [{ name: 'c', image: 'x' }] } },
      volumeClaimTemplates: [{ metadata: { name: volume }, spec: claimSpec(volume) }],
    },
  })
  await untilBound(namespace, `${volume}-${name}-0`, volume)
}

function untilGone(resource: Resource, namespace: string | undefined, name: string) {
  return until(`${name} is gone`, async () => !(await kube.get(resource, { namespace, name })))
}

void test('rewind does not delete an indirect owner of a claim if that would delete the volume', async (t) => {
  const revision = await now()
  const vm = await make(Vm, 'default', 'v')
  await makeVolume('of-vm', 'Delete')
  await makeClaim('default', 'data', 'of-vm', await make(Disk, 'default', 'd', vm))
  await make(Namespace, undefined, 'rented', await make(Tenant, undefined, 't'))
  await makeVolume('of-tenant', 'Delete')
  await makeClaim('rented', 'data', 'of-tenant')
  for (const target of ['vm/v', 'tenant/t']) {
    const out =
      /No object will be changed[^]* but stays: the volume of-\w+ would be deleted with it/
    t.match(await run(t, `rewind ${target} --to ${revision} --yes`), { out, code: 0 })
  }

  const client = new KubeClient({
    watch: (...args) => kube.api.watch(...args),
    call: (method, path, ...rest) =>
      path.includes('/disks')
        ? Promise.reject(new ApiRefusal('Forbidden', 'forbidden', 403))
        : kube.api.call(method, path, ...rest),
  })
  const target = { resource: Vm, namespace: 'default', name: 'v' }
  const when = { type: 'revision', revision } as const
  const { steps, report } = await prepareRewind({ client, clock, target, when })
  t.strictSame(steps, [])
  t.match(report.notes, [{ text: 'PersistentVolumeClaim data, whose owners you may not read' }])

  const retain = { spec: { persistentVolumeReclaimPolicy: 'Retain' } }
  await kube.patch(PersistentVolume, { name: 'of-vm' }, retain)
  t.match(await run(t, `rewind vm/v --to ${revision} --yes`), { out: 'Rewound 1 object', code: 0 })
})

void test('rewind does not delete an owner of a VolumeSnapshot', async (t) => {
  const revision = await now()
  const disk = await make(Disk, 'default', 'saved', await make(Vm, 'default', 'saver'))
  const metadata = metadataOf('default', 'nightly', disk)
  await kube.create(VolumeSnapshot, {
    metadata,
    spec: { source: { persistentVolumeClaimName: 'c' } },
  })
  const { out } = await run(t, `rewind vm/saver --to ${revision} --yes`)
  t.match(out, 'the VolumeSnapshot nightly would be deleted with it')
  t.ok(await kube.get(Vm, { namespace: 'default', name: 'saver' }))
  await kube.delete(VolumeSnapshot, metadata)
})

void test("rewind refuses to run if its plan would delete a volume's data", async (t) => {
  const revision = await now()
  await makeVolume('unclaimed', 'Delete', await make(Tenant, undefined, 'hoarder'))
  const err = 'would delete the data of the volume unclaimed'
  for (const flag of ['--dry-run', '--yes']) {
    t.match(await run(t, `rewind tenant/hoarder --to ${revision} ${flag}`), { err, code: 1 })
  }

  const transport = httpTransport(await loadKubeconfig({ file: up.record.kubeconfig, env: {} }))
  const context = { transport, clock, signal: new AbortController().signal } as never
  const order = { target: { ...Tenant, name: 'hoarder' }, revision }
  let digest = ''
  for await (const diff of INSIGHT_HANDLERS['kube.rewindDiff'](order, context)) digest = diff.digest
  const restoring = restoreObject({ ...order, digest }, context)
  await t.rejects(
    restoring.run(() => {}, new AbortController().signal),
    { message: err },
    'in the console too',
  )
  t.ok(await kube.get(Tenant, { name: 'hoarder' }))
})

void test('rewind does not restore a StatefulSet at a size that would delete existing claims', async (t) => {
  const at = { namespace: 'default', name: 'grown' }
  await makeVolume('first', 'Delete')
  await makeSet('default', 'grown', 'first')
  const revision = await now()
  await kube.patch(StatefulSet, at, { spec: { replicas: 2 } })
  const second = { namespace: 'default', name: 'first-grown-1' }
  await until('it has grown', async () => !!(await kube.get(PersistentVolumeClaim, second)))
  await kube.delete(StatefulSet, at, { propagationPolicy: 'Orphan' })
  await untilGone(StatefulSet, 'default', 'grown')
  const { out } = await run(t, `rewind sts/grown --to ${revision} --yes`)
  t.match(out, 'is not restored: with fewer pods it could delete the claim first-grown-1')
  t.equal(await kube.get(StatefulSet, at), undefined)
  t.match(await run(t, 'rewind sts/grown --yes'), { out: 'Rewound 1 object', code: 0 })
})

void test('rewind restores a deleted StatefulSet with its claims', async (t) => {
  await make(Namespace, undefined, 'sets')
  await makeVolume('kept', 'Retain')
  await makeVolume('lost', 'Delete')
  await makeSet('sets', 'a', 'kept')
  await makeSet('sets', 'b', 'lost')
  const revision = await now()
  const file = join(temporaryDir(t), 'store.db')
  await run(t, `snapshot save ${file} --endpoints=${up.record.members[0]?.client}`)
  for (const name of ['a', 'b']) await kube.delete(StatefulSet, { namespace: 'sets', name })
  for (const name of ['kept-a-0', 'lost-b-0']) await untilGone(PersistentVolumeClaim, 'sets', name)

  const loss = /cannot come back\n {2}persistentvolumeclaim\/lost-b-0 gets a new volume/
  for (const what of ['sts/b', `sts/b --from-backup ${file}`, `ns/sets --to ${revision}`]) {
    t.match((await run(t, `rewind ${what} -n sets --dry-run`)).out, loss, what)
  }
  t.match(await run(t, 'rewind sts/a -n sets --yes'), { out: 'Rewound 3 objects', code: 0 })
  await untilBound('sets', 'kept-a-0', 'kept')
})

void test("rewind restores an operator's Secrets and ConfigMaps with their owner references", async (t) => {
  const namespace = 'operated'
  const at = (name: string) => ({ namespace, name })
  await make(Namespace, undefined, namespace)
  const vm = await make(Vm, namespace, 'pg')
  const metadata = metadataOf(namespace, 'password', vm)
  await kube.create(Secret, { metadata, stringData: { password: 'hunter2' } })
  await make(ConfigMap, namespace, 'identity', vm)
  await make(Disk, namespace, 'derived', vm)
  await make(ConfigMap, namespace, 'quota', await make(Tenant, undefined, 'acme'))
  const revision = await now()
  const place = temporaryDir(t)
  const file = join(place, 'store.db')
  await run(t, `snapshot save ${file} --endpoints=${up.record.members[0]?.client}`)
  const assertBack = async (what: string, where = namespace): Promise<void> => {
    const secret = await kube.get(Secret, { namespace: where, name: 'password' })
    const identity = await kube.get(ConfigMap, { namespace: where, name: 'identity' })
    const owner = await kube.get(Vm, { namespace: where, name: 'pg' })
    t.equal(secret?.data?.['password'], btoa('hunter2'), what)
    for (const one of [secret, identity])
      t.strictSame(one?.metadata.ownerReferences, [owner && controllerReference(owner)], what)
  }
  const deleteVm = async (): Promise<void> => {
    await kube.delete(Vm, at('pg'))
    await untilGone(Secret, namespace, 'password')
    await untilGone(ConfigMap, namespace, 'identity')
  }
  for (const target of ['vm/pg', `vm/pg --from-backup ${file}`, 'ns/operated']) {
    await deleteVm()
    t.match(await run(t, `rewind ${target} -n operated --to ${revision} --yes`), { code: 0 })
    await assertBack(target)
  }

  const rewind = `rewind ns/operated --to ${revision} --yes`
  await kube.patch(Secret, at('password'), { metadata: { ownerReferences: null } })
  t.match(await run(t, rewind), { out: /~ secret.password\n +belongs to vm.pg again/, code: 0 })
  await assertBack('a rewind that was killed before the owners is completed')
  t.match((await run(t, rewind)).out, /No object will be changed/)

  const restore = `restore namespace operated --from ${place} --yes`
  await kube.patch(Secret, at('password'), { stringData: { password: 'rotated' } })
  t.match(await run(t, restore), { code: 0 })
  await assertBack('restored files need the password of their time')
  const left = /disk.derived is left to the operator of its owner vm.pg/
  const copy = await run(t, `${restore} --as copy`)
  t.equal(copy.code, 0)
  t.match(copy.out + copy.err, left)
  await assertBack('a copy has its own owners', 'copy')

  await kube.delete(Namespace, { name: namespace })
  await kube.delete(Tenant, { name: 'acme' })
  await untilGone(Namespace, undefined, namespace)
  const gap = /configmap.quota comes back without its owner tenant.acme.*--allow-partial/
  t.match(await run(t, restore), { code: 1, err: gap })
  t.match(await run(t, `${restore} --allow-partial`), { code: 0 })
  await assertBack('a deleted namespace')
  t.ok(await kube.get(ConfigMap, at('quota')))
})

void test("rewind warns about its effect on Helm's release records", async (t) => {
  await make(Namespace, undefined, 'charts')
  const before = await now()
  const annotations = { 'meta.helm.sh/release-name': 'shop' }
  const own = await kube.create(Secret, {
    metadata: { namespace: 'charts', name: 'own', annotations },
  })
  const labels = { owner: 'helm', status: 'pending-install' }
  const record = await kube.create(Secret, {
    metadata: { namespace: 'charts', name: 'v1', labels },
  })
  const during = await now()
  await kube.patch(Secret, record.metadata, { metadata: { labels: { status: 'deployed' } } })
  t.match(
    (await run(t, `rewind ns/charts --to ${during} --dry-run`)).out,
    'a Helm operation was in progress',
  )
  const { out } = await run(
    t,
    `rewind secret/${own.metadata.name} -n charts --to ${before} --dry-run`,
  )
  t.match(out, '- secret/own did not exist then, and is deleted')
  t.match(out, "Helm's record of the release shop")
})

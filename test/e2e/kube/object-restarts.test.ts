import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { test, type Test } from 'tap'
import type { PastTimeSelector } from '../../../src/base/index.ts'
import { connect } from '../../../src/client/index.ts'
import { BackupHistorySource } from '../../../src/kube/insight/rewind/backup/index.ts'
import { historyOf, prepareRewind } from '../../../src/kube/insight/rewind/index.ts'
import { ConfigMap, Namespace, Secret } from '../../../src/kube/api/generated/core.ts'
import { objectsOf, partOf } from '../../../src/kube/api/json.ts'
import { KubeClient } from '../../../src/kube/client/kube-client.ts'
import { freePorts, realClock } from '../../../src/os/index.ts'
import { openBackup } from '../../store/snapshot/memory-backup.ts'
import { httpClient } from '../../harness/api/http-client.ts'
import { freeAddress } from '../../harness/store/address.ts'
import { startLoneMember } from '../../harness/store/lone-member.ts'
import { startKeelson, temporaryDir } from '../../harness/processes.ts'
import type { Program } from '../../harness/program.ts'
import { keelson } from '../../harness/run-keelson.ts'
import { until } from '../../harness/until.ts'
import { ObjectClient } from './unsecured-objects.ts'

// All that an API server knows is in its stores: another one goes on from there.

const HOME = '/api/v1/namespaces/default'
const MAPS = `${HOME}/configmaps`

async function startStore(t: Test): Promise<string> {
  return (await startLoneMember(t, 'etcd', temporaryDir(t), await freeAddress())).url
}

async function startApi(
  t: Test,
  store: string,
  ...flags: readonly string[]
): Promise<readonly [ObjectClient, Program]> {
  const [port] = await freePorts(1)
  const url = `http://127.0.0.1:${port}`
  const places = [`--etcd-servers=${store}`, `--listen-url=${url}`, `--keys-dir=${temporaryDir(t)}`]
  const program = startKeelson(t, ['object', 'serve', ...places, ...flags])
  const api = new ObjectClient(url)
  await api.ready()
  await until('the first namespaces', async () => (await api.call('GET', HOME)).code === undefined)
  return [api, program]
}

void test('a new API server finishes a foreground deletion that a killed one began', async (t) => {
  const store = await startStore(t)
  const [first, program] = await startApi(t, store)
  const owner = await first.call('POST', MAPS, { metadata: { name: 'owner' } })
  const { name, uid } = partOf(owner, 'metadata')
  const ownerReferences = [
    { apiVersion: 'v1', kind: 'ConfigMap', name, uid, blockOwnerDeletion: true },
  ]
  for (let at = 0; at < 30; at++) {
    // One is held, so that the work cannot be done before the kill.
    const finalizers = at === 0 ? ['test/hold'] : []
    const metadata = { name: `m${at}`, labels: { owned: '' }, ownerReferences, finalizers }
    await first.call('POST', MAPS, { metadata })
  }
  const left = async (api: ObjectClient): Promise<number> =>
    objectsOf((await api.call('GET', `${MAPS}?labelSelector=owned`))['items']).length
  await first.call('DELETE', `${MAPS}/owner?propagationPolicy=Foreground`)
  await until('it has begun', async () => (await left(first)) < 30)
  process.kill(program.pid, 'SIGKILL')

  const [second] = await startApi(t, store)
  t.match(await second.call('GET', `${MAPS}/owner`), { metadata: { uid } })
  const free = { metadata: { finalizers: null } }
  await second.call('PATCH', `${MAPS}/m0`, free, 'application/merge-patch+json')
  const isGone = async (): Promise<boolean> =>
    (await second.call('GET', `${MAPS}/owner`)).code === 404
  await until('the owner is gone', isGone, 90_000)
  t.equal(await left(second), 0)
})

void test('a ResourceQuota also limits a resource that --etcd-servers-overrides stores elsewhere', async (t) => {
  const other = `--etcd-servers-overrides=/secrets#${await startStore(t)}`
  const [api] = await startApi(t, await startStore(t), other)
  const spec = { hard: { secrets: '1' } }
  await api.call('POST', `${HOME}/resourcequotas`, { metadata: { name: 'q' }, spec })
  t.match(api.warning, /spec.hard\[secrets\]: creates in quick succession can exceed it/)
  await until('it is counted', async () => {
    return 'used' in partOf(await api.call('GET', `${HOME}/resourcequotas/q`), 'status')
  })
  t.match(await api.call('POST', `${HOME}/secrets`, { metadata: { name: 'a' } }), {
    kind: 'Secret',
  })
  // The charge and the Secret are two writes, and a recount between them takes the charge back
  // until the next one. A change of the quota makes any such recount that is under way fail.
  const labels = { after: 'a' }
  await api.call(
    'PATCH',
    `${HOME}/resourcequotas/q`,
    { metadata: { labels } },
    'application/merge-patch+json',
  )
  await until('the Secret is counted', async () => {
    const status = partOf(await api.call('GET', `${HOME}/resourcequotas/q`), 'status')
    return partOf(status, 'used')['secrets'] === '1'
  })
  t.match(await api.call('POST', `${HOME}/secrets`, { metadata: { name: 'b' } }), { code: 403 })
})

void test('--etcd-servers-overrides stores Events only in the other store', async (t) => {
  const main = await startStore(t)
  const other = await startStore(t)
  const [api] = await startApi(t, main, `--etcd-servers-overrides=/events#${other}`)
  const named = { metadata: { name: 'a' } }
  await api.call('POST', `${HOME}/events`, named)
  await api.call('POST', MAPS, named)
  t.match(await api.call('GET', '/apis/events.k8s.io/v1/events'), { items: [named] })
  const [without] = await startApi(t, main)
  t.match(await without.call('GET', `${MAPS}/a`), named)
  t.match(await without.call('GET', `${HOME}/events/a`), { code: 404 })
})

void test('rewind skips kinds in another store, whose revisions are not comparable', async (t) => {
  const other = await startStore(t)
  const flag = `--etcd-servers-overrides=/secrets#${other},coordination.k8s.io/leases#${await startStore(t)}`
  const [api] = await startApi(t, await startStore(t), flag)
  const client = new KubeClient(httpClient({ url: api.url, name: 'test' }))
  const metadata = { namespace: 'default', name: 'kept' }
  const target = { resource: Namespace, name: 'default' }
  const rewind = (when: PastTimeSelector) =>
    prepareRewind({ client, clock: realClock, target, when })
  // The other store is ahead, so the Secret seems to be later than any revision of the main one.
  const store = connect({ endpoints: [other] })
  t.teardown(() => store.close())
  await Promise.all(Array.from({ length: 2000 }, () => store.put('filler', '')))
  await client.create(Secret, { metadata })
  const point = await client.create(ConfigMap, { metadata })
  await client.delete(ConfigMap, metadata)
  const { report } = await rewind({
    type: 'revision',
    revision: Number(point.metadata.resourceVersion),
  })
  t.strictSame(
    report.changes.map(({ action, object }) => `${action} ${object}`),
    ['create configmap/kept'],
  )
  t.match(report.notes, [{ text: /^secrets: this kind is kept in another store/ }])
  await t.rejects(
    rewind({ type: 'ago', milliseconds: 1 }),
    /Leases, which are kept in another store/,
  )
})

void test("history and rewind use the store's times, also from before the API server's start", async (t) => {
  const { url } = await startLoneMember(t, 'keelson', temporaryDir(t), await freeAddress())
  // No Lease can tell a time.
  const flag = `--etcd-servers-overrides=coordination.k8s.io/leases#${await startStore(t)}`
  const clientOf = ({ url }: ObjectClient) => new KubeClient(httpClient({ url, name: 'test' }))
  const [first, program] = await startApi(t, url, flag)
  const metadata = { namespace: 'default', name: 'dated' }
  const created = await clientOf(first).create(ConfigMap, { metadata })
  const time = Date.now()
  await until('the clock has moved on', () => Date.now() > time)
  await clientOf(first).patch(ConfigMap, metadata, { data: { a: 'b' } })
  const changedBy = Date.now()
  await program.stop()

  const client = clientOf((await startApi(t, url, flag))[0])
  const [change] = (await historyOf(client, ConfigMap, metadata)) ?? []
  t.match(change, { type: 'changed', isTimeEstimated: false })
  const changedAt = Date.parse(change?.time ?? '')
  t.ok(time < changedAt && changedAt <= changedBy)
  const order = { client, clock: realClock, target: { resource: ConfigMap, ...metadata } }
  const { report } = await prepareRewind({ ...order, when: { type: 'time', time } })
  t.ok(report.revision >= Number(created.metadata.resourceVersion))
  t.match(report.changes, [{ action: 'update' }])

  const file = join(temporaryDir(t), 'store.db')
  await keelson(t, ['snapshot', 'save', file, '--endpoints', url])
  const backup = new BackupHistorySource(openBackup(readFileSync(file)), metadata)
  const saved = await prepareRewind({ ...order, backup, when: { type: 'time', time } })
  t.equal(saved.report.revision, report.revision, 'a backup has the same times')
})

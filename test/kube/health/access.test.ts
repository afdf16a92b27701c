// A user of one namespace, on a real API server with its roles and its admission.
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import t, { test } from 'tap'
import { ConfigMap, Namespace, Pod, ServiceAccount } from '../../../src/kube/api/generated/core.ts'
import { RoleBinding } from '../../../src/kube/api/generated/rbac.ts'
import {
  INGRESS_SETTINGS,
  PROXY_LABEL,
} from '../../../src/kube/api/objects/settings/ingress-proxy.ts'
import {
  ENFORCE_LABEL,
  POD_SECURITY_AT,
} from '../../../src/kube/api/objects/settings/pod-security.ts'
import type { KubeClient } from '../../../src/kube/client/kube-client.ts'
import { checkAccess, judgeProxyMetrics } from '../../../src/kube/health/access.ts'
import { runProgram } from '../../../src/os/index.ts'
import { temporaryDir } from '../../harness/processes.ts'
import { promptly } from '../../harness/until.ts'
import { startSecure } from '../control-plane/secure-control-plane.ts'

const rig = await startSecure(t, [])
const { admin } = rig
const ann = rig.client(await rig.authority.issue({ name: 'ann', groups: [] }))
const apiGroup = 'rbac.authorization.k8s.io'

async function addNamespace(name: string, role: string, labels = {}): Promise<void> {
  await admin.create(Namespace, { metadata: { name, labels } })
  await admin.create(RoleBinding, {
    metadata: { namespace: name, name: 'ann' },
    roleRef: { apiGroup, kind: 'ClusterRole', name: role },
    subjects: [{ apiGroup, kind: 'User', name: 'ann' }],
  })
  await promptly('it has its account', () => {
    return admin.get(ServiceAccount, { namespace: name, name: 'default' })
  })
}

function mountHost(client: KubeClient, namespace: string) {
  return client.create(Pod, {
    metadata: { namespace, generateName: 'reader-' },
    spec: {
      containers: [{ name: 'main', image: 'any' }],
      volumes: [{ name: 'host', hostPath: { path: '/var/lib/keelson' } }],
    },
  })
}

await test('keelson status warns if users can mount host paths, until pod-security=baseline is set', async (t) => {
  await addNamespace('watched', 'view')
  await addNamespace('drivers', 'edit', { [ENFORCE_LABEL]: 'privileged' })
  const remedy = 'run keelson settings set pod-security=baseline'
  t.match(await checkAccess(admin), [
    { level: 'ok', code: 'PodsReachHost', message: /^Only users with/, remedy },
  ])

  await addNamespace('shop', 'edit')
  await promptly('ann mounts the host', () => mountHost(ann, 'shop').catch(() => undefined))
  t.match(await checkAccess(admin), [{ level: 'warning', message: /pods in shop can/, remedy }])

  await admin.create(ConfigMap, { metadata: POD_SECURITY_AT, data: { level: 'baseline' } })
  await t.rejects(mountHost(ann, 'shop'), /violates PodSecurity "baseline:latest": hostPath/)
  t.match(await checkAccess(admin), [{ level: 'ok', code: 'Ok' }])
  const own = { metadata: { labels: { [ENFORCE_LABEL]: 'privileged' } } }
  await t.rejects(ann.patch(Namespace, { name: 'shop' }, own), { code: 'Forbidden' })
  await t.rejects(ann.delete(ConfigMap, POD_SECURITY_AT), { code: 'Forbidden' })
  t.ok(await mountHost(ann, 'drivers'), "a namespace's own label wins")
  t.ok(await mountHost(admin, 'kube-system'), 'the add-ons of kube-system need the host')
})

await test('the access check reports NotChecked to a user without the needed permissions', async (t) => {
  t.match(await checkAccess(ann), [{ code: 'NotChecked', remedy: /forbidden/ }])
})

await test("keelson status suggests restricting the proxies' metrics until metricsFrom is set", async (t) => {
  t.match(judgeProxyMetrics(undefined), [{ level: 'ok', remedy: /create configmap/ }])
  t.match(judgeProxyMetrics({ data: {} } as never), [{ remedy: /patch configmap/ }])
  t.same(judgeProxyMetrics({ data: { metricsFrom: '0.0.0.0/0' } } as never), [])
})

await test("the printed kubectl commands remove the finding about the proxies' metrics", async (t) => {
  const { cert, key } = await rig.authority.issue({
    name: 'admin',
    groups: ['system:masters'],
  })
  const base64 = (pem: string): string => Buffer.from(pem).toString('base64')
  const cluster = { server: rig.url, 'certificate-authority-data': base64(rig.authority.cert) }
  const user = { 'client-certificate-data': base64(cert), 'client-key-data': base64(key) }
  const dir = temporaryDir(t)
  const kubeconfig = join(dir, 'kubeconfig')
  writeFileSync(
    kubeconfig,
    JSON.stringify({
      clusters: [{ name: 'test', cluster }],
      users: [{ name: 'test', user }],
      contexts: [{ name: 'test', context: { cluster: 'test', user: 'test' } }],
      'current-context': 'test',
    }),
  )
  const env = { PATH: process.env['PATH'] ?? '', HOME: dir, KUBECONFIG: kubeconfig }
  const openMetrics = async () =>
    (await checkAccess(admin)).find(({ code }) => code === 'ProxyMetricsOpen')
  const applyRemedy = async (expected: RegExp): Promise<void> => {
    const { remedy = '' } = (await openMetrics()) ?? {}
    t.match(remedy, expected)
    await runProgram(['sh', '-c', remedy.replace(/^run /, '')], { env })
    t.equal(await openMetrics(), undefined)
  }
  const { namespace } = INGRESS_SETTINGS
  await admin.create(Pod, {
    metadata: { namespace, name: 'proxy', labels: { [PROXY_LABEL]: 'default' } },
    spec: { containers: [{ name: 'main', image: 'any' }] },
  })

  await applyRemedy(/^run kubectl .* create configmap/)
  await admin.delete(ConfigMap, INGRESS_SETTINGS)
  await admin.create(ConfigMap, { metadata: INGRESS_SETTINGS, data: { accessLog: 'true' } })
  await applyRemedy(/^run kubectl .* patch configmap/)
  t.same((await admin.get(ConfigMap, INGRESS_SETTINGS))?.data, {
    accessLog: 'true',
    metricsFrom: '127.0.0.1',
  })
})

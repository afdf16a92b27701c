import { once } from 'node:events'
import { readFileSync } from 'node:fs'
import { createServer, type AddressInfo } from 'node:net'
import { test } from 'tap'
import { judgeOmissions, K3S_OMISSIONS } from '../../../src/machines/takeover/k3s-omissions.ts'
import { lastingAddresses } from '../../../src/machines/takeover/listeners.ts'
import { awaitBaseline, takeBaseline } from '../../../src/machines/takeover/proof.ts'
import { Service } from '../../../src/kube/api/generated/core.ts'
import type { KubeClient } from '../../../src/kube/client/kube-client.ts'
import { TransportError } from '../../../src/kube/client/transport.ts'
import { startWorld } from '../../harness/api/world.ts'

void test('the baseline of a takeover outlasts an old API that stalls, but not a refusal', async (t) => {
  const failingOnce = (error: Error) => {
    const errors = [error]
    const list = async () => (errors.length > 0 ? Promise.reject(errors.pop()) : { items: [] })
    return { list } as unknown as KubeClient
  }
  const stalled = failingOnce(new TransportError('ETIMEDOUT', 'no response'))
  t.match(await takeBaseline(stalled, 'n'), { pods: [] })
  await t.rejects(takeBaseline(failingOnce(new Error('forbidden')), 'n'), /forbidden/)
})

void test('the proof of a takeover fails if a load balancer no longer answers on loopback', async (t) => {
  const { client } = await startWorld(t)
  const server = createServer((socket) => socket.destroy()).listen(0, '127.0.0.1')
  t.teardown(() => void server.close())
  await once(server, 'listening')
  const { port } = server.address() as AddressInfo
  const service = await client.create(Service, {
    metadata: { namespace: 'default', name: 'site' },
    spec: { type: 'LoadBalancer', allocateLoadBalancerNodePorts: false, ports: [{ port }] },
  })
  // Without cluster addresses, the proof calls nothing but this machine.
  const site = { ...service, spec: { ...service.spec, clusterIPs: [] } }
  const list = async (resource: unknown) => ({ items: resource === Service ? [site] : [] })
  const onlySite = { list } as unknown as typeof client
  const before = { node: 'n', baseline: await takeBaseline(onlySite, 'n') }
  t.strictSame(await awaitBaseline(onlySite, before, 0), { pods: [], listeners: [] })
  server.close()
  t.match((await awaitBaseline(onlySite, before, 0)).listeners, [
    { lack: `the Service default/site does not answer at 127.0.0.1:${port}` },
  ])
  // No interface has this address, as if a VPN had been removed.
  const host = '127.0.0.9'
  const listeners = before.baseline.listeners.map((one) => ({ ...one, host }))
  const later = { node: 'n', baseline: { pods: [], listeners, addresses: [host] } }
  t.strictSame(
    (await awaitBaseline(onlySite, later, 0)).listeners,
    [],
    'a lost address is left out',
  )
})

void test('the proof tries all addresses of a machine but those of the old pod network', async (t) => {
  const addresses = lastingAddresses({
    lo: [{ address: '127.0.0.1' }, { address: '169.254.20.10' }],
    eth0: [{ address: '203.0.113.9' }, { address: 'fe80::1', scopeid: 2 }],
    tailscale0: [{ address: '100.64.0.3' }],
    cni0: [{ address: '10.42.0.1' }],
    'flannel.1': [{ address: '10.42.0.0' }],
  })
  t.strictSame(addresses, ['127.0.0.1', '203.0.113.9', '100.64.0.3'])
})

void test('the check names each thing of k3s that the reference says Keelson does not do', async (t) => {
  const page = readFileSync('docs/cluster/reference/like-k3s.md', 'utf8')
  const documented = [...page.matchAll(/\| \*\*It does not (.*?)\.\*\*/g)].map(([, text]) => text)
  t.strictSame(documented, K3S_OMISSIONS)
  const dir = t.testdir({
    agent: {
      images: { 'app.tar.zst': '', 'list.txt': '' },
      etc: { 'kubelet.conf.d': { '00-k3s-defaults.conf': '', '50-mine.conf': '' } },
    },
  })
  t.match(judgeOmissions(dir), {
    length: 3,
    0: { level: 'ok', message: K3S_OMISSIONS.join('; ') },
    1: { code: 'SettingIgnored', message: '50-mine.conf' },
    2: { code: 'SettingIgnored', message: 'list.txt' },
  })
})

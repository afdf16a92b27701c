// What a node's flags and the ConfigMap kube-dns add. upkeep.test.ts runs these on its cluster.
import type { Test } from 'tap'
import {
  ConfigMap,
  Endpoints,
  Event,
  Node,
  Pod,
  Service,
} from '../../../src/kube/api/generated/core.ts'
import { COREDNS_CUSTOM, KUBE_DNS } from '../../../src/kube/api/objects/cluster-dns.ts'
import { isReady } from '../../../src/kube/api/objects/pods.ts'
import { amountsOf } from '../../../src/kube/api/objects/requests.ts'
import { pidFile } from '../../../src/local/up/lan/init-script.ts'
import type { PodCluster } from '../../harness/index.ts'
import { IDLE, shell, type PodBox } from './pod-box.ts'
import { control } from './set-up.ts'

export type Check = (box: PodBox, t: Test, cluster: PodCluster) => Promise<void>

const MANIFESTS = '/var/lib/manifests'

export const SETTINGS_FLAGS = [
  '--allowed-unsafe-sysctls=net.core.*',
  '--system-reserved=cpu=100m,memory=10Mi',
  '--kube-reserved=cpu=50m,memory=6Mi',
  `--pod-manifest-path=${MANIFESTS}`,
]

export async function onNode(cluster: PodCluster, node: string, script: string): Promise<string> {
  return (await control(cluster, 'exec', node, '--', 'sh', '-c', script)).trim()
}

export const SETTINGS_CHECKS: Readonly<Record<string, Check>> = {
  async 'a pod sets the unsafe sysctls that its node allows, and no others'(box, t) {
    const setting = (name: string) => {
      return { nodeName: 'node-1', securityContext: { sysctls: [{ name, value: '777' }] } }
    }
    await box.start('tuned', setting('net.core.somaxconn'))
    t.equal(await box.sh('tuned', 'cat /proc/sys/net/core/somaxconn'), '777')
    t.equal((await box.finish('other', setting('kernel.msgmax'))).status.reason, 'SysctlForbidden')
  },

  async 'reserved resources cannot be requested, and limit all pods together'(box, t, cluster) {
    await box.start('any', { nodeName: 'node-1' })
    const { capacity, allocatable } = box.get(Node, 'node-1')?.status ?? {}
    const kept = (name: string) =>
      (amountsOf(capacity).get(name) ?? 0) - (amountsOf(allocatable).get(name) ?? 0)
    t.same([kept('cpu'), kept('memory') / 2 ** 20], [150, 116])
    const files = 'kubepods/memory.max memory/kubepods/memory.limit_in_bytes'
    const limit = await onNode(
      cluster,
      'node-1',
      `cd /sys/fs/cgroup; cat ${files} 2>/dev/null; true`,
    )
    t.equal(Number(limit) / 2 ** 20, 584)
  },

  async 'the Service kube-dns answers, also with the entries of its ConfigMap'(box, t) {
    await Promise.all([
      box.start('pod', { nodeName: 'node-1' }),
      box.start('host', { nodeName: 'node-1', hostNetwork: true }),
    ])
    const { clusterIP } = (await box.client.get(Service, KUBE_DNS))?.spec ?? {}
    const lookUp = (name: string, server = clusterIP) =>
      `nslookup -type=A ${name}. ${server} | awk '/^Name:/ { getline; print $2 }'`
    const own = 'kube-dns.kube-system.svc.cluster.local'
    await box.prints('its name resolves', 'pod', lookUp(own, ''), `${clusterIP}`)
    for (const from of ['pod', 'host']) await box.prints(from, from, lookUp(own), `${clusterIP}`)
    const servers = await box.until('several nodes are its endpoints', async () => {
      const [subset] = (await box.client.get(Endpoints, KUBE_DNS))?.subsets ?? []
      return (subset?.addresses?.length ?? 0) > 1 ? subset?.addresses : undefined
    })
    for (const { ip, nodeName } of servers.slice(0, 2)) {
      await box.prints(`the endpoint of ${nodeName}`, 'pod', lookUp(own, ip), `${clusterIP}`)
    }
    const data = { hosts: '192.0.2.9 printer.lan\nprinter.lan' }
    await box.client.create(ConfigMap, { metadata: KUBE_DNS, data })
    await box.prints('a host entry', 'pod', lookUp('printer.lan'), '192.0.2.9')
    const event = await box.until('the bad line is named', async () => {
      const { items } = await box.client.list(Event, { namespace: KUBE_DNS.namespace })
      return items.find(({ reason }) => reason === 'InvalidSettings')
    })
    t.equal(
      event.message,
      'These DNS settings are ignored: hosts: line 2 is not an address followed by names',
    )
    const custom = { 'a.override': `rewrite name dns.lan ${own}` }
    await box.client.create(ConfigMap, { metadata: COREDNS_CUSTOM, data: custom })
    await box.prints('a rewrite of coredns-custom', 'pod', lookUp('dns.lan'), `${clusterIP}`)
  },

  async 'a static pod follows its manifest, has a mirror pod, and starts without the API server'(
    box,
    t,
    cluster,
  ) {
    const run = (script: string) => onNode(cluster, 'node-5', script)
    const write = (text: string) => run(`cat >${MANIFESTS}/web.yaml <<'END'\n${text}\nEND`)
    const manifest = (word: string) => {
      const script = `echo ${word}; echo ${word} >>/out/starts; ${IDLE}`
      const containers = [shell(script, { volumeMounts: [{ name: 'out', mountPath: '/out' }] })]
      const volumes = [{ name: 'out', hostPath: { path: '/var/log' } }]
      const metadata = { namespace: box.namespace, name: 'web' }
      const spec = { hostNetwork: true, containers, volumes }
      return JSON.stringify({ apiVersion: 'v1', kind: 'Pod', metadata, spec })
    }
    const shows = (word: string, other?: Pod) =>
      box.until(`the mirror shows ${word}`, () => {
        const pod = box.get(Pod, 'web-node-5')
        const isNew = pod !== undefined && pod.metadata.uid !== other?.metadata.uid
        return (
          isNew && isReady(pod) && pod.spec.containers[0]?.command?.join().includes(word) && pod
        )
      })
    const starts = () => run('cat /var/log/starts | xargs')
    await write(manifest('first'))
    const mirror = await shows('first')
    t.match(mirror.metadata.ownerReferences, [{ kind: 'Node', name: 'node-5' }])
    t.equal(await box.logs('web-node-5'), 'first')

    await write('kind: [')
    await box.delete(Pod, 'web-node-5')
    await shows('first', mirror)
    await write(manifest('second'))
    await shows('second')
    t.equal(await starts(), 'first second', 'a deleted mirror and a broken file restart nothing')

    await control(cluster, 'isolate', 'node-5')
    // The stopped agent never sees the change, so only the next one can end the old pod.
    await run(`kill -STOP $(cat ${pidFile('agent')})`)
    await write(manifest('second').replace('"web"', '"web","labels":{"v":"3"}'))
    await control(cluster, 'kill', 'node-5', '--service=agent')
    await box.until('it starts', async () => (await starts()) === 'first second second', 500)
    await box.until('alone', async () => (await run('pgrep -c sleep; true')) === '1', 500)
    await control(cluster, 'heal', 'node-5')
    await box.podWhen('web-node-5', 'has its label', (pod) => pod.metadata.labels?.['v'])
    await run(`rm ${MANIFESTS}/web.yaml`)
    await box.gone('web-node-5')
    await box.until('nothing runs', async () => (await run('pgrep -c sleep; true')) === '0', 500)
  },
}

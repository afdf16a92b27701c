import { familyOf, type IpAddressFamily } from '../../../../src/base/net/addresses.ts'
import { Node, Pod, Service } from '../../../../src/kube/api/generated/core.ts'
import { EndpointSlice } from '../../../../src/kube/api/generated/discovery.ts'
import { podIpsOf } from '../../../../src/kube/api/objects/pods.ts'
import { answerAt } from '../../machines/local-nodes.ts'
import { ask, clientIn, shell, SERVE, type PodBox, type PodScenario } from '../pod-box.ts'
import { addressesOf } from '../scenarios/dns.ts'
import { answers, twoServers } from '../scenarios/services.ts'

const PORTS = [
  { name: 'tcp', port: 80, targetPort: 8080 },
  { name: 'udp', port: 80, targetPort: 8080, protocol: 'UDP' as const },
]

/** The addresses of the first node, or of another. */
export async function nodeIps(box: PodBox, at = 0): Promise<readonly string[]> {
  const node = await box.client.get(Node, { name: box.nodes[at]?.name ?? '' })
  const internal = node?.status.addresses?.filter(({ type }) => type === 'InternalIP') ?? []
  return internal.map(({ address }) => address)
}

/** What must hold in each family of a cluster that has exactly these, the primary one first. */
export function familyScenarios(families: readonly IpAddressFamily[]): readonly PodScenario[] {
  return [
    {
      title: 'nodes and pods have an address of each IP family, with no NAT between pods',
      async run(box, t) {
        const env = [{ name: 'IPS', valueFrom: { fieldRef: { fieldPath: 'status.podIPs' } } }]
        const [[a, b], host] = await Promise.all([
          twoServers(box, 'any'),
          box.start('host', { nodeName: box.nodes[0]?.name, hostNetwork: true }),
          box.start('told', { containers: [shell(SERVE, { env })] }),
        ])
        const own = await nodeIps(box)
        const node = await box.client.get(Node, { name: a.spec.nodeName ?? '' })
        t.same(own.map(familyOf), families)
        t.same(node?.spec.podCIDRs?.map(familyOf), families)
        t.same(podIpsOf(a).map(familyOf), families)
        t.same(
          a.status.hostIPs?.map(({ ip }) => ip),
          own,
        )
        t.same(podIpsOf(host), own)
        t.equal(await box.sh('told', 'echo $IPS'), podIpsOf(box.get(Pod, 'told') as Pod).join())
        for (const [at, ip] of podIpsOf(b).entries()) {
          await box.prints(`UDP to ${ip}`, 'a', ask(ip, 8080, 'UDP'), 'b')
          t.equal(clientIn(await box.sh('a', ask(ip, 8081))), podIpsOf(a)[at], 'without NAT')
        }
      },
    },
    {
      title: 'a Service answers in each of its families, and DNS has their records',
      async run(box, t) {
        await Promise.all([twoServers(box, 'web'), box.start('client')])
        const { spec } = await box.service('web', {
          type: 'NodePort',
          ipFamilyPolicy: 'PreferDualStack',
          ports: PORTS,
        })
        const full = `web.${box.namespace}.svc.cluster.local`
        const nodePort = spec.ports?.[0]?.nodePort ?? 0
        t.same(spec.clusterIPs?.map(familyOf), families)
        for (const ip of spec.clusterIPs ?? []) {
          await box.prints(`TCP at ${ip}`, 'a', answers(ip, 80), 'a b')
          await box.prints(`UDP at ${ip}`, 'client', ask(ip, 80, 'UDP'), /^[ab]$/)
          await box.prints('its record', 'client', addressesOf(full, familyOf(ip)), ip)
          await box.prints('PTR', 'client', `nslookup ${ip}`, new RegExp(`name = ${full}`))
        }
        for (const ip of await nodeIps(box, 1)) {
          await box.prints(`the node port at ${ip}`, 'client', answers(ip, nodePort), 'a b')
        }
        t.match(await answerAt(nodePort), /^[ab]$/, "and on the host's loopback")
        t.same(
          box
            .list(EndpointSlice)
            .map(({ addressType }) => addressType)
            .toSorted(),
          families.toSorted(),
        )
        await box.patch(Service, 'web', { spec: { sessionAffinity: 'ClientIP' } })
        for (const ip of spec.clusterIPs ?? []) {
          await box.prints(`affinity at ${ip}`, 'client', answers(ip, 80), /^[ab]$/)
        }
      },
    },
    {
      title: 'an IPv6 Service refuses without endpoints, and a headless one names its pods',
      async run(box) {
        const only = { ipFamilies: ['IPv6' as const] }
        const { clusterIP = '' } = (await box.service('none', only)).spec
        await box.service('set', { ...only, clusterIP: 'None' })
        const pod = await box.start('client', {}, { labels: { app: 'set' } })
        const connect = `socat -u TCP:[${clusterIP}]:80,connect-timeout=1 -`
        await box.prints('it refuses', 'client', connect, /refused/)
        const full = `set.${box.namespace}.svc.cluster.local`
        const ipv6 = podIpsOf(pod).find((ip) => familyOf(ip) === 'IPv6') ?? 'an address'
        await box.prints('AAAA', 'client', addressesOf(full, 'IPv6'), ipv6)
        await box.prints('no A', 'client', addressesOf(full), '')
      },
    },
  ]
}

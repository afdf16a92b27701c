import { familyOf, type IpAddressFamily } from '../../../../src/base/net/addresses.ts'
import { AS_ROOT, ask, IDLE, shell, type PodScenario } from '../pod-box.ts'

/** A script that prints the sorted addresses of a name. */
export function addressesOf(name: string, family: IpAddressFamily = 'IPv4'): string {
  return `nslookup -type=${family === 'IPv6' ? 'AAAA' : 'A'} ${name}. | awk '/^Name:/ { getline; print $2 }' | sort | xargs`
}

/** A script that prints the address that the C library finds, with the search list. */
function resolved(name: string): string {
  const found = `socat -d -d - UDP:${name}:9 </dev/null 2>&1 | grep -Eo 'to AF=[0-9]+ [^ ]*:9'`
  // socat prints every digit of an IPv6 address. The ranges of the tests have one run of zeros.
  const shortened = 's/:9$//; s/[][]//g; s/(:0000)+/:/; s/:0+/:/g'
  return `${found} | cut -d' ' -f3 | sed -E '${shortened}'`
}

export const DNS: readonly PodScenario[] = [
  {
    title: 'cluster DNS resolves every Service, also by its short names',
    isCore: true,
    usesAddresses: true,
    async run(box) {
      const { namespace } = box
      const { status } = await box.start('client')
      const { clusterIP = '' } = (await box.service('web')).spec
      const full = `web.${namespace}.svc.cluster.local`
      for (const name of ['web', `web.${namespace}`, `web.${namespace}.svc`, full]) {
        await box.prints(name, 'client', resolved(name), clusterIP)
      }
      await box.prints(
        'the API',
        'client',
        `test $(${resolved('kubernetes.default')}) = $KUBERNETES_SERVICE_HOST && echo same`,
        'same',
      )
      await box.prints(
        'SRV',
        'client',
        `nslookup -type=SRV _tcp._tcp.${full}.`,
        new RegExp(`service = \\d+ \\d+ 80 ${full}`),
      )
      await box.prints('PTR', 'client', `nslookup ${clusterIP}`, new RegExp(`name = ${full}`))
      await box.prints(
        'over TCP',
        'client',
        `export RES_OPTIONS=use-vc; ${resolved('web')}`,
        clusterIP,
      )
      const dashed = `${status.podIP?.replace(/[.:]/g, '-')}.${namespace}.pod.cluster.local`
      await box.prints(
        "a pod's address",
        'client',
        addressesOf(dashed, familyOf(clusterIP)),
        `${status.podIP}`,
      )
      await box.prints(
        'an unknown name',
        'client',
        `nslookup -type=A no.${namespace}.svc.cluster.local.`,
        /NXDOMAIN/,
      )
    },
  },
  {
    title: 'a headless Service resolves to its pods, and a pod with a subdomain has its own name',
    async run(box, t) {
      await box.service('set', { clusterIP: 'None' })
      const labels = { app: 'set' }
      const pods = await Promise.all([
        box.start('named', { hostname: 'first', subdomain: 'set' }, { labels }),
        box.start('plain', {}, { labels }),
      ])
      const ips = pods.map(({ status }) => status.podIP ?? '')
      const full = `set.${box.namespace}.svc.cluster.local`
      await box.prints('all pods', 'plain', addressesOf(full), ips.toSorted().join(' '))
      await box.prints('one pod', 'plain', addressesOf(`first.${full}`), `${ips[0]}`)
      await box.prints(
        'SRV',
        'plain',
        `nslookup -type=SRV _tcp._tcp.${full}.`,
        new RegExp(`8080 first\\.${full}`),
      )
      t.equal(await box.sh('named', 'hostname; hostname -f'), `first\nfirst.${full}`)
    },
  },
  {
    title: "pods that take port 53 of their node leave the cluster's DNS working",
    async run(box) {
      const { name: nodeName, ip = '' } = box.nodes[0] ?? {}
      const { clusterIP = '' } = (await box.service('web')).spec
      const ports = [{ containerPort: 8080, hostPort: 53, protocol: 'UDP' as const }]
      const listen = `socat TCP-LISTEN:53,fork,reuseaddr SYSTEM:'echo host' & ${IDLE}`
      await Promise.all([
        box.server('mapped', { nodeName }, 'mapped', { ports }),
        box.start('host', { ...AS_ROOT, nodeName, hostNetwork: true, containers: [shell(listen)] }),
        box.start('client', { nodeName }),
      ])
      const both = `${ask(ip, 53, 'UDP')}; ${ask(ip, 53)}`
      await box.prints('both pods answer', 'client', both, 'mapped\nhost')
      await box.prints('DNS over UDP', 'client', resolved('web'), clusterIP)
      const overTcp = `export RES_OPTIONS=use-vc; ${resolved('web')}`
      await box.prints('DNS over TCP', 'client', overTcp, clusterIP)
    },
  },
  {
    title: 'dnsPolicy None takes servers and search list from dnsConfig',
    async run(box, t) {
      const dnsConfig = {
        nameservers: ['127.0.0.53'],
        searches: ['example.com'],
        options: [{ name: 'ndots', value: '2' }],
      }
      await box.start('own', { dnsPolicy: 'None', dnsConfig })
      t.equal(
        await box.sh('own', 'sort /etc/resolv.conf'),
        'nameserver 127.0.0.53\noptions ndots:2\nsearch example.com',
      )
    },
  },
]

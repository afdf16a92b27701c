// Traffic between the nodes, through real firewalls and beside real network managers.
import { followDoctor, problemsOf } from './doctor.ts'
import { ADDRESSES, onBoth } from './machines.ts'
import { apply, podOf, serviceOf } from './objects.ts'
import type { PairStep } from './step.ts'
import { checkWays, IN_WEB_POD } from './ways.ts'

/** What `ip route get` says of each path. */
const ROUTES = {
  routes: 'via 192.168.50.1[12] dev eth0',
  vxlan: 'dev keelson-vxlan',
  wireguard: 'dev keelson-wg',
}
const OTHER_POD = { m1: '10.244.1.2', m2: '10.244.0.2' }
const INSTALL_WIREGUARD = 'apt-get install -y --no-install-recommends wireguard-tools'
const LAN_NAMES = ['nas', 'db.corp.local', 'www.lan.test']

function pathStep(path: keyof typeof ROUTES): PairStep {
  return {
    name: path,
    title: `traffic passes by each way with pod-network=${path}`,
    async run(t, pair) {
      const choose = `keelson settings set pod-network=${path}`
      if (path === 'wireguard') {
        const refusal = await pair.m1.run(`${choose} 2>&1 || true`)
        t.match(refusal, 'install wireguard-tools, and restart Keelson')
        await onBoth(pair, (vm) => vm.run(`${INSTALL_WIREGUARD}; systemctl restart keelson`))
      }
      await pair.m1.run(`retry ${choose}`)
      await onBoth(pair, async (vm, name) => {
        t.comment(`${name}: ${(await followDoctor(vm)).join('\n')}`)
        await vm.run(`has_route() { ip route get ${OTHER_POD[name]} | grep '${ROUTES[path]}'; }
          retry has_route`)
      })
      await checkWays(t, pair)
      if (path === 'wireguard') {
        t.match(await pair.m2.run('lsmod; wg show all transfer'), /^wireguard [^]*\t[1-9]\d{4,}\t/m)
      }
      await pair.m1.run('keelson settings set pod-network=auto')
    },
  }
}

const reloads: PairStep = {
  name: 'reloads',
  title: 'traffic passes after the firewalls and network managers restart',
  async run(t, pair) {
    await Promise.all([
      pair.m1.run(
        'firewall-cmd --reload; systemctl restart firewalld NetworkManager; nm-online -s',
      ),
      pair.m2.run('ufw reload; systemctl restart systemd-networkd systemd-resolved'),
    ])
    await checkWays(t, pair)
    await pair.m1.run('nmcli connection up lan')
    await checkWays(t, pair)
    t.strictSame(await problemsOf(pair.m2), [])
  },
}

const resolver: PairStep = {
  name: 'resolver',
  title: "pods find the LAN's names that systemd-resolved withholds, also without its stub",
  async run(t, { m1, m2 }) {
    const records = LAN_NAMES.map((name) => `--host-record=${name},192.168.50.7`).join(' ')
    await m1.run(`firewall-cmd --add-service=dns
      systemd-run --quiet --unit=lan-dns dnsmasq --keep-in-foreground --no-resolv --local=/#/ \\
        --bind-interfaces --listen-address=${ADDRESSES.m1} ${records}`)
    const lookUp = (names: readonly string[]) =>
      m2.run(`sleep 3; for name in ${names.join(' ')}; do
        ${IN_WEB_POD} /bin/nslookup -type=a $name. | grep -o '192.168.50.7\\|NXDOMAIN' || true; done`)
    await m2.run(`resolvectl dns eth0 ${ADDRESSES.m1}; resolvectl llmnr eth0 no`)
    t.equal(await lookUp(['nas', 'db.corp.local']), '192.168.50.7\n192.168.50.7')
    t.equal(await lookUp(['absent']), 'NXDOMAIN')

    // Users turn the stub off to free port 53 for a DNS server of their own.
    await m2.run(`mkdir /run/systemd/resolved.conf.d
      printf '[Resolve]\\nDNSStubListener=no\\n' >/run/systemd/resolved.conf.d/no-stub.conf
      systemctl restart systemd-resolved; resolvectl dns eth0 ${ADDRESSES.m1}`)
    t.equal(await lookUp(['www.lan.test']), '192.168.50.7')
    await m2.run(`rm -r /run/systemd/resolved.conf.d; resolvectl revert eth0
      systemctl restart systemd-resolved`)
    await m1.run('systemctl stop lan-dns; firewall-cmd --remove-service=dns')
  },
}

const sctp: PairStep = {
  name: 'sctp',
  title: 'a NetworkPolicy lets one SCTP port through a Service, and blocks another',
  async run(t, { m1 }) {
    const serve = (port: number) => `socat SCTP-LISTEN:${port},fork SYSTEM:'echo open'`
    const ports = [7001, 7002].map((port) => ({ name: `p${port}`, port, protocol: 'SCTP' }))
    const labels = { app: 'sctp' }
    const policy = {
      apiVersion: 'networking.k8s.io/v1',
      kind: 'NetworkPolicy',
      metadata: { name: 'sctp' },
      spec: {
        podSelector: { matchLabels: labels },
        ingress: [{ ports: [{ port: 7001, protocol: 'SCTP' }] }],
      },
    }
    const call = (port: number) =>
      `kubectl exec web-m1 -- timeout 5 socat -u SCTP-CONNECT:sctp:${port} -`
    const pod = podOf('sctp', 'm2', `${serve(7001)} & ${serve(7002)}`, { labels })
    await m1.run(apply(pod, serviceOf('sctp', { selector: labels, ports })))
    t.equal(await m1.run(`retry ${call(7002)}`), 'open', 'without a policy')
    await m1.run(`${apply(policy)}
      is_blocked() { ! ${call(7002)}; }; retry is_blocked`)
    t.equal(await m1.run(call(7001)), 'open')
    await m1.run('kubectl delete pod/sctp service/sctp networkpolicy/sctp')
  },
}

export const NETWORK: readonly PairStep[] = [
  pathStep('routes'),
  pathStep('vxlan'),
  pathStep('wireguard'),
  reloads,
  resolver,
  sctp,
]

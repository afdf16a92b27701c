// A k3s with what the plain likeness lacks, and real ones have: Docker's firewall, images from a
// registry, an agent that calls its server by an alias, and names that only `k3s-serving` has.
import { createServer } from 'node:http'
import { test, type Test } from 'tap'
import { GATEWAY_IP } from '../../../src/local/up/lan/addresses.ts'
import type { ChaosHost } from '../../../src/verify/chaos/machines/chaos-host.ts'
import { DISK_FLAGS } from '../../harness/machines.ts'
import { needsNodes } from '../../harness/nodes.ts'
import { PublicRegistry } from '../../harness/public-registry.ts'
import { asAdmin, retryStep, type OldCluster } from './old/cluster.ts'
import { putFiles } from './old/hosts.ts'
import { DATA } from './old/k3s-programs.ts'
import { startK3s } from './old/k3s.ts'
import { problemsIn, PROGRAMS, takeover } from './shop.ts'

const REGISTRY = `${GATEWAY_IP}:5001`

/** Serves `app:1` for several platforms, of which a node pulls only its own. */
async function serveRegistry(t: Test, { lan }: OldCluster): Promise<PublicRegistry> {
  const images = [{ name: 'app:1', cmd: ['sleep', 'inf'] }]
  const registry = await PublicRegistry.create(t, { hosts: [REGISTRY], images })
  const server = createServer(registry.handler)
  await lan.listen(5001, (socket) => server.emit('connection', socket))
  return registry
}

void test(
  'a k3s takeover handles a firewall, registry images and server aliases',
  await needsNodes('kine', ...PROGRAMS),
  async (t) => {
    const cluster = await startK3s('sqlite', ['server', 'agent'])
    t.teardown(cluster.stop)
    const [server, agent] = cluster.hosts as [ChaosHost, ChaosHost]
    const kubectl = (line: string) => asAdmin(cluster, `kubectl ${line}`)
    const registry = await serveRegistry(t, cluster)
    const etc = `${DATA}/agent/etc`
    await putFiles(agent, {
      [`${etc}/containerd/certs.d/${REGISTRY}/hosts.toml`]: `[host."http://${REGISTRY}"]`,
      [`${etc}/containerd/config.toml.tmpl`]: '',
      [`${etc}/k3s-agent-load-balancer.json`]: JSON.stringify({
        ServerAddresses: [`${server.machine.ip}:6443`],
      }),
      // The certificate has no such address, as it need not have for k3s's agent.
      '/etc/systemd/system/k3s-agent.service.env': "K3S_URL='https://192.0.2.1:6443'\n",
    })
    await server.shell(`ip address add 192.0.2.1/32 dev lo
    openssl req -x509 -newkey ed25519 -nodes -keyout /run/key -out /run/crt -subj /CN=k3s \\
      -addext 'subjectAltName=DNS:gathered.example,DNS:not!a!name'`)
    await agent.shell(`ip route add 192.0.2.1 via ${server.machine.ip}`)
    await kubectl('-n kube-system create secret generic k3s-serving --from-file=tls.crt=/run/crt')
    const onAgent = `--overrides='{"spec": {"nodeName": "agent", "terminationGracePeriodSeconds": 0}}'`
    await retryStep('pods can be made', () =>
      kubectl(`run tag ${onAgent} --image=${REGISTRY}/app:1`),
    )
    await kubectl(`run digest ${onAgent} --image=${REGISTRY}/app@${registry.digests[0]}`)
    await kubectl('wait pod/tag pod/digest --for=condition=Ready --timeout=120s')
    registry.isDown = true

    await agent.shell('iptables -P FORWARD DROP')
    const check = await takeover(agent, ['check'])
    t.match(problemsIn(check).join(), /does not read .*config.toml.tmpl/)
    const blockers = check.findings.filter(({ level }) => level === 'failure')
    t.match(blockers, { length: 1, 0: { code: 'FirewallBlocksPods' } })
    await agent.shell(`${blockers[0]?.remedy}`.replace(/^run /, '').replaceAll('sudo ', ''))

    const moves = cluster.hosts.map((host) => takeover(host, ['--yes', ...DISK_FLAGS]))
    for (const outcome of await Promise.all(moves)) t.ok(outcome.ok, problemsIn(outcome).join('\n'))
    t.match(JSON.stringify(await moves[0]), /k3s's kubeconfig works until 2\d{3}-/)
    t.match(await kubectl('--tls-server-name=gathered.example get --raw=/version'), /keelson/)
    for (const pod of ['tag', 'digest']) {
      t.match(await kubectl(`exec ${pod} -- nslookup -type=a server.`), server.machine.ip)
    }

    await t.test(
      'a backup after a takeover can restore Secrets that k3s had encrypted',
      async (t) => {
        await kubectl('create namespace shop')
        await kubectl('-n shop create secret generic login --from-literal=word=kept')
        await server.shell('echo example >/run/password')
        const place = [`${cluster.dir}/backups`, '--password-file=/run/password']
        await server.keelson(['backup', '--no-volumes', `--to=${place[0]}`, ...place.slice(1)])
        await kubectl('-n shop delete secret login')
        await server.keelson(['restore', 'namespace', 'shop', `--from=${place[0]}`, '--yes'])
        const word = () => kubectl('-n shop get secret login -o jsonpath={.data.word}')
        t.equal(atob(await word()), 'kept')

        await server.keelson(['reset', '--yes'])
        const restore = ['restore', 'machine', ...place, '--install', '--no-volumes', ...DISK_FLAGS]
        await t.rejects(server.keelson(restore), /is like k3s, and this machine has .*config.yaml/)
        await server.keelson([...restore, '--like=k3s', '--k3s-config=none'])
        const own = `kubectl --kubeconfig=/var/lib/keelson/machine/admin.kubeconfig`
        t.equal(
          await asAdmin(cluster, `${own} -n shop get secret login -o jsonpath={.data.word}`),
          btoa('kept'),
        )
      },
    )
  },
)

// Machines that have no IPv4 address, from `init` to `reset`.
import { test } from 'tap'
import { IMAGE, PATIENCE_MS, writeImage } from '../../harness/contents.ts'
import { needsNodes } from '../../harness/nodes.ts'
import { until } from '../../harness/until.ts'
import { NODE_FLAGS, startHosts } from '../../harness/machines.ts'
import { onRouter } from './network-shapes.ts'
import { BRIDGE } from '../../../src/local/up/lan/addresses.ts'

const PODS = 'fd00:10:244::/56'
const API = 'fd00:10:243::200'
const WAIT = `--timeout=${PATIENCE_MS}ms`
const STATE = `ip -brief link; ip -oneline address; ip -6 route show table all | grep -v anycast
ip -6 rule; ip6tables -t nat -S; nft list tables | grep keelson || :`

/** A pod that answers with its node's name, also at a hostPort. */
function podOn(nodeName: string): string {
  const command = ['nc', '-ll', '-p', '80', '-e', 'echo', nodeName]
  const ports = [{ containerPort: 80, hostPort: 8080 }]
  const containers = [{ name: 'main', image: IMAGE, command, ports }]
  const metadata = { name: nodeName, labels: { app: nodeName } }
  const spec = { nodeName, containers, terminationGracePeriodSeconds: 0 }
  return JSON.stringify({ apiVersion: 'v1', kind: 'Pod', metadata, spec })
}

void test(
  'a cluster runs on IPv6-only machines from init to reset',
  await needsNodes('ip6tables'),
  async (t) => {
    const addHost = await startHosts(t, { privateCidrs: [PODS] })
    const [first, second] = [await addHost('first'), await addHost('second')]
    const hosts = [first, second]
    const { kubectl } = first
    const init = (...flags: string[]) => first.keelson('init', '--install', ...NODE_FLAGS, ...flags)

    await t.test(
      "init refuses pod CIDRs that do not fit the machine's IPv6 addresses and routes",
      async (t) => {
        await t.rejects(init(`--cluster-cidr=${PODS}`), /pass --node-ip with an IPv6 address first/)
        await t.rejects(
          init('--cluster-cidr=fd00:10:243::/56'),
          /overlaps the route to fd00:10:243::/,
        )
        await second.shell('ip -6 route delete default')
        const dual = ['init', `--cluster-cidr=10.244.0.0/16,${PODS}`]
        await t.rejects(
          second.keelson(...dual),
          /no default IPv6 route; pass --node-ip 10.243.0.12,/,
        )
        await second.shell('ip -6 route add default via fd00:10:243::1')
      },
    )

    await Promise.all(hosts.map((host) => host.shell('ip -4 address flush dev eth0')))
    const before = await Promise.all(hosts.map((host) => host.shell(STATE)))

    await t.test(
      'pods on two IPv6-only members reach each other through a Service name',
      async (t) => {
        const withApi = (ip: string) => init(`--cluster-cidr=${PODS}`, `--api-address=${ip}`)
        await t.rejects(withApi('fd00:10:243::12'), /is in use by another host/)
        await withApi(API)
        const line = (await first.keelson('token', 'create', '--control-plane')).split(' ').slice(1)
        await second.keelson(
          ...line.map((word) => word.replaceAll("'", '')),
          '--install',
          ...NODE_FLAGS,
        )
        await kubectl('create namespace shop')
        await kubectl(`wait serviceaccount/default --for=create ${WAIT}`)
        for (const host of hosts) {
          await host.keelson('image', 'load', await writeImage(host.machine.dir))
          await kubectl('create -f -', podOn(host.machine.name))
        }
        await kubectl(`wait pod --all --for=condition=Ready ${WAIT}`)
        await kubectl('expose pod/second --port=80')
        const ask = () =>
          kubectl('exec first -- nc -w1 second.shop.svc.cluster.local 80').catch(String)
        await until('the Service answers', async () => (await ask()) === 'second', PATIENCE_MS)
        t.equal(await first.shell('busybox nc -w5 fd00:10:243::12 8080'), 'second', 'a hostPort')
        t.equal(
          await kubectl('get -n=default svc/kubernetes -o=jsonpath={..clusterIP}'),
          'fd00:10:96::1',
        )
        t.match(JSON.parse(await second.keelson('doctor', '--output=json')), { ok: true })

        t.match(await first.shell('ip -6 route show proto 107'), 'via fd00:10:243::12 dev eth0')
        await onRouter(
          second,
          `nft "add table bridge cloud
      add chain bridge cloud forward { type filter hook forward priority 0; }
      add rule bridge cloud forward ip6 daddr ${PODS} drop"`,
        )
        const hasTunnel = async () => /vxlan/.test(await first.shell('ip -6 route show proto 107'))
        await until('a tunnel replaces the route that the network drops', hasTunnel, PATIENCE_MS)
        await until(
          'the Service answers again',
          async () => (await ask()) === 'second',
          PATIENCE_MS,
        )
      },
    )

    await t.test(
      'after its holder restarts, the virtual API address is announced to IPv6 neighbours',
      async (t) => {
        const holds = async (host: typeof first) => (await host.shell('ip address')).includes(API)
        // Only an advertisement can correct an entry that is never used.
        await onRouter(
          first,
          `ip neigh replace ${API} lladdr 02:00:00:00:00:01 nud stale dev ${BRIDGE}`,
        )
        const holder = (await holds(first)) ? first : second
        await holder.shell(`${holder.bin}/systemctl stop; ${holder.bin}/systemctl start`)
        const isTold = async () =>
          /lladdr (?!02:00:00:00:00:01)/.test(await onRouter(first, `ip neigh show ${API}`))
        await until('the router knows the holder', isTold, PATIENCE_MS)
        const answers = () => kubectl('get nodes').then(Boolean, () => false)
        await until('the API answers', answers, PATIENCE_MS)
        t.match(await kubectl('config view'), `[${API}]:6443`)
      },
    )

    await t.test('reset restores the network state of IPv6-only hosts', async (t) => {
      await Promise.all(hosts.map((host) => host.keelson('reset', '--yes')))
      t.same(await Promise.all(hosts.map((host) => host.shell(STATE))), before)
    })
  },
)

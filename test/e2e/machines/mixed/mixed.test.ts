// Power cuts and new addresses in a cluster that combines the optional parts of a set-up.
import { test, type Test } from 'tap'
import type { Host } from '../../../harness/machines.ts'
import { needsNodes } from '../../../harness/nodes.ts'
import { eventually } from '../../../harness/until.ts'
import { API_ADDRESS, checkAnswers, read, startMixedCluster, write } from './cluster.ts'
import type { MixedCluster } from './cluster.ts'

const CONFIG = '/etc/keelson/config.yaml'

type Scenario = (t: Test, cluster: MixedCluster) => Promise<void>

function systemctl(host: Host, verb: 'start' | 'stop'): Promise<string> {
  return host.shell(`${host.bin}/systemctl ${verb}`)
}

/** Replaces the IPv4 address under the running service, as a DHCP client does. */
async function renumber(host: Host, ip: string): Promise<void> {
  await host.shell(`ip -4 address flush dev eth0; ip address add ${ip}/24 dev eth0
    ip route replace default via 10.243.0.1`)
}

async function restart(host: Host, nodeIp?: string): Promise<void> {
  await systemctl(host, 'stop')
  if (nodeIp !== undefined) await host.shell(`echo 'node-ip: ${nodeIp}' >>${CONFIG}`)
  await systemctl(host, 'start')
}

/** Waits until `witness` knows a member by this address. */
async function untilListed(host: Host, ip: string, witness: Host): Promise<void> {
  const entry = `${host.machine.name}, https://${ip}:2380, https://${ip}:2379`
  await eventually(`the store lists ${entry}`, async () =>
    (await witness.keelson('member', 'list')).includes(entry),
  )
}

const SCENARIOS: Readonly<Record<string, Scenario>> = {
  async 'after a power cut of the leader, all Services avoid its pods until it is back'(
    t,
    { first, second, servers },
  ) {
    const holdsApi = (await first.shell('ip -4 address')).includes(API_ADDRESS)
    const [leader, survivor] = holdsApi ? [first, second] : [second, first]
    await leader.cutPower()
    await write(survivor, 'without-leader')
    await checkAnswers(t, survivor, [survivor])
    await leader.machine.start()
    for (const host of servers) await checkAnswers(t, host, servers)
  },

  async 'after a power cut of all machines, the vote-only member supplies the last write'(
    t,
    { first, second, box, servers },
  ) {
    await second.cutPower()
    await write(first, 'only-on-first-and-box')
    await Promise.all([first.cutPower(), box.cutPower()])
    await Promise.all([second.machine.start(), box.machine.start()])
    t.equal(await read(second), 'only-on-first-and-box')
    await checkAnswers(t, second, [second])
    await first.machine.start()
    for (const host of servers) await checkAnswers(t, host, servers)
  },

  async 'each member can change its address, also to one that another member has given up'(
    t,
    { first, second, box, servers },
  ) {
    await renumber(second, '10.243.0.72')
    await restart(second)
    await eventually('the member says what to do', () =>
      /does not have the member's address 10\.243\.0\.12; .*node-ip/.test(second.log()),
    )
    await restart(second, '10.243.0.72')
    await untilListed(second, '10.243.0.72', first)

    // The quorum now needs the member that moves, which must lead because it has the last write.
    await systemctl(second, 'stop')
    await write(first, 'before-the-move')
    await systemctl(box, 'stop')
    await renumber(first, '10.243.0.71')
    await restart(first)
    await systemctl(second, 'start')
    await untilListed(first, '10.243.0.71', second)

    // This member has missed the last change, and finds only one peer at a known address.
    await renumber(box, second.machine.ip)
    await restart(box, second.machine.ip)
    await untilListed(box, second.machine.ip, first)

    for (const host of servers) await checkAnswers(t, host, servers)
    t.match(await first.kubectl('exec plain-second -- hostname'), 'second')
    t.match(await second.kubectl('exec plain-first -- hostname'), 'first')
    await eventually('the Service kubernetes has only the new addresses', async () => {
      const slice = 'get -n=default endpointslice/kubernetes -o=jsonpath={..addresses[*]}'
      return (await first.kubectl(slice)) === '10.243.0.71 10.243.0.72'
    })
    for (const host of [first, second, box]) {
      await t.resolves(
        eventually('doctor passes', () => host.keelson('doctor')),
        `doctor passes on ${host.machine.name}`,
      )
    }
    await systemctl(first, 'stop')
    await write(second, 'at-new-addresses')
    await systemctl(first, 'start')
    await systemctl(second, 'stop')
    t.equal(await read(first), 'at-new-addresses', 'each pair of members is a quorum')
  },
}

void test(
  'a dual-stack cluster with a tunnel, the mesh and a vote-only member survives disruptions',
  await needsNodes('ip6tables', 'haproxy', 'arping', 'conntrack'),
  async (t) => {
    const cluster = await startMixedCluster(t)
    const { first, second, box, servers } = cluster
    for (const family of ['-4', '-6']) {
      t.match(await first.shell(`ip ${family} route show proto 107`), 'dev keelson-vxlan')
    }
    t.match(await first.kubectl('get pod/mesh-first'), '2/2', 'the pod has a sidecar')
    await checkAnswers(t, first, servers)
    const pattern = new RegExp(process.env['SCENARIO'] ?? '')
    for (const [title, scenario] of Object.entries(SCENARIOS)) {
      if (pattern.test(title)) await t.test(title, (t) => scenario(t, cluster))
    }
    if (t.passing()) return
    for (const host of [first, second, box]) {
      t.comment(host.machine.name, host.log().split('\n').slice(-60).join('\n'))
    }
  },
)

import type { Test } from 'tap'
import { familyOf, type IpAddressFamily } from '../../../../src/base/net/addresses.ts'
import type { PodCluster } from '../../../harness/index.ts'
import { SCENARIO_IMAGES } from '../images.ts'
import { ask } from '../pod-box.ts'
import { casesFor, intoA, space } from '../policies/cases.ts'
import { Grid } from '../policies/grid.ts'
import { runScenarios, SCENARIOS } from '../run-scenarios.ts'
import { clusterFor, needsNodes } from '../../../harness/nodes.ts'
import { control } from '../set-up.ts'
import { ADDON_IMAGES, addonScenarios } from './addons.ts'
import { familyScenarios, nodeIps } from './scenarios.ts'

type Check = (t: Test, grid: Grid, cluster: PodCluster) => Promise<void>

const ipv6Of = (grid: Grid, name: string): string =>
  grid.member(name).ips.find((ip) => familyOf(ip) === 'IPv6') ?? ''

async function admitOnlyY(t: Test, grid: Grid): Promise<void> {
  await grid.setPolicies({ x: [intoA({ from: [space('y')] })] })
  const wrong = await grid.mismatches(({ from, to }) => to === 'x/a' && !from.startsWith('y'))
  t.same(wrong, [], 'x/a admits only y')
}

const matrix: Check = async (t, grid) => {
  t.same(await grid.mismatches(() => false), [], 'all is open at first')
  for (const { title, policies, denies } of casesFor((name) => grid.member(name).ips)) {
    await grid.setPolicies(policies)
    if (!t.same(await grid.mismatches(denies), [], title)) return
  }
}

/** x/a, y/b and z/a are on one node. */
const detours: Check = async (t, grid) => {
  const x = grid.box('x')
  const target = ipv6Of(grid, 'x/a')
  const friend = ipv6Of(grid, 'y/b')
  const linkLocal = /fe80:[\da-f:]+/.exec(await x.sh('a', 'ip -6 address show dev eth0'))?.[0]
  const own = `bind=[${ipv6Of(grid, 'z/a')}],so-bindtodevice=eth0`
  const ways = {
    forged: `[${target}]:80,bind=[${friend}],ip-freebind`,
    multicast: `[ff02::1]:80,${own}`,
    'link-local': `[${linkLocal}]:80,${own}`,
  }
  const send = async (word: string): Promise<string[]> => {
    const script = Object.entries(ways).map(
      ([way, address]) => `printf ${word}-${way} | socat -u - UDP6-SENDTO:${address}`,
    )
    t.equal(await grid.box('z').sh('a', script.join('\n')), '')
    return (await grid.probe('x/a', [])).received.filter((text) => text.startsWith(word)).toSorted()
  }
  await grid.setPolicies({})
  t.same(await grid.mismatches(() => false), [], 'all is open')
  t.same(await send('before'), ['before-link-local', 'before-multicast'], 'none is forged')
  await admitOnlyY(t, grid)
  t.same(await send('after'), [], 'no datagram arrives')
}

const removals: Check = async (t, grid, cluster) => {
  const box = grid.box('x')
  const onNode = (script: string) => control(cluster, 'exec', 'node-1', '--', 'sh', '-c', script)
  const ports = [{ containerPort: 8080, hostPort: 24_000 }]
  await box.server('mapped', { nodeName: 'node-1' }, 'mapped', { ports })
  await box.service('mapped', { ipFamilies: ['IPv6'] })
  const asks = [ask('mapped.x', 80), ...(await nodeIps(box)).map((ip) => ask(ip, 24_000))]
  const answers = asks.map(() => 'mapped').join('\n')
  for (const removal of [
    'true',
    'nft flush ruleset',
    'ip link del cni0; ip -6 route flush proto 107',
  ]) {
    await onNode(removal)
    await grid.box('y').prints(`DNS and a Service after ${removal}`, 'b', asks[0] ?? '', 'mapped')
    await grid.box('y').prints('and a hostPort from another node', 'a', asks.join(';'), answers)
    await admitOnlyY(t, grid)
  }
}

const CHECKS: Readonly<Record<string, Check>> = {
  'each NetworkPolicy is enforced in every IP family': matrix,
  'forged source, multicast and link-local addresses do not bypass a NetworkPolicy': detours,
  'the node agent restores network state that another program removes': removals,
}

/** Tests addresses, add-ons and network policies on two nodes of `up`. */
export async function runFamilies(
  t: Test,
  families: readonly IpAddressFamily[],
  upFlags: readonly string[],
): Promise<void> {
  const suiteTitle = `pods, Services, add-ons and NetworkPolicies work with ${upFlags.join(' ')}`
  void t.test(
    suiteTitle,
    await needsNodes('etcd', 'ip6tables', 'haproxy', 'helm', 'rsync'),
    async (t) => {
      const images = [...SCENARIO_IMAGES, ...ADDON_IMAGES]
      const spec = { agents: 'keelson', nodes: 2, images, upFlags } as const
      const cluster = await clusterFor(t, spec)
      const common = SCENARIOS.filter(({ usesAddresses }) => usesAddresses === true)
      await runScenarios(t, cluster, [
        ...addonScenarios(families, cluster),
        ...common,
        ...familyScenarios(families),
      ])
      await t.test(
        "NetworkPolicies are enforced in each of the cluster's IP families",
        async (t) => {
          const grid = await Grid.start(t, cluster)
          for (const [title, check] of Object.entries(CHECKS)) {
            await t.test(title, (t) => check(t, grid, cluster))
          }
        },
      )
    },
  )
}

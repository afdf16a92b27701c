import { setTimeout as wait } from 'node:timers/promises'
import { ENTRANCES, type AvailabilityProbe } from '../../../src/verify/chaos/machines/budgets.ts'
import type { ChaosHost } from '../../../src/verify/chaos/machines/chaos-host.ts'
import { httpGet } from '../../../src/verify/chaos/machines/http-get.ts'
import { ChaosMachineCluster } from '../../../src/verify/chaos/machines/chaos-machine-cluster.ts'
import { SHOP } from '../../../src/verify/chaos/machines/workloads.ts'
import { failures, Shop } from '../../e2e/machines/shop.ts'
import type { Progress } from '../compare.ts'
import { median, type Figures } from '../figures.ts'
import { KEYS } from '../load/loads.ts'
import { atMost, type Mark } from '../marks.ts'
import type { ClusterBench } from './compare.ts'
import { cutUpstreamNodes } from './upstream-failover.ts'

/** Longer than twice the target, and too short for the Node to change. */
const OFF_MS = 10_000
const POLL_MS = 100
const BOOT_MS_MAX = 400_000
const TRAFFIC = ['service', 'balancer', 'ingress'] as const

const GENTLE: Readonly<Record<string, (host: ChaosHost, shop: Shop) => Promise<unknown>>> = {
  'restart of the service': (host) => host.shell('systemctl stop keelson; systemctl start keelson'),
  upgrade: (host) => host.keelson(['upgrade']),
  drain: (host, shop) => shop.drain(host),
}

function within(must: number, aim: number): Record<string, Mark> {
  return { available: { ...atMost(must), aim }, worst: atMost(2 * must) }
}

/** `npm run bench -- --failover`. */
export const FAILOVER: ClusterBench = {
  method:
    'Three machines with a web pod each. Ten new connections a second to each address, with a ' +
    'limit of 2 s. A power cut counts until the last failed one began. It hits the holder of ' +
    "the address, and for the Service both holders in turn. Kubernetes' control plane is not hit.",
  cases: [
    ...TRAFFIC.map((one) => ({ name: `power cut: ${ENTRANCES[one]}`, marks: within(3, 1) })),
    ...['return', ...Object.keys(GENTLE)].map((name) => ({ name, marks: { failed: atMost(0) } })),
    { name: 'boot of all: Ingress', marks: within(8, 4) },
  ].map((one) => ({ ...one, members: 3, keys: KEYS })),
  async measure(etcd, rounds, progress) {
    if (etcd !== undefined) return [timesOf(await cutUpstreamNodes(etcd, rounds, progress))]
    const site = await ChaosMachineCluster.open()
    try {
      const shop = await Shop.start(site, progress)
      return [
        ...(await cutOne(shop, rounds, progress)),
        ...(await maintain(shop, rounds, progress)),
        await cutAll(shop, rounds, progress),
      ]
    } finally {
      await site.close()
    }
  },
}

async function cutOne(shop: Shop, rounds: number, progress: Progress): Promise<Figures[]> {
  const times = { service: [] as number[], balancer: [] as number[], ingress: [] as number[] }
  let failed = 0
  while (Math.min(times.balancer.length, times.ingress.length) < rounds) {
    const balancer = await shop.holderOf(SHOP.balancer)
    const ingress = await shop.holderOf(SHOP.ingress)
    const host = times.balancer.length <= times.ingress.length ? balancer : ingress
    const cut = failures(await shop.during(() => host.cutPower().then(() => wait(OFF_MS))), host)
    for (const entrance of TRAFFIC) {
      if ({ service: host, balancer, ingress }[entrance] !== host) continue
      const seconds = Math.max(0, ...secondsOf(cut.filter((one) => one.entrance === entrance)))
      times[entrance].push(seconds)
      progress(`power cut of ${host.name}: ${ENTRANCES[entrance]} ${seconds.toFixed(2)} s`)
    }
    const back = await shop.during(() => host.machine.start().then(() => shop.steady()))
    failed += count('return', failures(back, host), progress)
  }
  return [...TRAFFIC.map((entrance) => timesOf(times[entrance])), { failed }]
}

async function maintain(shop: Shop, rounds: number, progress: Progress): Promise<Figures[]> {
  const figures: Figures[] = []
  for (const [name, act] of Object.entries(GENTLE)) {
    let failed = 0
    for (let round = 0; round < rounds; round++) {
      const host = shop.site.hosts[round % shop.site.hosts.length] as ChaosHost
      const calls = await shop.during(async () => {
        await act(host, shop)
        // Nothing fails meanwhile, so only the stand-in's end shows that the agent is back.
        await host.shell('while nft list tables | grep -q keelson-dns; do sleep 0.5; done')
        await shop.steady()
      })
      failed += count(`${name} of ${host.name}`, failures(calls), progress)
    }
    figures.push({ failed })
  }
  return figures
}

async function cutAll(shop: Shop, rounds: number, progress: Progress): Promise<Figures> {
  const { hosts } = shop.site
  const times: number[] = []
  while (times.length < rounds) {
    await Promise.all(hosts.map((host) => host.cutPower()))
    await Promise.all(hosts.map(({ machine }) => machine.start()))
    const began = performance.now()
    const ask = () => httpGet(shop.site.lan.connect(SHOP.ingress, 80), '/', POLL_MS)
    while (!(await ask().catch(() => wait(POLL_MS)))) {
      if (performance.now() - began > BOOT_MS_MAX) throw new Error('the Ingress does not return')
    }
    times.push((performance.now() - began) / 1000)
    progress(`boot of all: ${times.at(-1)?.toFixed(2)} s`)
    await shop.steady()
  }
  return timesOf(times)
}

function count(subject: string, failed: readonly AvailabilityProbe[], progress: Progress): number {
  progress(`${subject}: ${failed.length} failed ${failed[0] ? JSON.stringify(failed[0]) : ''}`)
  return failed.length
}

function secondsOf(calls: readonly AvailabilityProbe[]): readonly number[] {
  return calls.map(({ atMs }) => atMs / 1000)
}

function timesOf(seconds: readonly number[]): Figures {
  return { available: median(seconds), worst: Math.max(...seconds) }
}

import { setTimeout as wait } from 'node:timers/promises'
import type { ChaosTcpProxy } from '../../../../src/verify/chaos/faults/chaos-tcp-proxy.ts'
import type { RunningCluster } from '../../../harness/store/running-cluster.ts'
import { startLoad } from '../load.ts'
import { endpointsOf, openProxy, startMembers } from '../members.ts'
import { combine } from '../outcome.ts'
import type { Run, Scenario } from '../scenario.ts'

const ONE_WAY_MS = 100
const LISTEN = '--listen-peer-urls='

async function openSlowProxy(run: Run): Promise<ChaosTcpProxy> {
  const proxy = await openProxy(run)
  proxy.set('forth', { delayMs: ONE_WAY_MS })
  proxy.set('back', { delayMs: ONE_WAY_MS })
  return proxy
}

/** Each member advertises a slow proxy to its peers. */
async function startFarMembers(run: Run): Promise<RunningCluster> {
  const proxies = await Promise.all([1, 2, 3].map(() => openSlowProxy(run)))
  const cluster = proxies.map(({ url }, at) => `m${at + 1}=${url}`).join()
  return startMembers(run, {
    adapt(command, at) {
      const proxy = proxies[at] as ChaosTcpProxy
      proxy.target = command.find((flag) => flag.startsWith(LISTEN))?.slice(LISTEN.length) ?? ''
      return [
        ...command.filter((flag) => !flag.startsWith('--initial-')),
        `--initial-cluster=${cluster}`,
        `--initial-advertise-peer-urls=${proxy.url}`,
      ]
    },
  })
}

export const LATENCY: readonly Scenario[] = [
  {
    title: '100 ms each way between members: puts, reads, watches and 200 leases at the followers',
    tolerance: { leasesLost: 0 },
    async play(run) {
      const cluster = await startFarMembers(run)
      const leader = await cluster.leader()
      const endpoints = endpointsOf(cluster.members.filter((member) => member !== leader))
      const loads = await Promise.all([
        startLoad(run, { workload: 'puts', endpoints, count: 20, valueBytes: 10_000 }),
        startLoad(run, { workload: 'gets', endpoints, count: 20 }),
        startLoad(run, { workload: 'watchers', endpoints, count: 10 }),
        startLoad(run, { workload: 'leases', endpoints, count: 200, connections: 20, ttl: 5 }),
      ])
      await wait(run.isFull ? 30_000 : 7000)
      return combine(...(await Promise.all(loads.map((load) => load.finish()))))
    },
  },
  {
    title: '100 ms each way between members, and the leader is killed',
    // The one put that is under way.
    tolerance: { refused: 1, leasesLost: 0 },
    async play(run) {
      const cluster = await startFarMembers(run)
      const leader = await cluster.leader()
      const endpoints = endpointsOf(cluster.members.filter((member) => member !== leader))
      const loads = await Promise.all([
        startLoad(run, { workload: 'puts', endpoints }),
        startLoad(run, { workload: 'leases', endpoints, count: 10 }),
      ])
      await wait(1000)
      await leader.end('SIGKILL')
      await wait(run.isFull ? 20_000 : 4000)
      return combine(...(await Promise.all(loads.map((load) => load.finish()))))
    },
  },
]

import { mkdir, writeFile } from 'node:fs/promises'
import { dirname, resolve } from 'node:path'
import { sleep } from '../../../../src/base/index.ts'
import type { Client } from '../../../../src/client/index.ts'
import { findProgram, realClock } from '../../../../src/os/index.ts'
import { method } from '../../../../src/proto/index.ts'
import { CONSOLE_PORT } from '../../../../src/console/process/loopback.ts'
import {
  ChaosMachineCluster,
  siteObstacle,
} from '../../../../src/verify/chaos/machines/chaos-machine-cluster.ts'
import { showGrowth } from '../../../../src/verify/chaos/soak/growth.ts'
import type { Measurement } from '../measurement.ts'
import { churn } from './churn.ts'
import { gaugesOf, type Gauges } from './gauges.ts'
import { passLeases, passStore } from './leadership.ts'
import { leakPage } from './page.ts'
import { findingsOf, PLANTED, trendsOf } from './trends.ts'

const DEFRAGMENT = method('etcdserverpb.Maintenance', 'Defragment')
const PROBE = new URL('probe.ts', import.meta.url).href
/** The console's process starts on first use. */
const VISIT_CONSOLE = `"$1" --eval "fetch('http://127.0.0.1:${CONSOLE_PORT}')"`
/** What is kept for a time depends on the rate of churn, so the rate has a limit. */
const ROUND_MS = 15_000
/**
 * By default, history and Events stay for an hour, and the log has up to 15,000 entries. Until they
 * reach these sizes, they would look like leaks.
 */
const MEMBER_FLAGS = [
  '--event-ttl=5m',
  '--server-flag=--auto-compaction-retention=5m',
  '--server-flag=--snapshot-count=1000',
  '--server-flag=--snapshot-catchup-entries=500',
]

/** Options of {@link measureLeaks}. */
export interface LeakOptions {
  readonly minutes: number
  readonly machines: number
  /** The HTML file that gets the drawings. The readings go beside it, as JSON. */
  readonly page: string
  readonly tell: (progress: string) => void
}

/** Churns a cluster of machines, and reads its figures after each round, when it is empty again. */
export async function measureLeaks(options: LeakOptions): Promise<Measurement> {
  const { minutes, machines, page, tell } = options
  const obstacle = findProgram('kubectl') === undefined ? 'install kubectl' : await siteObstacle()
  if (obstacle !== undefined) throw new Error(`cannot run machines: ${obstacle}`)
  const site = await ChaosMachineCluster.open()
  const samples: Gauges[] = []
  try {
    await site.install({ machines, preloads: [PROBE], memberFlags: MEMBER_FLAGS, tell })
    const [api, stores] = await Promise.all([site.api(), site.stores()])
    for (const member of site.members) await member.shell(VISIT_CONSOLE, process.execPath)
    const began = realClock.now()
    for (let ms = 0; ms < minutes * 60_000;) {
      await sleep(realClock, Math.max(0, samples.length * ROUND_MS - ms))
      const turn = samples.length % site.members.length
      await passStore(stores, turn)
      await passLeases(api, site.members[turn]?.name ?? '')
      samples.push(await runRound(site, stores, samples.length))
      ms = realClock.now() - began
      await mkdir(dirname(page), { recursive: true })
      await writeFile(page, leakPage(trendsOf(samples), samples.length, ms))
      await writeFile(page.replace(/(\.html)?$/, '.json'), JSON.stringify(samples))
      tell(`round ${samples.length} ended after ${Math.round(ms / 1000)} s`)
    }
  } finally {
    await site.close()
  }
  const trends = trendsOf(samples)
  return {
    name: `leaks in ${samples.length} rounds of churn, drawn in ${resolve(page)}`,
    columns: ['figure', 'first half', 'second half', 'growth'],
    rows: trends.map((trend) => [
      trend.name,
      trend.atHalf,
      trend.atEnd,
      showGrowth(trend) + (trend.name === PLANTED ? ', planted' : ''),
    ]),
    passed: findingsOf(trends).length === 0,
  }
}

async function runRound(
  { members, hosts }: ChaosMachineCluster,
  stores: readonly Client[],
  round: number,
): Promise<Gauges> {
  const member = members[round % members.length]
  if (member !== undefined) await churn(member, round)
  // LevelDB frees deleted data in steps that can be longer than half a run.
  for (const store of stores) await store.call(DEFRAGMENT, {}, { timeoutMs: 60_000 })
  const all: Gauges[] = []
  for (const host of hosts) all.push(await gaugesOf(host))
  return Object.fromEntries(all.flatMap((gauges) => Object.entries(gauges)))
}

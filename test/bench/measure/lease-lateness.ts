import { setTimeout as wait } from 'node:timers/promises'
import { prefix } from '../../../src/client/index.ts'
import { MeasuredCluster } from './measured-cluster.ts'
import type { Measurement } from './measurement.ts'

const LEASES_A_SECOND = 500
/** Above the minimum TTL, so that leases expire at the rate at which they were granted. */
const TTL_SECONDS = 5
/** The interval between batches of grants. */
const PACE_MS = 10
const GOAL_MS = 100
const KEYS = 'expiring/'

/**
 * Measures how late leases expire at 500 a second: the time from the end of the TTL, counted from
 * the grant's response, until a watcher sees the key deleted.
 */
export async function measureLeases(leases: number): Promise<Measurement> {
  const rows: (string | number)[][] = []
  for (const members of [1, 3]) {
    const late = await MeasuredCluster.with(members, (cluster) => latenesses(cluster, leases))
    const sorted = late.toSorted((a, b) => a - b)
    const at = (share: number): number =>
      Math.round(sorted[Math.ceil(share * sorted.length) - 1] ?? Number.NaN)
    rows.push([members, late.length, at(0.5), at(0.99), at(1), GOAL_MS])
  }
  return {
    name: `how late leases end, ${LEASES_A_SECOND} a second`,
    columns: ['members', 'ended', 'median ms', 'p99 ms', 'longest ms', 'goal of p99'],
    rows,
    passed: rows.every(([, ended]) => ended === leases),
  }
}

async function latenesses(cluster: MeasuredCluster, leases: number): Promise<readonly number[]> {
  await cluster.leader()
  const { client } = cluster
  const due = new Map<string, number>()
  const late: number[] = []
  const watch = client.watch(prefix(KEYS), { withoutPuts: true })
  await watch.started
  const granted = grantAll(cluster, leases, due)
  // The failure is thrown below.
  granted.catch(() => watch.close())
  for await (const message of watch) {
    if (message.type !== 'events') continue
    const now = performance.now()
    for (const { kv } of message.events) late.push(now - (due.get(kv.keyText) ?? Number.NaN))
    if (late.length >= leases) break
  }
  watch.close()
  await granted
  return late
}

/** Grants leases with one key each at a fixed rate, and records when each is due. */
async function grantAll(
  { client }: MeasuredCluster,
  leases: number,
  due: Map<string, number>,
): Promise<void> {
  const begun = performance.now()
  const grants: Promise<unknown>[] = []
  while (grants.length < leases) {
    const wanted = ((performance.now() - begun) / 1000) * LEASES_A_SECOND
    while (grants.length < Math.min(wanted, leases)) {
      const key = KEYS + grants.length
      const grant = client.lease.grant(TTL_SECONDS).then(({ id, ttl }) => {
        due.set(key, performance.now() + ttl * 1000)
        return client.put(key, '', { lease: id })
      })
      // `Promise.all` below throws the failure.
      grant.catch(() => {})
      grants.push(grant)
    }
    await wait(PACE_MS)
  }
  await Promise.all(grants)
}

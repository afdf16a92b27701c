import { spawn } from 'node:child_process'
import { setTimeout as wait } from 'node:timers/promises'
import { timed } from '../timing.ts'
import type { Client } from '../../../src/client/index.ts'
import { fillKeys, keyFor } from './fill-keys.ts'
import { MeasuredCluster } from './measured-cluster.ts'
import type { Measurement } from './measurement.ts'
import { MAIN } from '../../../src/os/program/program-path.ts'

/** The length of the baseline, and of the pauses before and after the revoke. */
const WINDOW_MS = 3000
const TTL_SECONDS = 3600
const VALUE_BYTES = 64
const GOAL_MS = 50

/** Measures the longest put and get while a lease with many watched keys is revoked. */
export async function measureRevoke(
  keys: number,
  program: string | undefined,
): Promise<Measurement> {
  const rows: (string | number)[][] = []
  for (const members of [1, 3]) {
    const look = async (cluster: MeasuredCluster): Promise<void> => {
      const { client } = cluster
      // The first revoke runs code that V8 has not compiled yet.
      for (const when of ['beside the first', 'beside the second']) {
        const { id } = await client.lease.grant(TTL_SECONDS)
        await fillKeys(client, keys, VALUE_BYTES, { lease: id })
        await wait(WINDOW_MS)
        const before = await longest(client, () => wait(WINDOW_MS))
        rows.push([members, 'before', ...before])
        rows.push([members, when, ...(await longest(client, () => revoke(cluster, id))), GOAL_MS])
      }
    }
    await MeasuredCluster.with(members, look, { program })
  }
  return {
    name: `longest put and get while a lease with ${keys} keys is revoked`,
    columns: ['members', 'when', 'put ms', 'get ms', 'goal ms'],
    rows,
    passed: true,
  }
}

/** Revokes a lease while a separate process watches its keys. */
async function revoke({ client, processes }: MeasuredCluster, lease: bigint): Promise<void> {
  const endpoint = processes.members[0]?.url ?? ''
  const keys = [keyFor(0), keyFor(999_999_999)]
  const watch = ['ctl', '--endpoints', endpoint, 'watch', ...keys]
  const watcher = spawn(process.execPath, [MAIN, ...watch], { stdio: 'ignore' })
  try {
    await wait(WINDOW_MS)
    await client.lease.revoke(lease)
    await wait(WINDOW_MS)
  } finally {
    watcher.kill()
  }
}

/** The longest put and get of two sequential loops that run until `work` is done. */
async function longest(client: Client, work: () => Promise<void>): Promise<[number, number]> {
  const ended = new AbortController()
  const time = async (call: () => Promise<unknown>): Promise<number> => {
    let most = 0
    while (!ended.signal.aborted) most = Math.max(most, await timed(call))
    return Math.round(most)
  }
  const times = Promise.all([time(() => client.put('other', '')), time(() => client.get('other'))])
  await work().finally(() => ended.abort())
  return times
}

import { sleep, type Random } from '../../base/index.ts'
import type { Client } from '../../client/index.ts'
import { method } from '../../proto/index.ts'
import { ignoreFaults } from './lease-load.ts'
import { OPERATION_TIMEOUT_MS } from './limits.ts'
import type { WorkloadContext } from './workload.ts'

const defragment = method('etcdserverpb.Maintenance', 'Defragment')
const OPTIONS = { timeoutMs: OPERATION_TIMEOUT_MS }

/** Defragments members and transfers leadership at random until `signal` aborts. */
export async function runUpkeep(
  client: Client,
  random: Random,
  { clock, thinkMs }: Pick<WorkloadContext, 'clock' | 'thinkMs'>,
  signal: AbortSignal,
): Promise<void> {
  while (!signal.aborted) {
    await sleep(clock, random.next() * 4 * thinkMs)
    const endpoint = client.endpoints[random.below(client.endpoints.length)] ?? ''
    if (random.below(2) === 0) {
      await ignoreFaults(client.call(defragment, {}, { ...OPTIONS, endpoint }))
    } else await ignoreFaults(handOver(client, random, endpoint))
  }
}

/** Asks `endpoint` to transfer leadership, which fails unless it is the leader. */
async function handOver(client: Client, random: Random, endpoint: string): Promise<void> {
  const members = await client.members({ ...OPTIONS, serializable: true })
  const { memberId } = await client.status(endpoint, OPTIONS)
  const others = members.filter(({ id, isLearner }) => id !== memberId && !isLearner)
  const target = others[random.below(Math.max(others.length, 1))]
  if (target !== undefined) await client.moveLeader(endpoint, target.id, OPTIONS)
}

import { prefix, type Client } from '../../client/index.ts'
import { method } from '../../proto/index.ts'
import { CtlError } from './ctl-error.ts'
import { quote } from './output/go-text.ts'
import type { PutLoadReport } from './put-load.ts'
import type { CommandContext } from './command-context.ts'

const defragmentMethod = method('etcdserverpb.Maintenance', 'Defragment')

/** Timeout for each cleanup call: delete, compact and defragment. */
const CLEANUP_MS = 30_000

/** Options shared by `check perf` and `check datascale`. */
export interface CtlCheckOptions {
  readonly prefix: string
  readonly clients: number
  readonly autoCompact: boolean
  readonly autoDefrag: boolean
}

/** Runs `load` under a prefix that must be empty, then deletes the keys that it wrote. */
export async function runCheck(
  ctl: CommandContext,
  ways: CtlCheckOptions,
  load: (clients: readonly Client[]) => Promise<PutLoadReport>,
): Promise<PutLoadReport> {
  const client = await ctl.client()
  const found = await client.range(prefix(ways.prefix), { limit: 1 })
  if (found.kvs.length > 0) {
    const hint = `Delete with 'etcdctl del --prefix ${ways.prefix}' first`
    throw new CtlError('badInput', `prefix ${quote(ways.prefix)} has keys. ${hint}`)
  }
  const opened = Array.from({ length: ways.clients }, () => ctl.connect())
  const connections = await Promise.all(opened)
  try {
    return await load(connections.map((connection) => connection.client))
  } finally {
    for (const connection of connections) connection.client.close()
    await cleanUp(ctl, client, ways)
  }
}

async function cleanUp(ctl: CommandContext, client: Client, ways: CtlCheckOptions): Promise<void> {
  const { revision } = await client.delete(prefix(ways.prefix), { timeoutMs: CLEANUP_MS })
  if (ways.autoCompact) {
    await ctl.say(`Compacting with revision ${revision}`)
    await client.compact(revision, { physical: true, timeoutMs: CLEANUP_MS })
    await ctl.say(`Compacted with revision ${revision}`)
  }
  if (!ways.autoDefrag) return
  for (const endpoint of await ctl.endpoints()) {
    await ctl.say(`Defragmenting ${quote(endpoint)}`)
    await ctl.call(defragmentMethod, {}, { endpoint, timeoutMs: CLEANUP_MS })
    await ctl.say(`Defragmented ${quote(endpoint)}`)
  }
}

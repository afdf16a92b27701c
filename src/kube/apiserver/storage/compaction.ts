import { errorText, sleep, type Clock, type Log } from '../../../base/index.ts'
import { compare, op, type Client } from '../../../client/index.ts'

/** As Kubernetes' own servers have it, so that they and these take turns. */
const KEY = 'compact_rev_key'

/** What is around a compaction. */
export interface CompactionWorld {
  readonly clock: Clock
  readonly log: Log
  readonly signal: AbortSignal
}

/** How often somebody has had his turn, and where the store was then. */
interface Seen {
  readonly turns: number
  readonly revision: number
}

/**
 * Has a store forget what is older than the interval, until the signal: etcd keeps all history by
 * itself, and refuses writes once that fills its quota. One of all servers does it each time.
 */
export async function compactHistory(
  client: Client,
  intervalMs: number,
  { clock, log, signal }: CompactionWorld,
): Promise<void> {
  let seen: Seen = { turns: 0, revision: 0 }
  while (!signal.aborted) {
    seen = await takeTurn(client, seen).catch((error: unknown) => {
      log.debug('the history of a store is compacted later', { error: errorText(error) })
      return seen
    })
    await sleep(clock, intervalMs, signal).catch(() => undefined)
  }
}

async function takeTurn(client: Client, { turns, revision }: Seen): Promise<Seen> {
  const turn = await client
    .txn()
    .if(compare.version(KEY).equals(turns))
    .then(op.put(KEY, String(revision)))
    .else(op.get(KEY))
    .commit()
  const [found] = turn.results
  if (!turn.succeeded) {
    const others = found?.type === 'range' ? found.kvs[0]?.version : undefined
    return { turns: others ?? 0, revision: turn.revision }
  }
  // Where nobody has ever done it, it is not known yet how long ago which revision was.
  if (revision > 0) await client.compact(revision)
  return { turns: turns + 1, revision: turn.revision }
}

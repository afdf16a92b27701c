import { op, prefix, type Client } from '../../../../src/client/index.ts'
import { repeat } from '../../timing.ts'
import { KEY_PREFIX, keyFor, valueFor } from '../fill-keys.ts'
import type { MeasuredCluster } from '../measured-cluster.ts'

/** A transaction stays below etcd's default limits of 128 operations and 1.5 MiB. */
const TXN_KEYS = 100
const TXN_BYTES = 512 * 1024
const IN_FLIGHT = 8
/** Consecutive puts go to keys this far apart. It is a prime, so that they reach every key. */
const STRIDE = 7919
const RUN_PUTS = 22
const TRIES = 5

/** The cluster under measurement, and what it holds. */
export interface FilledStore {
  readonly cluster: MeasuredCluster
  readonly keys: number
  readonly valueBytes: number
}

/** Puts all keys, and not in their order. It continues a fill that was interrupted. */
export async function fill(store: FilledStore): Promise<void> {
  const { count } = await store.cluster.client.range(prefix(KEY_PREFIX), { countOnly: true })
  if (count >= store.keys) return
  // The transactions that were in flight at an interruption may have left gaps.
  const from = Math.max(count - 10 * IN_FLIGHT * TXN_KEYS, 0)
  await putKeys(store, store.keys - from, (at) => from + at)
}

/**
 * Repeats a tenth of the fill's puts, in runs that are spread over its history. A run is long
 * enough that a compaction rewrites its pages. Each `tenth`, from 0 to 9, has other runs.
 */
export function scatterGarbage(store: FilledStore, tenth: number): Promise<void> {
  const runs = Math.floor(store.keys / (10 * RUN_PUTS))
  const startOf = (run: number): number => (10 * run + tenth) * RUN_PUTS
  return putKeys(
    store,
    runs * RUN_PUTS,
    (at) => startOf(Math.floor(at / RUN_PUTS)) + (at % RUN_PUTS),
  )
}

/** `placeOf` gives each put's place in the order of the fill. */
function putKeys(store: FilledStore, puts: number, placeOf: (at: number) => number): Promise<void> {
  const { cluster, keys, valueBytes } = store
  const stride = keys % STRIDE === 0 ? keys - 1 : STRIDE
  const txnKeys = Math.min(TXN_KEYS, Math.ceil(TXN_BYTES / valueBytes))
  return repeat(Math.ceil(puts / txnKeys), IN_FLIGHT, (txn) => {
    const first = txn * txnKeys
    const length = Math.min(txnKeys, puts - first)
    const numbers = Array.from({ length }, (_, at) => (placeOf(first + at) * stride) % keys)
    return putAll(cluster.client, numbers, valueBytes)
  })
}

/** A fill may overload a slow disk, so a failed transaction is repeated. */
async function putAll(
  client: Client,
  numbers: readonly number[],
  valueBytes: number,
): Promise<void> {
  const txn = client
    .txn()
    .then(...numbers.map((at) => op.put(keyFor(at), valueFor(at, valueBytes))))
  for (let attempt = 1; ; attempt++) {
    try {
      await txn.commit()
      return
    } catch (error) {
      if (attempt === TRIES) throw error
    }
  }
}

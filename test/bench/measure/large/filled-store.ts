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
  await putKeys(store, Math.max(count - 10 * IN_FLIGHT * TXN_KEYS, 0), 1)
}

/** Puts every `step`th key again, which leaves garbage in all of the store's files. */
export function scatterGarbage(store: FilledStore, step: number): Promise<void> {
  return putKeys(store, 0, step)
}

function putKeys(store: FilledStore, from: number, step: number): Promise<void> {
  const { cluster, keys, valueBytes } = store
  const stride = keys % STRIDE === 0 ? keys - 1 : STRIDE
  const puts = Math.ceil((keys - from) / step)
  const txnKeys = Math.min(TXN_KEYS, Math.ceil(TXN_BYTES / valueBytes))
  return repeat(Math.ceil(puts / txnKeys), IN_FLIGHT, (txn) => {
    const first = txn * txnKeys
    const length = Math.min(txnKeys, puts - first)
    const numbers = Array.from(
      { length },
      (_, at) => ((from + (first + at) * step) * stride) % keys,
    )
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

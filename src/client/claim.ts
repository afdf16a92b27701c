import { checkedId, wrongType } from './checks.ts'
import { compare } from './compare.ts'
import type { Client } from './client.ts'
import { ClientError, CompactedError } from './error.ts'
import type { KeyValue } from './key-value.ts'
import { prefix, type Bytes } from './keys.ts'
import { op } from './op.ts'

/**
 * A place in the queue for a name, bound to a lease. This is etcd's recipe for locks and elections
 * (keys `NAME/LEASE`, the oldest key wins), so it interoperates with other etcd clients.
 */
export interface Claim {
  readonly key: string
  /** The create revision of the key. */
  readonly revision: number
}

/** A claim that has reached the head of the queue. */
export interface WonClaim extends Claim {
  /** The store's revision when the claim was won. Usable as a fencing token. */
  readonly wonAt: number
}

/**
 * Queues for `name` with a key that holds `value` and is attached to `lease`. Resolves when that
 * key is the oldest. On failure, or when `signal` aborts, deletes the key and rejects.
 */
export async function claim(
  client: Client,
  name: string,
  lease: bigint,
  options: { readonly value?: Bytes; readonly signal?: AbortSignal } = {},
): Promise<WonClaim> {
  const key = queueOf(name) + BigInt.asUintN(64, checkedId(lease, 'lease')).toString(16)
  const { value = '', signal } = options
  const { succeeded, revision, results } = await client
    .txn()
    .if(compare.createRevision(key).equals(0))
    .then(op.put(key, value, { lease }))
    .else(op.get(key))
    .commit({ signal })
  const [mine] = results
  const known = !succeeded && mine?.type === 'range' ? mine.kvs[0] : undefined
  const place = { key, revision: known?.createRevision ?? revision }
  try {
    // The same lease may claim again with a new value.
    if (known !== undefined) await client.put(key, value, { lease, signal })
    await waitForOlder(client, name, place.revision, signal)
    return { ...place, wonAt: await checkHeld(client, place, signal) }
  } catch (error) {
    await release(client, place).catch(() => undefined)
    throw error
  }
}

/** Releases a claim. Does nothing if the claim is already lost. */
export async function release(client: Client, { key, revision }: Claim): Promise<void> {
  const held = compare.createRevision(key).equals(revision)
  await client.txn().if(held).then(op.delete(key)).commit()
}

/** The prefix of the claims to `name`. */
function queueOf(name: string): string {
  if (typeof name !== 'string') throw wrongType('the name of a claim', 'a string', name)
  return `${name}/`
}

/** The oldest claim to `name`, with the store's revision. */
async function holder(
  client: Client,
  name: string,
  signal: AbortSignal,
): Promise<{ readonly kv: KeyValue | undefined; readonly revision: number }> {
  const { kvs, revision } = await client.range(prefix(queueOf(name)), {
    sortBy: 'createRevision',
    order: 'ascend',
    limit: 1,
    signal,
  })
  return { kv: kvs[0], revision }
}

/**
 * Yields the holder of `name`, first now and then whenever the holder or its value changes, until
 * `signal` aborts.
 */
export async function* observe(
  client: Client,
  name: string,
  signal: AbortSignal,
): AsyncGenerator<KeyValue, void, void> {
  while (!signal.aborted) {
    const { kv, revision } = await holder(client, name, signal)
    if (kv !== undefined) yield kv
    const keys = kv === undefined ? prefix(queueOf(name)) : kv.key
    const watch = client.watch(keys, { startRevision: revision + 1, signal })
    try {
      changes: for await (const message of watch) {
        if (message.type === 'progress') continue
        for (const event of message.events) {
          // The holder has left, or the first claim has arrived: read the queue again.
          if (event.type === 'delete' || kv === undefined) break changes
          yield event.kv
        }
      }
    } catch (error) {
      if (!(error instanceof CompactedError)) throw error
    }
  }
}

/** Resolves once no claim is older than `revision`. */
async function waitForOlder(
  client: Client,
  name: string,
  revision: number,
  signal: AbortSignal | undefined,
): Promise<void> {
  for (;;) {
    const older = await client.range(prefix(queueOf(name)), {
      sortBy: 'createRevision',
      order: 'descend',
      limit: 1,
      maxCreateRevision: revision - 1,
      signal,
    })
    const [next] = older.kvs
    if (next === undefined) return
    await waitForDelete(client, next.key, older.revision + 1, signal)
  }
}

/** Resolves once `key` is deleted, or may have been. The caller checks again. */
async function waitForDelete(
  client: Client,
  key: Uint8Array,
  startRevision: number,
  signal: AbortSignal | undefined,
): Promise<void> {
  try {
    const watch = client.watch(key, { startRevision, withoutPuts: true, signal })
    for await (const message of watch) if (message.type === 'events') return
  } catch (error) {
    if (!(error instanceof CompactedError)) throw error
  }
  if (signal?.aborted === true) throw new ClientError('canceled', 'the claim was canceled')
}

/**
 * Returns the store's revision if the claim still exists. Its lease may have expired while waiting.
 */
async function checkHeld(
  client: Client,
  { key, revision }: Claim,
  signal: AbortSignal | undefined,
): Promise<number> {
  const held = await client.range(key, { signal })
  if (held.kvs[0]?.createRevision === revision) return held.revision
  throw new ClientError('refused', 'the lease of the claim has ended')
}

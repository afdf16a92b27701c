import type { RequestOptions } from '../calls/retrying-caller.ts'
import { checkedId, checkedText } from '../checks.ts'
import { compare } from '../compare.ts'
import { withDisposal } from '../disposal.ts'
import { ClientError, CompactedError, ignoreStoreReplaced } from '../error.ts'
import { KeyCalls } from '../key-calls.ts'
import type { KeyValue } from '../key-value.ts'
import { prefix, type Bytes } from '../keys.ts'
import { op } from '../op.ts'
import { waitForDelete } from '../wait-for-delete.ts'

/**
 * A place in the queue for a name, bound to a lease. This is etcd's recipe for locks and elections
 * (keys `NAME/LEASE`, the oldest key wins), which etcdctl and etcd's Go client use too.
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

/** One key of a queue, if there is one, and the store's revision. */
interface QueueEntry {
  readonly kv: KeyValue | undefined
  readonly revision: number
}

/**
 * Queues for `name` with a key that holds `value` and is attached to `lease`. Resolves when that
 * key is the oldest. On failure, or when `signal` aborts, deletes the key and rejects.
 *
 * The holder is the lease, so all calls with one lease win together. `client.lock` is exclusive.
 */
export async function claim(
  client: KeyCalls,
  name: string,
  lease: bigint,
  options: { readonly value?: Bytes; readonly signal?: AbortSignal } = {},
): Promise<WonClaim & AsyncDisposable> {
  const { value = '', signal } = options
  const { keys } = KeyCalls.bound(client)
  const { place, isNew } = await enqueue(keys, name, lease, value, signal)
  try {
    // The same lease may claim again with a new value.
    if (!isNew) await keys.put(place.key, value, { lease, signal })
    for (;;) {
      const { kv, revision } = await claimAhead(keys, name, place, signal)
      if (kv === undefined) break
      await waitForDelete(keys, kv.key, revision, signal)
      if (signal?.aborted === true) throw new ClientError('canceled', 'the claim was canceled')
    }
    const wonAt = await heldAt(keys, place, { signal })
    if (wonAt === undefined) throw new ClientError('refused', 'the lease of the claim has ended')
    return withDisposal({ ...place, wonAt }, () => release(keys, place).catch(ignoreStoreReplaced))
  } catch (error) {
    await release(keys, place).catch(() => undefined)
    throw error
  }
}

/** Releases a claim. Does nothing if the claim is already lost. */
export async function release(client: KeyCalls, { key, revision }: Claim): Promise<void> {
  const held = compare.createRevision(key).equals(revision)
  await client.txn().if(held).then(op.delete(key)).commit()
}

/**
 * Yields the holder of `name`, first now and then whenever the holder or its value changes, until
 * `signal` aborts.
 */
export async function* observe(
  client: KeyCalls,
  name: string,
  signal: AbortSignal,
): AsyncGenerator<KeyValue, void, void> {
  for await (const kv of followHolder(client, name, signal)) if (kv !== undefined) yield kv
}

/** Like {@link observe}, and also yields undefined when it finds no holder. */
export async function* followHolder(
  client: KeyCalls,
  name: string,
  signal: AbortSignal,
): AsyncGenerator<KeyValue | undefined, void, void> {
  while (!signal.aborted) {
    const { keys } = KeyCalls.bound(client)
    const { kv, revision } = await holderOf(keys, name, { signal })
    yield kv
    const watched = kv === undefined ? prefix(queueOf(name)) : kv.key
    const watch = keys.watch(watched, { startRevision: revision + 1, signal })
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
      if (!(error instanceof CompactedError)) ignoreStoreReplaced(error)
    }
  }
}

/** Throws TypeError. */
export function checkClaimName(name: string): void {
  checkedText(name, 'the name of a claim')
}

/** Whether a key is named after its lease, as every claim is. npm's `etcd3` uses decimal. */
export function isClaim({ keyText, lease }: KeyValue): boolean {
  const ids = [BigInt.asUintN(64, lease).toString(16), lease.toString(16), lease.toString()]
  return lease !== 0n && ids.some((id) => keyText.endsWith(`/${id}`))
}

/** Creates the key of a lease in the queue for `name`, unless it exists. */
export async function enqueue(
  client: KeyCalls,
  name: string,
  lease: bigint,
  value: Bytes,
  signal: AbortSignal | undefined,
): Promise<{ readonly place: Claim; readonly isNew: boolean }> {
  const key = queueOf(name) + BigInt.asUintN(64, checkedId(lease, 'lease')).toString(16)
  const { succeeded, revision, results } = await client
    .txn()
    .if(compare.createRevision(key).equals(0))
    .then(op.put(key, value, { lease }))
    .else(op.get(key))
    .commit({ signal })
  const [mine] = results
  const known = !succeeded && mine?.type === 'range' ? mine.kvs[0] : undefined
  return { place: { key, revision: known?.createRevision ?? revision }, isNew: known === undefined }
}

/** The oldest claim to `name`. */
export async function holderOf(
  client: KeyCalls,
  name: string,
  options: RequestOptions,
): Promise<QueueEntry> {
  const { kvs, revision } = await client.range(prefix(queueOf(name)), {
    ...options,
    sortBy: 'createRevision',
    order: 'ascend',
    limit: 1,
  })
  return { kv: kvs[0], revision }
}

/** The claim just before `place`. A waiter watches only that, so a release wakes one waiter. */
export async function claimAhead(
  client: KeyCalls,
  name: string,
  place: Claim,
  signal: AbortSignal | undefined,
): Promise<QueueEntry> {
  const { kvs, revision } = await client.range(prefix(queueOf(name)), {
    sortBy: 'createRevision',
    order: 'descend',
    limit: 1,
    maxCreateRevision: place.revision - 1,
    signal,
  })
  return { kv: kvs[0], revision }
}

/** The store's revision if the claim still exists. Its lease may have expired. */
export async function heldAt(
  client: KeyCalls,
  { key, revision }: Claim,
  options: RequestOptions,
): Promise<number | undefined> {
  const held = await client.range(key, options)
  return held.kvs[0]?.createRevision === revision ? held.revision : undefined
}

/** The prefix of the claims to `name`. */
function queueOf(name: string): string {
  checkClaimName(name)
  return `${name}/`
}

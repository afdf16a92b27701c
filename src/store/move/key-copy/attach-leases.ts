import { op, pages, prefix, type KeyValue } from '../../../client/index.ts'
import type { MigrationKeyChange } from './batches.ts'
import { lookAt } from './inspect.ts'
import type { MigrationPosition } from './position.ts'
import type { MigrationSource } from './source.ts'
import type { TargetLeases } from './target-leases.ts'
import type { MigrationTarget } from './migration-target.ts'

/** Kubernetes has a leased key for each Event, and never reads their order of creation. */
const KUBERNETES_PREFIX = '/registry/'

type MigrationLeasedKey = Pick<KeyValue, 'key' | 'value' | 'lease' | 'createRevision'>

/**
 * Grants the source's leases on the target, with their ids, and attaches their keys. This runs only
 * at the cut-over, because no client renews leases on the target before.
 */
export async function attachLeases(
  source: MigrationSource,
  target: MigrationTarget,
  leases: TargetLeases,
): Promise<void> {
  const { position } = target
  if (position === undefined) return
  // From now on keys can expire on the target, so a restarted migration must compare all keys.
  const again: MigrationPosition = { ...position, copied: '', stale: true }
  await target.write([], again)
  if (source.prefix === '') {
    for (const id of await source.client.lease.list()) await copyLease(source, leases, id)
    if (leases.size === 0) return
  }
  const ordered: MigrationLeasedKey[] = []
  const { revision } = await lookAt(source.client)
  for await (const page of pages(source.client, prefix(source.prefix), revision)) {
    const unordered: MigrationKeyChange[] = []
    for (const kv of page) {
      if (kv.lease === 0n || !(await copyLease(source, leases, kv.lease))) continue
      if (kv.keyText.startsWith(KUBERNETES_PREFIX)) unordered.push(leasedPut(kv))
      else ordered.push(detached(kv))
    }
    if (unordered.length > 0) await target.write(unordered, again)
  }
  await createInOrder(target, ordered, again)
}

/** False if the lease has expired on the source. */
async function copyLease(
  source: MigrationSource,
  leases: TargetLeases,
  id: bigint,
): Promise<boolean> {
  if (leases.has(id)) return true
  const ttl = source.isKine ? Number(id) : (await source.client.lease.timeToLive(id)).grantedTtl
  if (ttl > 0) await leases.grant(id, ttl, source)
  return ttl > 0
}

/**
 * A lock or an election belongs to the key that was created first. The copy has created keys by
 * name and many at a time, so these are created again, with one revision for each of the source's.
 */
async function createInOrder(
  target: MigrationTarget,
  keys: readonly MigrationLeasedKey[],
  position: MigrationPosition,
): Promise<void> {
  const deletes = keys.map(({ key }) => ({ op: op.delete(key), bytes: key.length }))
  await target.write(deletes, position)
  const sorted = keys.toSorted((one, other) => one.createRevision - other.createRevision)
  for (const group of Map.groupBy(sorted, ({ createRevision }) => createRevision).values()) {
    await target.write(group.map(leasedPut), position)
  }
}

/** A copy that does not keep the buffer of its whole page alive. */
function detached({ key, value, lease, createRevision }: KeyValue): MigrationLeasedKey {
  return { key: new Uint8Array(key), value: new Uint8Array(value), lease, createRevision }
}

function leasedPut({ key, value, lease }: MigrationLeasedKey): MigrationKeyChange {
  return { op: op.put(key, value, { lease }), bytes: key.length + value.length }
}

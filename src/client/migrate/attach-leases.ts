import { ClientError, type Client } from '../index.ts'
import { op } from '../index.ts'
import type { Position } from './position.ts'
import type { Target } from './target.ts'

/**
 * Grants the source's leases on the target and attaches their keys. They keep their ids and get
 * their full TTL, so that their holders have time to switch clusters. This runs only at the
 * cut-over, because no client renews leases on the target before. Resolves with the lease count.
 */
export async function attachLeases(source: Client, target: Target): Promise<number> {
  const { position } = target
  if (position === undefined) return 0
  // From now on keys can expire on the target, so a restarted migration must compare all keys.
  const again: Position = { ...position, copied: '', stale: true }
  await target.write([], again)
  const ids = await source.lease.list()
  for (const id of ids) {
    const { ttl, grantedTtl, keys } = await source.lease.timeToLive(id, { keys: true })
    if (ttl <= 0) continue
    await grant(target.client, id, grantedTtl)
    const changes = keys.map((key) => ({
      op: op.put(key, '', { lease: id, ignoreValue: true }),
      bytes: key.length,
    }))
    await target.write(changes, again)
  }
  return ids.length
}

async function grant(target: Client, id: bigint, ttl: number): Promise<void> {
  try {
    await target.lease.grant(ttl, { id })
  } catch (error) {
    // An interrupted earlier cut-over has granted it.
    if (!(error instanceof ClientError) || !error.message.includes('already exists')) throw error
    await target.lease.renew(id)
  }
}

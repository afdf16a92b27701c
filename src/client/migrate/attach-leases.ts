import { ClientError, type Client } from '../index.ts'
import { op } from '../index.ts'
import type { Position } from './position.ts'
import type { Target } from './target.ts'

/**
 * Gives the target the source's leases, by the same ids and with their whole time, so that their
 * holders have time to come over. Until then the target had none: nobody there kept them alive.
 * Answers how many.
 */
export async function attachLeases(source: Client, target: Target): Promise<number> {
  const { position } = target
  if (position === undefined) return 0
  // From here on keys may end by themselves: who begins again compares them all.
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
    // An earlier cut-over that was cut off has done it.
    if (!(error instanceof ClientError) || !error.message.includes('already exists')) throw error
    await target.lease.renew(id)
  }
}

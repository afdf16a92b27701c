import { UNKNOWN_TTL } from '../state/apply/index.ts'
import type { SourceClient } from './source-client.ts'
import type { MoveTarget } from './move-target.ts'

/** Leases that are asked for at once, and go into one entry. */
const AT_ONCE = 256

/**
 * Makes the leases equal to the source's, and returns how many that has. With `new`, a lease whose
 * TTL is known is not asked for again, unless there are so few that it costs no time.
 */
export async function copyLeases(
  source: SourceClient,
  target: MoveTarget,
  which: 'all' | 'new',
): Promise<number> {
  const { lessor } = target.member
  const ids = new Set(await source.leaseIds())
  const isNew = (id: bigint): boolean => (lessor.grantedTtl(id) ?? UNKNOWN_TTL) === UNKNOWN_TTL
  const due = [
    ...[...ids].filter((id) => which === 'all' || ids.size <= AT_ONCE || isNew(id)),
    ...lessor.ids().filter((id) => !ids.has(id)),
  ]
  for (let at = 0; at < due.length; at += AT_ONCE) {
    const asked = due.slice(at, at + AT_ONCE).map(async (ID) => {
      return { ID, TTL: ids.has(ID) ? await source.grantedTtl(ID) : 0 }
    })
    const leases = (await Promise.all(asked)).filter(({ ID, TTL }) => lessor.grantedTtl(ID) !== TTL)
    if (leases.length > 0) await target.propose({ leases: { leases } })
  }
  return ids.size
}

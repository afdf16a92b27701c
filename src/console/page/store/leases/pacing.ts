// No watch reports leases, so they are sampled: the more a sample costs, the more seldom.
import type { ConsoleStoreLeaseInfo } from '../../../protocol/index.ts'

const LIST_MS = 3000
const LEASE_MS = { least: 2000, most: 30_000 }
/** The pause that each listed lease or key adds. */
const PER_ITEM_MS = 1

/** The pause before the leases are listed again. */
export function listPauseMs(count: number): number {
  return LIST_MS + PER_ITEM_MS * count
}

/** The pause before a lease is read again. A renewal shows long before the countdown ends. */
export function leasePauseMs(
  lease: Pick<ConsoleStoreLeaseInfo, 'ttl' | 'keyCount'> | null,
): number {
  if (lease === null) return LEASE_MS.most
  const half = Math.min(Math.max(500 * lease.ttl, LEASE_MS.least), LEASE_MS.most)
  return half + PER_ITEM_MS * lease.keyCount
}

/** `45s`, `4m 05s`, `2h 05m`, `3d 04h`. */
export function countdownText(seconds: number): string {
  const parts = [
    [Math.floor(seconds / 86_400), 'd'],
    [Math.floor(seconds / 3600) % 24, 'h'],
    [Math.floor(seconds / 60) % 60, 'm'],
    [seconds % 60, 's'],
  ] as const
  const first = parts.findIndex(([amount, unit]) => amount > 0 || unit === 's')
  const shown = parts.slice(first, first + 2)
  return shown.map(([amount, unit], at) => String(amount).padStart(at + 1, '0') + unit).join(' ')
}

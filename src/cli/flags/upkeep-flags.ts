import { bytesToLatin1, parseDuration, textToBytes } from '../../base/index.ts'
import type { MemberOptions, PrefixQuota } from '../../member/index.ts'
import type { ServerFlags } from './server-flags.ts'

const HOUR_MS = 3_600_000
const MIB = 1024 * 1024

/** The member options for background maintenance. */
export type UpkeepOptions = Pick<
  MemberOptions,
  | 'alarmEndsItself'
  | 'autoCompaction'
  | 'compactHashCheckMs'
  | 'compactNearQuota'
  | 'corruptCheckMs'
  | 'defragmentAtStartBytes'
  | 'initialCorruptCheck'
  | 'leaseCheckpoint'
  | 'prefixQuotas'
>

export function upkeepOptions(flags: ServerFlags): UpkeepOptions {
  const mode = flags.text('auto-compaction-mode') === 'revision' ? 'revision' : 'periodic'
  return {
    alarmEndsItself: flags.bool('auto-disarm-nospace'),
    autoCompaction: { mode, retention: retentionOf(flags) ?? 0 },
    compactHashCheckMs: flags.gate('CompactHashCheck')
      ? flags.number('compact-hash-check-time')
      : 0,
    compactNearQuota: flags.bool('auto-compaction-near-quota'),
    corruptCheckMs: flags.number('corrupt-check-time'),
    defragmentAtStartBytes: flags.number('bootstrap-defrag-threshold-megabytes') * MIB,
    initialCorruptCheck: flags.gate('InitialCorruptCheck'),
    leaseCheckpoint: flags.gate('LeaseCheckpoint'),
    prefixQuotas: flags.list('prefix-quota').map(quotaOf),
  }
}

/** The first error in the maintenance flags, or undefined if there is none. */
export function refuseUpkeepFlags(flags: ServerFlags): string | undefined {
  if (retentionOf(flags) === undefined) {
    return '--auto-compaction-retention must be a number of revisions or hours, or a duration (30m)'
  }
  if (flags.list('prefix-quota').some((text) => Number.isNaN(quotaOf(text).bytes))) {
    return '--prefix-quota must be PREFIX=BYTES, or a PREFIX to measure without a limit'
  }
  if (flags.number('compact-hash-check-time') <= 0) {
    return '--compact-hash-check-time must be greater than 0'
  }
  return undefined
}

function quotaOf(text: string): PrefixQuota {
  const [, prefix = '', bytes] = /^(.*?)(?:=([^=]*))?$/s.exec(text) ?? []
  const number = bytes === undefined ? Infinity : /^\d+$/.test(bytes) ? Number(bytes) : NaN
  return { prefix: bytesToLatin1(textToBytes(prefix)), bytes: number }
}

/** The retention in revisions or milliseconds. As in etcd, a bare periodic number means hours. */
function retentionOf(flags: ServerFlags): number | undefined {
  const text = flags.text('auto-compaction-retention')
  const number = /^\d+$/.test(text) ? Number(text) : undefined
  if (flags.text('auto-compaction-mode') === 'revision') return number
  return number === undefined ? parseDuration(text) : number * HOUR_MS
}

import { bytesToLatin1, parseDuration, textToBytes } from '../../base/index.ts'
import type { MemberOptions, PrefixQuota } from '../../member/index.ts'
import type { ServerFlags } from './server-flags.ts'

const HOUR_MS = 3_600_000
const MIB = 1024 * 1024

/** What a member does by itself, as its flags have it. */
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

/** What is wrong with these flags, in one sentence; undefined: nothing. */
export function refuseUpkeepFlags(flags: ServerFlags): string | undefined {
  if (retentionOf(flags) === undefined) {
    return '--auto-compaction-retention is a number of revisions, or hours, or a time such as 30m'
  }
  if (flags.list('prefix-quota').some((text) => Number.isNaN(quotaOf(text).bytes))) {
    return '--prefix-quota wants PREFIX=BYTES, or a PREFIX that is only measured'
  }
  if (flags.number('compact-hash-check-time') <= 0) return '--compact-hash-check-time is above 0'
  return undefined
}

function quotaOf(text: string): PrefixQuota {
  const [, prefix = '', bytes] = /^(.*?)(?:=([^=]*))?$/s.exec(text) ?? []
  const number = bytes === undefined ? Infinity : /^\d+$/.test(bytes) ? Number(bytes) : NaN
  return { prefix: bytesToLatin1(textToBytes(prefix)), bytes: number }
}

/** Revisions, or milliseconds: a number alone means hours (etcd). */
function retentionOf(flags: ServerFlags): number | undefined {
  const text = flags.text('auto-compaction-retention')
  const number = /^\d+$/.test(text) ? Number(text) : undefined
  if (flags.text('auto-compaction-mode') === 'revision') return number
  return number === undefined ? parseDuration(text) : number * HOUR_MS
}

import { bytesToLatin1, parseDuration, textToBytes } from '../../../base/index.ts'
import type { MemberOptions, PrefixQuota } from '../../member/index.ts'
import type { MemberSettings } from '../member-settings.ts'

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

export function upkeepOptions(flags: MemberSettings): UpkeepOptions {
  return {
    alarmEndsItself: flags.autoDisarmNospace,
    autoCompaction: { mode: flags.autoCompactionMode, retention: retentionOf(flags) ?? 0 },
    compactHashCheckMs: flags.featureGates.CompactHashCheck ? flags.compactHashCheckTime : 0,
    compactNearQuota: flags.autoCompactionNearQuota,
    corruptCheckMs: flags.corruptCheckTime,
    defragmentAtStartBytes: flags.bootstrapDefragThresholdMegabytes * MIB,
    initialCorruptCheck: flags.featureGates.InitialCorruptCheck,
    leaseCheckpoint: flags.featureGates.LeaseCheckpoint,
    prefixQuotas: flags.prefixQuota.map(quotaOf),
  }
}

/** The first error in the maintenance flags, or undefined if there is none. */
export function refuseUpkeepFlags(flags: MemberSettings): string | undefined {
  if (retentionOf(flags) === undefined) {
    return '--auto-compaction-retention must be a number of revisions or hours, or a duration (30m)'
  }
  if (flags.prefixQuota.some((text) => Number.isNaN(quotaOf(text).bytes))) {
    return '--prefix-quota must be PREFIX=BYTES, or a PREFIX to measure without a limit'
  }
  if (flags.compactHashCheckTime <= 0) {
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
function retentionOf(flags: MemberSettings): number | undefined {
  const text = flags.autoCompactionRetention
  const number = /^\d+$/.test(text) ? Number(text) : undefined
  if (flags.autoCompactionMode === 'revision') return number
  return number === undefined ? parseDuration(text) : number * HOUR_MS
}

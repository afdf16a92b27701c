import { AlarmType, type AlarmMember } from '../../proto/index.ts'

// The fence is etcd's alarm CORRUPT. Its member id names no member: it is a tag, a part of
// Keelson's cluster id, and the number of the cut-over. A deposed leader that lifts an old fence
// late thus cannot lift a new one.
const TAG = 0x4b45454cn << 32n

export function fenceId(clusterId: bigint, attempt: number): bigint {
  return TAG | ((clusterId & 0xf_ffffn) << 12n) | BigInt(attempt & 0xfff)
}

/** The number of the cut-over whose fence this is; undefined for an alarm of anyone else. */
export function attemptOf(clusterId: bigint, { alarm, memberID }: AlarmMember): number | undefined {
  const attempt = Number(memberID & 0xfffn)
  const isOwn = alarm === AlarmType.CORRUPT && memberID === fenceId(clusterId, attempt)
  return isOwn ? attempt : undefined
}

/** Says why an alarm stands in the way of a cut-over. */
export function alarmText({ alarm, memberID }: AlarmMember): string {
  if (memberID >> 32n === TAG >> 32n)
    return 'another cut-over has blocked writes to etcd (alarm CORRUPT)'
  const name = alarm === AlarmType.NOSPACE ? 'NOSPACE' : 'CORRUPT'
  return `etcd has an alarm of its own, ${name} of member ${memberID.toString(16)}`
}

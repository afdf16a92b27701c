import type { MemberStatus } from '../../member/index.ts'
import { AlarmType, type AlarmMember } from '../../proto/index.ts'

/**
 * What status and metrics show: also CORRUPT of who rebuilds itself. `alarm list` leaves that out,
 * since `etcdctl endpoint health` fails for any alarm there: probes would restart sound members.
 */
export function shownAlarms({ alarms, aside }: MemberStatus): readonly AlarmMember[] {
  return [...alarms, ...aside.map((memberID) => ({ memberID, alarm: AlarmType.CORRUPT }))]
}

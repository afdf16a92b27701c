import type { MemberStatus } from '../../member/index.ts'
import { AlarmType, type AlarmMember } from '../../../proto/index.ts'

/**
 * The alarms for status and metrics, including CORRUPT for members that are rebuilding their data.
 * `alarm list` omits those, because `etcdctl endpoint health` fails on any listed alarm, and probes
 * would then restart healthy members.
 */
export function shownAlarms({ alarms, aside }: MemberStatus): readonly AlarmMember[] {
  return [...alarms, ...aside.map((memberID) => ({ memberID, alarm: AlarmType.CORRUPT }))]
}

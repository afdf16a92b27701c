import type { MemberStatus } from '../member/index.ts'
import { AlarmType, type AlarmMember } from '../proto/index.ts'

/**
 * What lists of alarms and metrics show: also CORRUPT of who rebuilds itself. That says nothing
 * about the health of the others, and ends by itself.
 */
export function shownAlarms({ alarms, aside }: MemberStatus): readonly AlarmMember[] {
  return [...alarms, ...aside.map((memberID) => ({ memberID, alarm: AlarmType.CORRUPT }))]
}

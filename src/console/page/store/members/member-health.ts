import type { AllMembersSample } from '../../../protocol/index.ts'
import type { ColorTone } from '../../kit/tone.ts'
import { roleOf, storeClusterStatus } from './cluster-status.ts'

/** How a member is doing, in a word or two. */
export interface MemberHealth {
  readonly id: string
  readonly text: 'Healthy' | 'Unreachable' | 'Without a leader' | 'With an alarm'
  readonly tone: ColorTone
}

/** The health of each member. Unlike the sample, it stays the same while nothing fails. */
export function memberHealth({ members, alarms }: AllMembersSample): readonly MemberHealth[] {
  const cluster = storeClusterStatus(members)
  // An alarm for the whole cluster, or one that a removed member has left, names no member.
  const isClusterAlarmed = alarms.some((alarm) => members.every(({ id }) => id !== alarm.member))
  return members.map((member) => {
    const { id } = member
    const role = roleOf(member, cluster)
    if (role === 'Unreachable') return { id, text: 'Unreachable', tone: 'bad' }
    if (role === 'No leader') return { id, text: 'Without a leader', tone: 'warn' }
    const hasAlarm = isClusterAlarmed || alarms.some((alarm) => alarm.member === id)
    return hasAlarm
      ? { id, text: 'With an alarm', tone: 'bad' }
      : { id, text: 'Healthy', tone: 'good' }
  })
}

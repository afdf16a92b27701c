import { AlarmType } from '../../../proto/index.ts'

const NAMES = new Map<number, string>(Object.entries(AlarmType).map(([name, type]) => [type, name]))

/** etcd's name for an alarm type; undefined for an unknown type. */
export function alarmName(type: number): string | undefined {
  return NAMES.get(type)
}

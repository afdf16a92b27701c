import { AlarmType } from '../../proto/index.ts'

const NAMES = new Map<number, string>(Object.entries(AlarmType).map(([name, type]) => [type, name]))

/** An alarm's type as etcd writes it; undefined for one that it does not have. */
export function alarmName(type: number): string | undefined {
  return NAMES.get(type)
}

import { unlessThrown } from '../../../../base/index.ts'
import { compiledOnce } from '../compiled.ts'
import { spend, spendOnce } from '../cost/meter.ts'
import { fail } from '../errors.ts'
import { CelDuration, DURATION, CelTimestamp, TIMESTAMP } from '../run/values.ts'
import { unconvertible } from './conversions.ts'
import type { CelLibrary } from './overload.ts'
import {
  durationText,
  floorDivide,
  HOUR,
  MILLISECOND,
  MINUTE,
  parseCelDuration,
  parseTimestamp,
  SECOND,
  timestampText,
} from './time-text.ts'

const DAY_MILLIS = 86_400_000
/** Looking up a named zone takes as long as this many simple steps, and loading it far longer. */
const ZONE_COST = 50
const NEW_ZONE_COST = 1000

/** Durations and timestamps. */
export function times(): CelLibrary {
  return {
    'duration(duration): duration': (value: CelDuration) => value,
    'duration(string): duration': (text: string) =>
      parseCelDuration(text) ?? unconvertible(DURATION),
    'timestamp(timestamp): timestamp': (value: CelTimestamp) => value,
    'timestamp(string): timestamp': (text: string) =>
      parseTimestamp(text) ?? unconvertible(TIMESTAMP),
    'timestamp(int): timestamp': (seconds: bigint) => new CelTimestamp(seconds * SECOND),
    'int(duration): int': ({ nanos }: CelDuration) => nanos,
    'int(timestamp): int': ({ nanos }: CelTimestamp) => floorDivide(nanos, SECOND),
    'string(duration): string': durationText,
    'string(timestamp): string': timestampText,
    '_+_(duration, duration): duration': (a: CelDuration, b: CelDuration) =>
      new CelDuration(a.nanos + b.nanos),
    '_+_(timestamp, duration): timestamp': (a: CelTimestamp, b: CelDuration) => shifted(a, b.nanos),
    '_+_(duration, timestamp): timestamp': (a: CelDuration, b: CelTimestamp) => shifted(b, a.nanos),
    '_-_(duration, duration): duration': difference,
    '_-_(timestamp, timestamp): duration': difference,
    '_-_(timestamp, duration): timestamp': (a: CelTimestamp, b: CelDuration) =>
      shifted(a, -b.nanos),
    'duration.getHours(): int': ({ nanos }: CelDuration) => nanos / HOUR,
    'duration.getMinutes(): int': ({ nanos }: CelDuration) => nanos / MINUTE,
    'duration.getSeconds(): int': ({ nanos }: CelDuration) => nanos / SECOND,
    'duration.getMilliseconds(): int': ({ nanos }: CelDuration) => nanos / MILLISECOND,
    ...getter('getFullYear', (date) => date.getUTCFullYear()),
    ...getter('getMonth', (date) => date.getUTCMonth()),
    ...getter('getDate', (date) => date.getUTCDate()),
    ...getter('getDayOfMonth', (date) => date.getUTCDate() - 1),
    ...getter('getDayOfWeek', (date) => date.getUTCDay()),
    ...getter('getDayOfYear', (date) => (+date - new Date(date).setUTCMonth(0, 1)) / DAY_MILLIS),
    ...getter('getHours', (date) => date.getUTCHours()),
    ...getter('getMinutes', (date) => date.getUTCMinutes()),
    ...getter('getSeconds', (date) => date.getUTCSeconds()),
    ...getter('getMilliseconds', (date) => date.getUTCMilliseconds()),
  }
}

function shifted({ nanos, offset }: CelTimestamp, by: bigint): CelTimestamp {
  return new CelTimestamp(nanos + by, offset)
}

function difference(a: CelDuration | CelTimestamp, b: CelDuration | CelTimestamp): CelDuration {
  return new CelDuration(a.nanos - b.nanos)
}

/** `read` gets a date whose UTC fields show the local time of the zone. */
function getter(name: string, read: (date: Date) => number): CelLibrary {
  const run = ({ nanos }: CelTimestamp, zone = 'UTC'): bigint => {
    const millis = Number(floorDivide(nanos, MILLISECOND))
    return BigInt(read(new Date(millis + zoneOffset(zone, millis) * 1000)))
  }
  return { [`timestamp.${name}(): int`]: run, [`timestamp.${name}(string): int`]: run }
}

const zoneFormat = compiledOnce((timeZone) =>
  unlessThrown(() => new Intl.DateTimeFormat('en-US', { timeZone, timeZoneName: 'longOffset' })),
)

/** Seconds east of UTC, for a zone's name or an offset such as `-08:00`. */
function zoneOffset(zone: string, millis: number): number {
  if (zone === 'UTC' || zone === '') return 0
  spend(Math.floor(zone.length / 10))
  const text = zone.includes(':') ? zone : namedOffset(zone, millis)
  const [, sign, hours, minutes, seconds = 0] =
    /^([+-]?)(\d{1,2}):(\d\d)(?::(\d\d))?$/.exec(text) ?? fail(`unknown time zone ${zone}`)
  return (sign === '-' ? -1 : 1) * (Number(hours) * 3600 + Number(minutes) * 60 + Number(seconds))
}

function namedOffset(zone: string, millis: number): string {
  spend(ZONE_COST)
  spendOnce(`zone ${zone}`, () => NEW_ZONE_COST)
  const format = zone.length < 64 ? zoneFormat(zone) : undefined
  return format === undefined ? '' : format.format(millis).split('GMT')[1] || '00:00'
}

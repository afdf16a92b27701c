// What `limit` reads from its flags, and how it changes and shows the list of limits. Pure.
import {
  bytesText,
  bytesToLatin1,
  counted,
  latin1ToBytes,
  LIMITED_MEASURES,
  LOAD_LIMITS_MAX,
  textToBytes,
  type LimitedMeasure,
  type LoadLimit,
  type LoadLimitSubject,
} from '../../../base/index.ts'
import type { MemberLoad } from '../../../proto/index.ts'
import { text, uint, type CtlFlagValues } from '../args/flags.ts'
import { badArguments, CtlError } from '../ctl-error.ts'
import type { GoJsonObject } from '../output/go-json.ts'
import { bytesOf } from '../output/go-text.ts'
import { keyText } from '../past/key-text.ts'
import { prefixJson } from './load-screen.ts'

/** The flags that say whom a limit binds. `--user` is the login, as in every command. */
export const SUBJECT_FLAGS = {
  forUser: text("the limited user, or the common name of a client's certificate"),
  prefix: text('the limited keys: all that begin with this'),
} as const

/** The flags that say how much each member allows. */
export const BOUND_FLAGS = {
  requests: uint('requests a second'),
  bytes: text('written and read bytes a second, such as 500kB or 10MiB'),
  watchers: uint('open watchers'),
  leases: uint('live leases'),
} as const

/** The bounds of a limit, without its subject. */
export type LoadBounds = Partial<Record<LimitedMeasure, number>>

const BOUND_TEXTS: Readonly<Record<LimitedMeasure, (bound: number) => string>> = {
  requestsPerSecond: (bound) => `${counted(bound, 'request')}/s`,
  bytesPerSecond: (bound) => `${bytesText(bound)}/s`,
  watchers: (bound) => counted(bound, 'watcher'),
  leases: (bound) => counted(bound, 'lease'),
}

/** Throws CtlError unless exactly one of the {@link SUBJECT_FLAGS} is given. */
export function readSubject(
  flags: CtlFlagValues<typeof SUBJECT_FLAGS>,
  given: ReadonlySet<string>,
): LoadLimitSubject {
  if (given.has('forUser') && given.has('prefix')) {
    throw badArguments('--for-user and --prefix exclude each other')
  }
  if (flags.forUser !== '') return { user: flags.forUser }
  if (flags.prefix !== '') return { prefix: bytesToLatin1(bytesOf(flags.prefix)) }
  // An empty value, as from an unset variable, would limit all keys or all anonymous clients.
  const login = given.has('user') ? '; --user only names the login of this command' : ''
  throw badArguments(`name a user with --for-user NAME, or keys with --prefix PREFIX${login}`)
}

/** Throws CtlError unless at least one of the {@link BOUND_FLAGS} is given, and all are valid. */
export function readBounds(
  flags: CtlFlagValues<typeof BOUND_FLAGS>,
  given: ReadonlySet<string>,
): LoadBounds {
  const bounds = {
    ...(given.has('requests') && { requestsPerSecond: flags.requests }),
    ...(given.has('bytes') && { bytesPerSecond: readSize(flags.bytes) }),
    ...(given.has('watchers') && { watchers: flags.watchers }),
    ...(given.has('leases') && { leases: flags.leases }),
  }
  const amounts = Object.values(bounds)
  if (amounts.length === 0) {
    throw badArguments('give at least one of --requests, --bytes, --watchers and --leases')
  }
  if (amounts.every(Number.isSafeInteger)) return bounds
  throw badArguments(`a limit can be at most ${Number.MAX_SAFE_INTEGER}`)
}

function readSize(size: string): number {
  const [, whole, fraction = '', unit = ''] =
    /^(\d+)(?:\.(\d+))? ?([kKMGT]|[KMGT]i)?B?$/.exec(size) ?? []
  if (whole !== undefined) {
    const power = BigInt(unit === '' ? 0 : 1 + 'KMGT'.indexOf(unit.charAt(0).toUpperCase()))
    const scaled = BigInt(whole + fraction) * (unit.endsWith('i') ? 1024n : 1000n) ** power
    const divisor = 10n ** BigInt(fraction.length)
    return Number((scaled + divisor - 1n) / divisor)
  }
  throw badArguments(`--bytes needs a size such as 4096, 500kB or 10MiB, not "${size}"`)
}

/** The limits with these bounds for the subject. Its other bounds stay. */
export function withBounds(
  limits: readonly LoadLimit[],
  subject: LoadLimitSubject,
  bounds: LoadBounds,
): LoadLimit[] {
  if (limits.some((limit) => isLimitOf(limit, subject))) {
    return limits.map((limit) => (isLimitOf(limit, subject) ? { ...limit, ...bounds } : limit))
  }
  if (limits.length < LOAD_LIMITS_MAX) return [...limits, { ...subject, ...bounds }]
  throw new CtlError('failed', `a store can have at most ${LOAD_LIMITS_MAX} limits; remove one`)
}

/** The limits without that of the subject. Throws CtlError if it has none. */
export function withoutLimit(limits: readonly LoadLimit[], subject: LoadLimitSubject): LoadLimit[] {
  const kept = limits.filter((limit) => !isLimitOf(limit, subject))
  if (kept.length < limits.length) return kept
  throw new CtlError('failed', `the ${subjectText(subject)} has no limit; see keelson limit list`)
}

/** Whether a limit binds exactly this user or this prefix. */
export function isLimitOf(limit: LoadLimit, { user, prefix }: LoadLimitSubject): boolean {
  return limit.user === user && limit.prefix === prefix
}

/** Whether a member has taken up the change at `revision`, or a later one. */
export function hasConfirmed(member: MemberLoad, revision: number): boolean {
  if (member.error !== '' || member.limitsError !== '') return false
  return member.limitsRevision >= revision
}

/** `user alice`, or `prefix /app/`. */
export function subjectText({ user, prefix = '' }: LoadLimitSubject): string {
  if (user === undefined) return `prefix ${keyText(latin1ToBytes(prefix))}`
  return `user ${keyText(textToBytes(user))}`
}

/** The text of each of a limit's measures, which is empty if the measure is not bounded. */
export function boundTexts(limit: LoadLimit): string[] {
  return LIMITED_MEASURES.map((measure) => {
    const bound = limit[measure]
    return bound === undefined ? '' : BOUND_TEXTS[measure](bound)
  })
}

/** `user alice: 100 requests/s, 5 leases`. */
export function limitText(limit: LoadLimit): string {
  return `${subjectText(limit)}: ${boundTexts(limit).filter(Boolean).join(', ')}`
}

/** One limit in the JSON of `limit`. */
export function limitJson({ user, prefix, ...bounds }: LoadLimit): GoJsonObject {
  return { ...(prefix === undefined ? { user } : prefixJson(latin1ToBytes(prefix))), ...bounds }
}

import { textToBytes } from './bytes.ts'
import { decodeJson, type JsonRecord } from './json-record.ts'

/** The most limits that a store can have. Each request is compared with all of them. */
export const LOAD_LIMITS_MAX = 256

/** What a limit can bound. */
export const LIMITED_MEASURES = [
  'requestsPerSecond',
  'bytesPerSecond',
  'watchers',
  'leases',
] as const

/** One of {@link LIMITED_MEASURES}. */
export type LimitedMeasure = (typeof LIMITED_MEASURES)[number]

/** Whom a limit binds: a user or a certificate's name, or a prefix with one character per byte. */
export type LoadLimitSubject =
  | { readonly user: string; readonly prefix?: undefined }
  | { readonly prefix: string; readonly user?: undefined }

/** The bounds that each member enforces for one subject. An absent one does not bind. */
export type LoadLimit = LoadLimitSubject & Readonly<Partial<Record<LimitedMeasure, number>>>

/** The limits of a stored value. If it is invalid there are none, and `problem` says why. */
export interface DecodedLoadLimits {
  readonly limits: readonly LoadLimit[]
  readonly problem?: string
}

/** The limits as they are stored. */
export function encodeLoadLimits(limits: readonly LoadLimit[]): string {
  return JSON.stringify({ limits })
}

/** The inverse of {@link encodeLoadLimits}. An empty text has no limits. */
export function decodeLoadLimits(json: string): DecodedLoadLimits {
  if (json === '') return { limits: [] }
  const limits: unknown = decodeJson(textToBytes(json))?.['limits']
  if (!Array.isArray(limits)) return invalid('it is not a JSON object with a list "limits"')
  if (limits.length > LOAD_LIMITS_MAX) return invalid(`it has over ${LOAD_LIMITS_MAX} limits`)
  for (const [at, limit] of limits.entries()) {
    const problem = problemOf(limit)
    if (problem !== undefined) return invalid(`limit ${at + 1} ${problem}`)
  }
  return { limits: limits as LoadLimit[] }
}

function invalid(problem: string): DecodedLoadLimits {
  return { limits: [], problem }
}

/** Quotes nothing of the value, because users that may not read it see the problem too. */
function problemOf(limit: unknown): string | undefined {
  if (typeof limit !== 'object' || limit === null) return 'is not an object'
  const { user, prefix, ...bounds } = limit as JsonRecord
  const subjects = [user, prefix].filter((subject) => subject !== undefined)
  if (subjects.length !== 1 || typeof subjects[0] !== 'string') {
    return 'needs either a "user" or a "prefix", as a string'
  }
  for (const [name, bound] of Object.entries(bounds)) {
    if (!LIMITED_MEASURES.some((measure) => measure === name)) {
      return `has a field that is none of ${LIMITED_MEASURES.join(', ')}`
    }
    if (!Number.isSafeInteger(bound) || Number(bound) < 0) {
      return `needs a whole number that is not negative for "${name}"`
    }
  }
  return undefined
}

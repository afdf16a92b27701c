// Which failures of a request to S3 are repeated, and when. The rules are those of the standard
// retry mode of Amazon's SDKs, with more attempts, since a failed restore costs more than a wait.
import { backoffMs, type Random } from '../../../base/index.ts'

/** The pauses add up to about a quarter of a minute. */
const ATTEMPTS_MAX = 7
/** A server that has never answered is more likely a wrong address, which a command names soon. */
const FIRST_CONTACT_ATTEMPTS_MAX = 3
const BACKOFF = { firstMs: 250, maxMs: 20_000 }

const TRANSIENT_STATUSES = new Set([408, 429, 500, 502, 503, 504])
/** These count with any status. S3 reports some of them with 200, 400, 403 or 409. */
const TRANSIENT_CODES = new Set([
  'BandwidthLimitExceeded',
  'InternalError',
  'OperationAborted',
  'PriorRequestNotComplete',
  'RequestLimitExceeded',
  'RequestThrottled',
  'RequestTimeout',
  'RequestTimeoutException',
  'RequestTimeTooSkewed',
  'ServiceUnavailable',
  'SlowDown',
  'Throttling',
  'ThrottlingException',
  'TooManyRequestsException',
])

/** An answer that reports an error. */
export interface S3ErrorAnswer {
  readonly status: number
  /** Empty if the answer is not in S3's format, such as a proxy's. */
  readonly code: string
  /** The header `Retry-After`. */
  readonly retryAfter?: string | undefined
}

/** The latest failure of a request. */
export interface S3Failure {
  /** Undefined if the connection has failed. */
  readonly answer: S3ErrorAnswer | undefined
  /** The number of failures in a row, from 1. */
  readonly count: number
  /** Whether the S3 server itself has ever answered this client. */
  readonly isServerKnown: boolean
}

/** The pause before the next attempt; undefined if there is none. */
export function retryPauseMs(
  { answer, count, isServerKnown }: S3Failure,
  random?: Random,
): number | undefined {
  const isTransient =
    answer === undefined ||
    TRANSIENT_STATUSES.has(answer.status) ||
    TRANSIENT_CODES.has(answer.code)
  const attemptsMax = isServerKnown ? ATTEMPTS_MAX : FIRST_CONTACT_ATTEMPTS_MAX
  if (!isTransient || count >= attemptsMax) return undefined
  const askedMs = Math.min(Number(answer?.retryAfter) * 1000 || 0, BACKOFF.maxMs)
  return Math.max(backoffMs(BACKOFF, count, random), askedMs)
}

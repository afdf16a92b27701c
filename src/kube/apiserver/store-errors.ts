import { ClientError } from '../../client/index.ts'
import { ApiError } from './api-error.ts'

/** Maps an etcd client error to an API error. Returns undefined for any other error. */
export function storeApiError(error: unknown): ApiError | undefined {
  if (!(error instanceof ClientError)) return undefined
  const { code, message } = error
  const details = { retryAfterSeconds: 1 }
  // No Retry-After here: clients retry on it automatically, and the write may have been applied.
  if (code === 'unknownOutcome') return new ApiError('Timeout', `storage error: ${message}`)
  if (code !== 'refused')
    return new ApiError('ServiceUnavailable', `storage error: ${message}`, details)
  const isTooLarge = /request is too large|message larger than max/.test(message)
  return new ApiError(isTooLarge ? 'RequestEntityTooLarge' : 'InternalError', message)
}

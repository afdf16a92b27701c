import { ClientError } from '../../client/index.ts'
import { ApiError } from './api-error.ts'

/** What clients hear when the store has not done its part; undefined when it was not the store. */
export function storeRefusal(error: unknown): ApiError | undefined {
  if (!(error instanceof ClientError)) return undefined
  const { code, message } = error
  const details = { retryAfterSeconds: 1 }
  // Whoever is told to come again does so by himself, which is right only where nothing was done.
  if (code === 'unknownOutcome') return new ApiError('Timeout', `the store: ${message}`)
  if (code !== 'refused')
    return new ApiError('ServiceUnavailable', `the store: ${message}`, details)
  const isTooLarge = /request is too large|message larger than max/.test(message)
  return new ApiError(isTooLarge ? 'RequestEntityTooLarge' : 'InternalError', message)
}

import { KeelsonError } from '../base/index.ts'
import type { RpcStatusName } from '../rpc/calls/index.ts'

/**
 * What is known about a failed call.
 * - `unavailable`: no endpoint replied in time, and nothing was changed.
 * - `unknownOutcome`: a write was sent and got no reply. It may be applied now, later, or never.
 * - `refused`: the cluster rejected the call. `status` and the message are etcd's.
 * - `compacted`: see {@link CompactedError}.
 * - `storeReplaced`: another store answers, or the store has gone back to an older state.
 * - `badEndpoint`: an endpoint is not a supported URL.
 * - `canceled`: the caller's signal aborted, and nothing was changed.
 * - `closed`: the client was closed, and nothing was changed.
 */
export type ClientErrorCode =
  | 'unavailable'
  | 'unknownOutcome'
  | 'refused'
  | 'compacted'
  | 'storeReplaced'
  | 'badEndpoint'
  | 'canceled'
  | 'closed'

/** The error of a failed client call. */
export class ClientError extends KeelsonError<ClientErrorCode> {
  /** The gRPC status of the last attempt, if there was one. */
  readonly status: RpcStatusName | undefined

  constructor(
    code: ClientErrorCode,
    message: string,
    options?: { cause?: unknown; status?: RpcStatusName },
  ) {
    super(code, message, options)
    this.status = options?.status
  }
}

/** A watch needs a revision that has been compacted, so it has missed events. */
export class CompactedError extends ClientError {
  /** The oldest revision that can still be watched. */
  readonly compactRevision: number

  constructor(compactRevision: number) {
    super('compacted', `the wanted revision is compacted: history begins at ${compactRevision}`)
    this.compactRevision = compactRevision
  }
}

/**
 * Whether a read or a watch needs a revision that is compacted. etcd gives a future revision the
 * same status, so only its text tells the two apart.
 */
export function isCompacted(error: unknown): boolean {
  if (error instanceof CompactedError) return true
  return error instanceof ClientError && error.message.includes('revision has been compacted')
}

/** A handler for a step that has no purpose in another store. It rethrows all other errors. */
export function ignoreStoreReplaced(error: unknown): void {
  if (!(error instanceof ClientError && error.code === 'storeReplaced')) throw error
}

/** A handler that turns the refusal of a method that the server lacks into undefined. */
export function unlessUnimplemented(error: unknown): undefined {
  if (!(error instanceof ClientError && error.status === 'Unimplemented')) throw error
}

/** Whether a request exceeds the store's `--max-request-bytes`. */
export function isTooLarge(error: unknown): boolean {
  return (
    error instanceof ClientError &&
    /request is too large|message larger than max/.test(error.message)
  )
}

/** Whether a call failed because the cluster did not answer, or was overloaded. */
export function isOutage(error: unknown): boolean {
  if (!(error instanceof ClientError)) return false
  // A full store has the same status as an overloaded one, so only the text tells the two apart.
  if (error.code === 'refused') return error.message.includes('too many requests')
  return error.code === 'unavailable' || error.code === 'unknownOutcome'
}

/**
 * Whether a recipe's step may succeed if the recipe starts it again. That holds after an outage or
 * an interruption, in another store, and after the end of a lease, which is all that can be
 * `NotFound`.
 */
export function isTransient(error: unknown): error is ClientError {
  if (!(error instanceof ClientError)) return false
  return error.code !== 'refused' || error.status === 'NotFound' || isOutage(error)
}

/** A handler for a step that may fail at the cluster. It rethrows all other errors. */
export function ignoreClientError(error: unknown): undefined {
  if (!(error instanceof ClientError)) throw error
}

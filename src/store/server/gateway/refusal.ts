import { errorText } from '../../../base/index.ts'
import { RpcError, Status, type RpcStatusName } from '../../../rpc/index.ts'

/** The HTTP status for each gRPC status (google/rpc/code.proto). */
const HTTP_STATUS: Readonly<Record<RpcStatusName, number>> = {
  OK: 200,
  Canceled: 499,
  Unknown: 500,
  InvalidArgument: 400,
  DeadlineExceeded: 504,
  NotFound: 404,
  AlreadyExists: 409,
  PermissionDenied: 403,
  ResourceExhausted: 429,
  FailedPrecondition: 400,
  Aborted: 409,
  OutOfRange: 400,
  Unimplemented: 501,
  Internal: 500,
  Unavailable: 503,
  DataLoss: 500,
  Unauthenticated: 401,
}

/** The HTTP response for a failed call. */
export interface GatewayErrorResponse {
  readonly status: number
  readonly body: { readonly code: number; readonly message: string }
}

/** Maps an error to a response. One without a status becomes `Unknown`, as over gRPC. */
export function refusalOf(error: unknown): GatewayErrorResponse {
  const name = error instanceof RpcError ? error.code : 'Unknown'
  return { status: HTTP_STATUS[name], body: { code: Status[name], message: errorText(error) } }
}

import { errorText } from '../../base/index.ts'
import { ClientError } from '../../client/index.ts'
import { RpcError } from '../../rpc/index.ts'
import { CtlError, type CtlExitCodeName } from './ctl-error.ts'

const LOGIN_REFUSED = 'etcdserver: authentication failed, invalid user ID or password'

/** Converts a failed call into a CtlError. `says` wraps the server's message. */
export function callFailure(
  error: unknown,
  failure: CtlExitCodeName = 'failed',
  says = (text: string): string => text,
): CtlError {
  const text = failureText(error)
  // etcdctl authenticates while it connects, so it reports a connection error.
  if (text === LOGIN_REFUSED) return new CtlError('badConnection', text, { cause: error })
  return new CtlError(failure, says(text), { cause: error })
}

/** etcdctl's message for a failed call: the server's error, or a deadline error. */
export function failureText(error: unknown): string {
  if (error instanceof ClientError && error.code === 'badEndpoint') return error.message
  if (error instanceof ClientError && error.code !== 'refused') return unansweredText(error)
  return isEtcds(error) ? errorText(error) : statusText(error)
}

/** etcdctl retries until its deadline, except for a write, whose first error it reports. */
function unansweredText({ code, cause }: ClientError): string {
  return code === 'unknownOutcome' && isEtcds(cause)
    ? errorText(cause)
    : 'context deadline exceeded'
}

/** The message for a local error: file errors in Go's format, TLS errors without OpenSSL codes. */
export function faultText(error: unknown): string {
  return errorText(error)
    .replace("' -> '", ' ')
    .replace(/^E[A-Z]+: (.*), (\w+) '(.*)'$/s, '$2 $3: $1')
    .replace(/^error:[0-9A-F]+:.*::/, 'tls: ')
}

/** Formats a failed call as Go's gRPC client does. */
export function statusText(error: unknown): string {
  const code = error instanceof RpcError ? error.code : (error as ClientError).status
  return `rpc error: code = ${code ?? 'DeadlineExceeded'} desc = ${errorText(error)}`
}

/** etcd's own errors are printed without a prefix, because scripts match on them. */
function isEtcds(error: unknown): boolean {
  return errorText(error).startsWith('etcdserver: ')
}

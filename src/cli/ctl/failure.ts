import { errorText } from '../../base/index.ts'
import { ClientError } from '../../client/index.ts'
import { RpcError } from '../../rpc/index.ts'
import { CtlError, type Failure } from './ctl-error.ts'

const LOGIN_REFUSED = 'etcdserver: authentication failed, invalid user ID or password'

/** How a command ends whose call failed. `says` makes its own text of the cluster's. */
export function callFailure(
  error: unknown,
  failure: Failure = 'failed',
  says = (text: string): string => text,
): CtlError {
  const text = failureText(error)
  // To etcdctl there is no connection yet while it logs in.
  if (text === LOGIN_REFUSED) return new CtlError('badConnection', text, { cause: error })
  return new CtlError(failure, says(text), { cause: error })
}

/** What etcdctl says of a call that failed: the cluster's own words, or that time ran out. */
export function failureText(error: unknown): string {
  if (error instanceof ClientError && error.code === 'badEndpoint') return error.message
  if (error instanceof ClientError && error.code !== 'refused') return unansweredText(error)
  return isEtcds(error) ? errorText(error) : statusText(error)
}

/** Etcdctl asks on until its time is up, but sends a write once and tells what became of it. */
function unansweredText({ code, cause }: ClientError): string {
  return code === 'unknownOutcome' && isEtcds(cause)
    ? errorText(cause)
    : 'context deadline exceeded'
}

/** What failed on this machine: files as Go tells of them, the rest without OpenSSL's numbers. */
export function faultText(error: unknown): string {
  return errorText(error)
    .replace("' -> '", ' ')
    .replace(/^E[A-Z]+: (.*), (\w+) '(.*)'$/s, '$2 $3: $1')
    .replace(/^error:[0-9A-F]+:.*::/, 'tls: ')
}

/** A failed call as Go's gRPC writes it down. */
export function statusText(error: unknown): string {
  const code = error instanceof RpcError ? error.code : (error as ClientError).status
  return `rpc error: code = ${code ?? 'DeadlineExceeded'} desc = ${errorText(error)}`
}

/** Its texts stand alone: programs look for them. */
function isEtcds(error: unknown): boolean {
  return errorText(error).startsWith('etcdserver: ')
}

import { errorText, KeelsonError } from '../base/index.ts'
import { ClientError, type ClientErrorCode } from '../client/index.ts'
import { MoveError } from '../store/move/protocol.ts'

/** Node's own message, to which no caller has added advice. */
const UNREACHABLE = /^connect E(CONNREFUSED|HOSTUNREACH|NETUNREACH|TIMEDOUT) \S+$/
const UNREACHABLE_ADVICE =
  'no server answers at that address, so check the cluster with keelson status on its host'

/** Hints for errors whose text does not suggest a next step. */
const ADVICE: { readonly [Code in ClientErrorCode]?: string } = {
  unavailable: 'is the cluster up? Check it with keelson status',
  unknownOutcome: 'check whether the write was applied before retrying',
  badEndpoint: '--endpoints takes a list such as 127.0.0.1:2379,127.0.0.1:22379',
}

/** The same for refusals of the Kubernetes API, by the reason of their Status. */
const API_ADVICE: ReadonlyMap<unknown, string> = new Map([
  ['ServiceUnavailable', 'keelson status shows whether the store has a quorum'],
  ['Unauthorized', "the kubeconfig's credentials may have expired, or been revoked"],
])

/** Formats an error as one line, with a hint where one applies. */
export function explain(error: unknown): string {
  // Its further lines say in which state both stores are, and what to do.
  if (error instanceof MoveError) return error.message
  const text = errorText(error).replaceAll(/\s*\n\s*/g, ' ')
  const advice = adviceFor(error)
  return advice === undefined ? text : `${text}; ${advice}`
}

function adviceFor(error: unknown): string | undefined {
  if (error instanceof ClientError) return ADVICE[error.code]
  if (UNREACHABLE.test(errorText(error))) return UNREACHABLE_ADVICE
  return error instanceof KeelsonError ? API_ADVICE.get(error.code) : undefined
}

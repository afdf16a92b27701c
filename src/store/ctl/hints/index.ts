/**
 * The `Hint:` lines that follow an error on stderr, with its cause and the way out.
 *
 * etcdctl's own message often hides the cause: a wrong port, a wrong CA and a lost quorum are all
 * `context deadline exceeded`. Scripts match on that message, so a hint never replaces it, and
 * never changes stdout or the exit code. A hint quotes no key, value or password.
 *
 * - A mistake in the arguments carries its hint in the CtlError.
 * - `refusals.ts` has the hints for what the store has refused.
 * - After a call without an answer, `probe.ts` finds the cause, and `endpoint-hints.ts` words it.
 */
import { ClientError } from '../../../client/index.ts'
import type { CtlDialedEndpoint } from '../connection.ts'
import { CtlError } from '../ctl-error.ts'
import { endpointHints } from './endpoint-hints.ts'
import { refusalHint } from './refusals.ts'

const UNKNOWN_OUTCOME = 'The change may still be applied. Check for it before you repeat it.'

/** The hints for an error and its causes. `dialed` are the endpoints that the command has tried. */
export async function hintsFor(
  error: unknown,
  dialed: readonly CtlDialedEndpoint[],
): Promise<readonly string[]> {
  const causes = causesOf(error)
  const failures = causes.filter((cause) => cause instanceof ClientError)
  const unanswered = failures.filter(isUnanswered)
  const hints = [
    ...causes.map((cause) => (cause instanceof CtlError ? cause.hint : undefined)),
    ...causes.map(({ message }) => refusalHint(message)),
    ...(unanswered.length > 0 ? await endpointHints(dialed, unanswered.some(isTimeout)) : []),
    failures.some(({ code }) => code === 'unknownOutcome') ? UNKNOWN_OUTCOME : undefined,
  ]
  return [...new Set(hints.filter((hint) => hint !== undefined))]
}

function causesOf(error: unknown): readonly Error[] {
  if (!(error instanceof Error)) return []
  const beneath: readonly unknown[] = error instanceof AggregateError ? error.errors : [error.cause]
  return [error, ...beneath.flatMap(causesOf)]
}

/** A peer port refuses every call as `Unimplemented`, which is no answer of the store either. */
function isUnanswered({ code, status }: ClientError): boolean {
  return code === 'unavailable' || code === 'unknownOutcome' || status === 'Unimplemented'
}

function isTimeout({ status }: ClientError): boolean {
  return status === 'DeadlineExceeded'
}

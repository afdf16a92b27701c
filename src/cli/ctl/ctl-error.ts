import { KeelsonError } from '../../base/index.ts'

/** Why a command failed, and the exit code that etcdctl has for it. */
export const EXIT_CODES = {
  failed: 1,
  badConnection: 2,
  badInput: 3,
  badFeature: 4,
  interrupted: 5,
  badArguments: 128,
} as const

/** One of {@link EXIT_CODES}. */
export type Failure = keyof typeof EXIT_CODES

/** Ends a command: its text goes to stderr, unless it is empty because all has been said. */
export class CtlError extends KeelsonError<Failure> {
  readonly exitCode: number

  constructor(
    failure: Failure,
    message: string,
    options?: { readonly cause?: unknown; readonly exitCode?: number },
  ) {
    super(failure, message, options)
    this.exitCode = options?.exitCode ?? EXIT_CODES[failure]
  }
}

/** The arguments do not make sense. */
export function badArguments(message: string): CtlError {
  return new CtlError('badArguments', message)
}

/** The signal whose number `signal` aborted with has ended it, as a shell tells it. */
export function interrupted({ reason }: AbortSignal): CtlError {
  return new CtlError('failed', '', { exitCode: 128 + Number(reason) })
}

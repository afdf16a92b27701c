import { KeelsonError } from '../../base/index.ts'

/** etcdctl's exit code for each kind of failure. */
export const EXIT_CODES = {
  failed: 1,
  badConnection: 2,
  badInput: 3,
  badFeature: 4,
  interrupted: 5,
  /** Keelson's own: a rewind has left out keys of its plan. */
  incomplete: 6,
  badArguments: 128,
} as const

/** One of {@link EXIT_CODES}. */
export type CtlExitCodeName = keyof typeof EXIT_CODES

interface CtlErrorOptions {
  readonly cause?: unknown
  readonly exitCode?: number
  readonly hint?: string | undefined
}

/** Ends a command. The message goes to stderr; it is empty if the failure is already reported. */
export class CtlError extends KeelsonError<CtlExitCodeName> {
  readonly exitCode: number
  /** The way out, where the message is etcdctl's and does not name it. */
  readonly hint: string | undefined

  constructor(failure: CtlExitCodeName, message: string, options?: CtlErrorOptions) {
    super(failure, message, options)
    this.exitCode = options?.exitCode ?? EXIT_CODES[failure]
    this.hint = options?.hint
  }
}

/** An error for invalid arguments. */
export function badArguments(message: string, hint?: string): CtlError {
  return new CtlError('badArguments', message, { hint })
}

/** An error with the shell's exit code for a signal. The abort reason is the signal's number. */
export function interrupted({ reason }: AbortSignal): CtlError {
  return new CtlError('failed', '', { exitCode: 128 + Number(reason) })
}

/** A command's only argument. Throws `wanted` if there is none or more than one. */
export function onlyArgument(args: readonly string[], wanted: string): string {
  const [only] = args
  if (only === undefined || args.length > 1) throw badArguments(wanted)
  return only
}

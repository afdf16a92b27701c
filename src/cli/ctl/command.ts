import type { FlagValues, Flags } from './args/flags.ts'
import type { Io } from './io.ts'
import type { Session } from './session.ts'

/** One call of a command. */
export interface Invocation<F extends Flags = Flags> {
  readonly args: readonly string[]
  /** What stood behind `--`; these are the last of `args` too. */
  readonly afterDashes: readonly string[] | undefined
  readonly flags: FlagValues<F>
  /** The names of the flags that were given. */
  readonly given: ReadonlySet<string>
  readonly ctl: Session
  readonly program: Program
}

/** All commands, for those that are about the others. */
export interface Program {
  readonly root: CtlCommand
  /** Runs a line of arguments to its end and resolves with its exit code. */
  run(args: readonly string[], io: Io): Promise<number>
}

/** A command as plain data: what it is called, what it takes and what it does. */
export interface CtlCommand {
  readonly name: string
  /** What follows the name, for people. */
  readonly usage: string
  readonly about: string
  /** More than one line, for its own help. */
  readonly details?: string
  /** The heading that it stands under. */
  readonly group?: string
  /** For programs: no help tells of it. */
  readonly hidden?: boolean
  readonly flags: Flags
  readonly children: readonly CtlCommand[]
  /** Absent: it only groups its children. Rejects with CtlError. */
  readonly run?: Run
}

type Run = (call: Invocation) => Promise<void>

interface Described {
  readonly usage?: string
  readonly about: string
  readonly details?: string
  readonly hidden?: boolean
}

/** A command that does something. */
export function command<const F extends Flags>(
  name: string,
  spec: Described & { readonly flags?: F; readonly run: (call: Invocation<F>) => Promise<void> },
): CtlCommand {
  const { flags = {}, run, ...described } = spec
  return { name, usage: '', ...described, flags, children: [], run: run as Run }
}

/** A command that has others beneath it; its flags are theirs too. */
export function commandGroup(
  name: string,
  about: string,
  children: readonly CtlCommand[],
  flags: Flags = {},
): CtlCommand {
  return { name, usage: '<subcommand>', about, flags, children }
}

import type { CtlFlagValues, CtlFlagSpecs } from './args/flags.ts'
import type { CtlIo } from './io.ts'
import type { CommandContext } from './command-context.ts'

/** One call of a command. */
export interface CtlInvocation<F extends CtlFlagSpecs = CtlFlagSpecs> {
  readonly args: readonly string[]
  /** The arguments after `--`. They are also the tail of `args`. */
  readonly afterDashes: readonly string[] | undefined
  readonly flags: CtlFlagValues<F>
  /** The names of the flags that were given. */
  readonly given: ReadonlySet<string>
  readonly ctl: CommandContext
  readonly program: CtlCommandTree
}

/** The whole command tree, for commands such as `shell` and `completion`. */
export interface CtlCommandTree {
  readonly root: CtlCommand
  /** Runs one command line and resolves with its exit code. */
  run(args: readonly string[], io: CtlIo): Promise<number>
}

/** A command as plain data: its name, help texts, flags and action. */
export interface CtlCommand {
  readonly name: string
  /** The argument synopsis that help prints after the name. */
  readonly usage: string
  readonly about: string
  /** Further text for the command's own help page. */
  readonly details?: string
  /** The heading under which help lists the command. */
  readonly group?: string
  /** Omits the command from help and completion. */
  readonly hidden?: boolean
  /** The action ignores further arguments, as etcdctl's does, and the user gets a warning. */
  readonly argumentsMax?: number
  /** What that warning advises. */
  readonly ignoredWordsHint?: string
  readonly flags: CtlFlagSpecs
  readonly children: readonly CtlCommand[]
  /** The action, absent for a group of subcommands. Rejects with CtlError. */
  readonly run?: CtlCommandAction
}

type CtlCommandAction = (call: CtlInvocation) => Promise<void>

interface CtlCommandHelp {
  readonly usage?: string
  readonly about: string
  readonly details?: string
  readonly hidden?: boolean
  readonly argumentsMax?: number
  readonly ignoredWordsHint?: string
}

/** Defines a command with an action. One without a `usage` takes no arguments. */
export function command<const F extends CtlFlagSpecs>(
  name: string,
  spec: CtlCommandHelp & {
    readonly flags?: F
    readonly run: (call: CtlInvocation<F>) => Promise<void>
  },
): CtlCommand {
  const { flags = {}, run, ...described } = spec
  const withoutUsage = spec.usage === undefined && { argumentsMax: 0 }
  return {
    name,
    usage: '',
    ...withoutUsage,
    ...described,
    flags,
    children: [],
    run: run as CtlCommandAction,
  }
}

/** Defines a group of subcommands, which inherit its flags. */
export function commandGroup(
  name: string,
  about: string,
  children: readonly CtlCommand[],
  flags: CtlFlagSpecs = {},
): CtlCommand {
  return { name, usage: '<subcommand>', about, flags, children }
}

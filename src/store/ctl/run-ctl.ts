import type { Log } from '../../base/index.ts'
import { ClientError, type Client } from '../../client/index.ts'
import type { CtlCommand, CtlCommandTree } from './command.ts'
import type { CtlDeps } from './connection.ts'
import { CtlError } from './ctl-error.ts'
import { failureText, faultText } from './failure.ts'
import { withEnvironment, type CtlGlobalFlags } from './args/globals.ts'
import { ignoredWordsWarning } from './args/ignored-words.ts'
import { choiceHint, spellingHint } from './args/word-hints.ts'
import { printHints } from './hints/print-hints.ts'
import { withEscapedWarnings, type CtlIo } from './io.ts'
import { loadProgram } from './load-program.ts'
import { parse, type ParsedCtlArguments } from './args/parse.ts'
import { CommandContext } from './command-context.ts'

/** Runs one command to its end and resolves with etcdctl's exit code for it. Never rejects. */
export async function runCtl(
  args: readonly string[],
  streams: CtlIo,
  deps: CtlDeps,
): Promise<number> {
  const io = withEscapedWarnings(streams)
  let ctl: CommandContext | undefined
  try {
    const root = await loadProgram(args)
    const parsed = parse(root, args)
    const readGlobals = (log: Log): CtlGlobalFlags => {
      return withEnvironment(parsed.flags, parsed.given, io.env, log)
    }
    ctl = new CommandContext(io, readGlobals, deps)
    await run(root, parsed, ctl)
    return 0
  } catch (error) {
    const text = error instanceof ClientError ? failureText(error) : faultText(error)
    if (text !== '') io.warn(`Error: ${text}\n`)
    await (ctl?.explain(error) ?? printHints(io, error, []))
    return error instanceof CtlError ? error.exitCode : 1
  }
}

/** Calls `use` with the client that a command without flags would have. */
export async function withCtlClient<Result>(
  io: CtlIo,
  deps: CtlDeps,
  use: (client: Client) => Promise<Result>,
): Promise<Result> {
  const { flags, given } = parse(await loadProgram([]), [])
  const ctl = new CommandContext(io, (log) => withEnvironment(flags, given, io.env, log), deps)
  try {
    return await use(await ctl.client())
  } finally {
    await ctl.close()
  }
}

async function run(
  root: CtlCommand,
  parsed: ParsedCtlArguments,
  ctl: CommandContext,
): Promise<void> {
  const { io, deps } = ctl
  const { path, args, afterDashes, flags, given, help } = parsed
  const command = path.at(-1) ?? root
  const [word] = args
  if (path.length === 1 && word !== undefined) {
    const usage = `\nRun '${root.name} --help' for usage.`
    const hint = spellingHint(word, subcommandNames(root))
    throw new CtlError('failed', `unknown command "${word}" for "${root.name}"${usage}`, { hint })
  }
  if (help || command.run === undefined) {
    // The help formatter is loaded on first use.
    const { helpText } = await import('./args/help.ts')
    await io.write(helpText(path))
    if (help || word === undefined) return
    // etcdctl prints the help, too, and exits with 0.
    const choices = choiceHint(command.name, word, subcommandNames(command))
    return io.warn(`Warning: nothing was done, because "${word}" is not a subcommand. ${choices}\n`)
  }
  try {
    const program: CtlCommandTree = { root, run: (words, from) => runCtl(words, from, deps) }
    await command.run({ args, afterDashes, flags, given, ctl, program })
    // Only now, because some commands refuse such arguments.
    const warning = ignoredWordsWarning(command, args)
    if (warning !== undefined) io.warn(warning)
  } finally {
    await ctl.close()
  }
}

/** The names of the subcommands that help lists. */
function subcommandNames({ children }: CtlCommand): readonly string[] {
  return children.filter(({ hidden }) => hidden !== true).map(({ name }) => name)
}

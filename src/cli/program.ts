import { Command, CommanderError, Help, InvalidArgumentError, Option } from 'commander'
import { agentCommand } from './commands/agent.ts'
import { clusterCommand } from './commands/cluster.ts'
import { debugCommand } from './commands/debug.ts'
import { CTL_COMMANDS } from './ctl-commands.ts'
import { downCommand } from './commands/down.ts'
import { explain } from './explain.ts'
import { OUTPUT_FORMS } from './printer.ts'
import { gatewayCommand } from './commands/gateway.ts'
import { imageCommand } from './commands/image.ts'
import { objectCommand } from './commands/object.ts'
import { recoverCommand } from './commands/recover.ts'
import { upCommand } from './commands/up.ts'

const EXIT_FAILED = 1
const EXIT_USAGE = 2

/** Runs one command. Resolves with the exit status: 0 success, 1 failure, 2 usage error. */
export async function runProgram(args: readonly string[]): Promise<number> {
  let name = 'keelson'
  try {
    const program = buildProgram()
    program.hook('preAction', (_, command) => {
      name = fullName(command)
    })
    await program.parseAsync(args, { from: 'user' })
    // Some commands set their own exit code.
    return Number(process.exitCode ?? 0)
  } catch (error) {
    // Commander prints its own errors, but not those that an action throws.
    const told = error instanceof CommanderError && !(error instanceof InvalidArgumentError)
    if (!told) console.error(`${name}: ${explain(error)}`)
    if (!(error instanceof CommanderError)) return EXIT_FAILED
    return error.exitCode === 0 ? 0 : EXIT_USAGE
  }
}

/** Builds the parser of all commands except ctl's, which only appear in its help. */
export function buildProgram(): Command {
  const program = new Command('keelson')
    .description('A drop-in etcd v3 with a Kubernetes API on top.')
    .exitOverride()
    .configureHelp({ showGlobalOptions: true, visibleCommands })
    .configureOutput({ outputError: (text, write) => write(`${usageLine(text)}\n`) })
    .addOption(
      new Option('-w, --output <form>', 'output format').choices(OUTPUT_FORMS).default('simple'),
    )
    .option('-V, --version', 'print the versions and exit')
  program
    .command('server', "run one member, with etcd's flags")
    .command('sim', 'test simulated clusters under seeded faults')
    .command('chaos', 'test a cluster of real processes under faults')
    .command('ctl', "etcdctl's commands, listed below; ctl is optional")
    .addHelpText('after', '\nExit status: 0 success, 1 failure, 2 usage error.')
  for (const command of commands()) {
    inherit(command, program)
    program.addCommand(command)
  }
  return program
}

function commands(): readonly Command[] {
  return [
    upCommand(),
    downCommand(),
    clusterCommand(),
    agentCommand(),
    imageCommand(),
    recoverCommand(),
    gatewayCommand(),
    objectCommand(),
    debugCommand(),
  ]
}

/** Commander lists these in the help, and picks its suggestion for a typo from them. */
function visibleCommands(command: Command): Command[] {
  const own = new Help().visibleCommands(command)
  if (command.parent !== null) return own
  const ofCtl = Object.entries(CTL_COMMANDS).flatMap(([heading, group]) =>
    Object.entries(group).map(([name, summary]) =>
      new Command(name).summary(summary).helpGroup(heading),
    ),
  )
  return [...own, ...ofCtl]
}

/** Joins commander's error and its suggestion into one line. */
function usageLine(text: string): string {
  const line = text.trim().replaceAll(/\s*\n\s*/g, ' ')
  return `keelson: ${line.replace(/^error: /, '')} (see --help)`
}

/** `addCommand` does not pass the parent's settings on. */
function inherit(command: Command, parent: Command): void {
  command.copyInheritedSettings(parent)
  for (const child of command.commands) inherit(child, command)
}

function fullName(command: Command): string {
  const { parent } = command
  return parent === null ? command.name() : `${fullName(parent)} ${command.name()}`
}

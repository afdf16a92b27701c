import { Command, CommanderError, InvalidArgumentError, Option } from 'commander'
import { clusterCommand } from './commands/cluster.ts'
import { debugCommand } from './commands/debug.ts'
import { explain } from './explain.ts'
import { OUTPUT_FORMS } from './printer.ts'
import { gatewayCommand } from './commands/gateway.ts'
import { objectCommand } from './commands/object.ts'
import { recoverCommand } from './commands/recover.ts'
import { upCommand } from './commands/up.ts'

const EXIT_FAILED = 1
const EXIT_USAGE = 2

/** Runs one command. Resolves with the exit status: 0 done, 1 failed, 2 not understood. */
export async function runProgram(args: readonly string[]): Promise<number> {
  let name = 'keelson'
  try {
    const program = buildProgram()
    program.hook('preAction', (_, command) => {
      name = fullName(command)
    })
    await program.parseAsync(args, { from: 'user' })
    // Commands that end in their own way have set it.
    return Number(process.exitCode ?? 0)
  } catch (error) {
    // Of its own errors commander has told already, but not of those that an action throws.
    const told = error instanceof CommanderError && !(error instanceof InvalidArgumentError)
    if (!told) console.error(`${name}: ${explain(error)}`)
    if (!(error instanceof CommanderError)) return EXIT_FAILED
    return error.exitCode === 0 ? 0 : EXIT_USAGE
  }
}

/** All commands but those of ctl. */
export function buildProgram(): Command {
  const program = new Command('keelson')
    .description('A drop-in, wire-compatible etcd v3.')
    .exitOverride()
    .configureHelp({ showGlobalOptions: true })
    .configureOutput({ outputError: (text, write) => write(`${usageLine(text)}\n`) })
    .addOption(
      new Option('-w, --output <form>', 'how results are shown')
        .choices(OUTPUT_FORMS)
        .default('simple'),
    )
    .option('-V, --version', 'print the versions and exit')
  program
    .command('server', 'run one member (its own flags: keelson server --help)')
    .command('sim', 'whole clusters on virtual time under seeded faults, judged')
    .command('chaos', 'a cluster of real processes under seeded faults, judged and drawn')
    .command('ctl', "etcdctl's commands, also without this word: keelson get KEY")
    .addHelpText('after', '\nExit status: 0 done, 1 failed, 2 not understood.')
  for (const command of commands()) {
    inherit(command, program)
    program.addCommand(command)
  }
  return program
}

function commands(): readonly Command[] {
  return [
    upCommand(),
    clusterCommand(),
    recoverCommand(),
    gatewayCommand(),
    objectCommand(),
    debugCommand(),
  ]
}

/** One line, whatever it suggests. */
function usageLine(text: string): string {
  const line = text.trim().replaceAll(/\s*\n\s*/g, ' ')
  return `keelson: ${line.replace(/^error: /, '')} (see --help)`
}

/** Commands made apart do not get their parent's settings by being added. */
function inherit(command: Command, parent: Command): void {
  command.copyInheritedSettings(parent)
  for (const child of command.commands) inherit(child, command)
}

function fullName(command: Command): string {
  const { parent } = command
  return parent === null ? command.name() : `${fullName(parent)} ${command.name()}`
}

import { Command, Help, Option } from 'commander'
import { agentCommand } from './commands/agent.ts'
import { backupCommand } from './commands/backups/backup.ts'
import { restoreCommand } from './commands/backups/restore.ts'
import { kubectlCommand } from './commands/kubectl.ts'
import { statusCommand } from './commands/status.ts'
import { clusterCommand } from './commands/cluster.ts'
import { consoleCommand } from './commands/console.ts'
import { debugCommand } from './commands/debug.ts'
import { CTL_COMMANDS } from '../store/ctl/ctl-commands.ts'
import { doctorCommand } from './commands/doctor.ts'
import { downCommand } from './commands/down.ts'
import { envtestCommand } from './commands/envtest.ts'
import { explain } from './explain.ts'
import { federationCommand } from './commands/federation.ts'
import { OUTPUT_FORMS } from './printer.ts'
import { gatewayCommand } from './commands/gateway.ts'
import { imageCommand } from './commands/image.ts'
import { kubeconfigCommand } from './commands/kubeconfig.ts'
import { initCommand, joinCommand, upgradeCommand } from './commands/join.ts'
import { moveCommand } from './move/command.ts'
import { objectCommand } from './commands/object.ts'
import { planCommand } from './commands/plan.ts'
import { historyCommand, rewindCommand } from './commands/rewind.ts'
import { whyCommand } from './commands/why.ts'
import { recoverCommand } from './commands/backups/recover.ts'
import { certificateCommand } from './commands/certificate.ts'
import { machineCommand } from './commands/machine.ts'
import { volumeCommand } from './commands/backups/volume.ts'
import { resetCommand } from './commands/reset.ts'
import { runWithClusterCommand } from './commands/run.ts'
import { settingsCommand } from './commands/settings.ts'
import { rootCommand, runCommand, withCommands } from './run-command.ts'
import { takeoverCommand } from './commands/takeover.ts'
import { tokenCommand } from './commands/token.ts'
import { upCommand } from './commands/up.ts'

/** Runs one command. Resolves with the exit status: 0 success, 1 failure, 2 usage error. */
export async function runProgram(args: readonly string[]): Promise<number> {
  const program = buildProgram()
  const misspelt = await commandAfterStoreFlags(program, args)
  return runCommand(program, misspelt === undefined ? args : [misspelt], explain)
}

/** In `--endpoints=URL gett KEY` the unknown word is the command, but commander blames the flag. */
async function commandAfterStoreFlags(
  program: Command,
  args: readonly string[],
): Promise<string | undefined> {
  if (!/^--(endpoints|user|cacert|cert|key)(=|$)/.test(args[0] ?? '')) return undefined
  const word = (await import('../store/ctl/load-program.ts')).firstWord(args)
  const isKnown = program.commands.some((one) => one.name() === word)
  return word === '' || isKnown ? undefined : word
}

/** Builds the parser of all commands except ctl's, which only appear in its help. */
export function buildProgram(): Command {
  const program: Command = rootCommand()
    .description('A drop-in etcd v3 with a Kubernetes API on top.')
    .configureHelp({ showGlobalOptions: true, visibleCommands, subcommandTerm })
    .addOption(
      new Option('-w, --output <form>', 'output format').choices(OUTPUT_FORMS).default('simple'),
    )
    .addOption(new Option('-o <form>', 'the same as --output').choices(OUTPUT_FORMS))
    .on('option:o', (form: string) => program.setOptionValue('output', form))
    .option('-V, --version', 'print the versions and exit')
    .addHelpText('after', '\nExit status: 0 success, 1 failure, 2 usage error.')
  const commands = Object.entries(commandsByTask()).flatMap(([heading, group]) => {
    return group.map((command) => command.helpGroup(heading))
  })
  return withCommands(program, commands)
}

/** In the order of their use. `overview.ts` has the ones that a newcomer needs. */
function commandsByTask(): Readonly<Record<string, readonly Command[]>> {
  return {
    'Try it on this computer:': [upCommand(), kubectlCommand(), clusterCommand(), downCommand()],
    'Run it on your machines:': [
      doctorCommand(),
      initCommand(),
      tokenCommand(),
      joinCommand(),
      takeoverCommand(),
      machineCommand(),
      upgradeCommand(),
      resetCommand(),
    ],
    'Day to day:': [
      statusCommand(),
      consoleCommand(),
      planCommand(),
      whyCommand(),
      settingsCommand(),
      imageCommand(),
      kubeconfigCommand(),
      certificateCommand(),
      federationCommand(),
    ],
    'Keep your data:': [
      backupCommand(),
      restoreCommand(),
      historyCommand(),
      rewindCommand(),
      volumeCommand(),
      recoverCommand(),
      moveCommand(),
    ],
    'Run single parts:': [
      withOwnParser('server', "run one member, with etcd's flags"),
      agentCommand(),
      objectCommand(),
      gatewayCommand(),
      withOwnParser('ctl', 'run an etcdctl command from the lists below; the word ctl is optional'),
    ],
    'Test and debug:': [
      runWithClusterCommand(),
      envtestCommand(),
      withOwnParser('sim', 'test simulated clusters under seeded faults'),
      withOwnParser('chaos', 'test a cluster of real processes under faults'),
      debugCommand(),
    ],
  }
}

/** `run.ts` starts such a command if it is the first word. */
function withOwnParser(name: string, description: string): Command {
  const command: Command = new Command(name).description(description)
  return command
    .allowUnknownOption()
    .allowExcessArguments()
    .action(() => command.error(`the flags of ${name} come after its name`))
}

function subcommandTerm(command: Command): string {
  return new Help().subcommandTerm(command).replace(' [options]', '')
}

/** Commander lists these in the help, and picks its suggestion for a typo from them. */
function visibleCommands(command: Command): Command[] {
  if (command.parent !== null) return new Help().visibleCommands(command)
  const ofCtl = Object.entries(CTL_COMMANDS).flatMap(([heading, group]) =>
    Object.entries(group).map(([name, summary]) =>
      new Command(name).summary(summary).helpGroup(heading),
    ),
  )
  return [...command.commands, ...ofCtl]
}

import { Command, Help, Option } from 'commander'
import { agentCommand } from './commands/agent.ts'
import { clusterCommand } from './commands/cluster.ts'
import { consoleCommand } from './commands/console.ts'
import { debugCommand } from './commands/debug.ts'
import { CTL_COMMANDS } from './ctl-commands.ts'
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
import { objectCommand } from './commands/object.ts'
import { planCommand } from './commands/plan.ts'
import { historyCommand, rewindCommand } from './commands/rewind.ts'
import { whyCommand } from './commands/why.ts'
import { recoverCommand } from './commands/recover.ts'
import { certificateCommand } from './commands/certificate.ts'
import { machineCommand } from './commands/machine.ts'
import { volumeCommand } from './commands/volume.ts'
import { resetCommand } from './commands/reset.ts'
import { runWithClusterCommand } from './commands/run.ts'
import { settingsCommand } from './commands/settings.ts'
import { rootCommand, runCommand, withCommands } from './run-command.ts'
import { tokenCommand } from './commands/token.ts'
import { upCommand } from './commands/up.ts'

/** Runs one command. Resolves with the exit status: 0 success, 1 failure, 2 usage error. */
export function runProgram(args: readonly string[]): Promise<number> {
  return runCommand(buildProgram(), args, explain)
}

/** Builds the parser of all commands except ctl's, which only appear in its help. */
export function buildProgram(): Command {
  const program = rootCommand()
    .description('A drop-in etcd v3 with a Kubernetes API on top.')
    .configureHelp({ showGlobalOptions: true, visibleCommands })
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
  return withCommands(program, commands())
}

function commands(): readonly Command[] {
  return [
    upCommand(),
    downCommand(),
    clusterCommand(),
    runWithClusterCommand(),
    envtestCommand(),
    consoleCommand(),
    planCommand(),
    whyCommand(),
    historyCommand(),
    rewindCommand(),
    doctorCommand(),
    initCommand(),
    tokenCommand(),
    joinCommand(),
    machineCommand(),
    settingsCommand(),
    volumeCommand(),
    certificateCommand(),
    upgradeCommand(),
    resetCommand(),
    agentCommand(),
    imageCommand(),
    federationCommand(),
    kubeconfigCommand(),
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

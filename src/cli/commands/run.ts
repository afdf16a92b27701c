import { Command, InvalidArgumentError } from 'commander'
import { errorText } from '../../base/index.ts'
import { runInForeground } from '../../os/program/foreground.ts'
import { NODES_MAX } from '../../local/up/settings.ts'
import type { ClusterOptions } from '../../local/testing/index.ts'
import { between, directory } from '../flags/read-argument.ts'
import { rootCommand, runCommand, withCommands } from '../run-command.ts'

/** Runs `keelson run` on a parser of its own, which leaves the command's flags to the command. */
export function runRunCommand(args: readonly string[]): Promise<number> {
  const program = rootCommand().enablePositionalOptions()
  const command = runWithClusterCommand().passThroughOptions()
  return runCommand(withCommands(program, [command]), args, errorText)
}

/** `keelson run`: a temporary cluster for tests in any language. */
export function runWithClusterCommand(): Command {
  return new Command('run')
    .summary('run a command against a temporary cluster')
    .description(
      'Start a cluster in memory, run a command with KUBECONFIG and ETCDCTL_ENDPOINTS set, ' +
        "remove the cluster, and exit with the command's status.",
    )
    .usage('[options] -- <command> [args...]')
    .argument('<command>', 'the program to run')
    .argument('[args...]', 'its arguments')
    .option('--members <count>', 'number of members, from 1 to 9 (default: 1)', between(1, 9))
    .option(
      '--nodes <count>',
      'simulated nodes (default: 1; 0 without controllers)',
      between(0, NODES_MAX),
    )
    .option('--crds <path>', 'install the CRDs of this folder or file; repeatable', paths)
    .option('--no-controllers', 'run neither the controllers nor the scheduler')
    .option('--data-dir <dir>', 'keep the data in this directory, not in memory', directory)
    .option('--verbose', "print the cluster's warnings and errors")
    .action(async (command: string, args: readonly string[], options: ClusterOptions) => {
      if (command === '') throw new InvalidArgumentError('the command is empty')
      const cluster = await (await import('../../local/testing/index.ts')).startCluster(options)
      try {
        process.exitCode = await runInForeground('keelson run', command, args, { ...cluster.env })
      } finally {
        await cluster.stop()
      }
    })
}

function paths(text: string, earlier: readonly string[] = []): readonly string[] {
  return [...earlier, directory(text)]
}

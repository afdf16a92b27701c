import { spawn, type ChildProcess } from 'node:child_process'
import { constants } from 'node:os'
import { isatty } from 'node:tty'
import { Command, InvalidArgumentError } from 'commander'
import { errorText } from '../../base/index.ts'
import { startCluster, type ClusterOptions } from '../../testing/index.ts'
import { directory } from '../flags/read-argument.ts'
import { nodeCount } from '../local/node-names.ts'
import { rootCommand, runCommand, withCommands } from '../run-command.ts'

const SIGNALS = ['SIGINT', 'SIGQUIT', 'SIGTERM', 'SIGHUP', 'SIGUSR2'] as const
/** A terminal sends these to the command too, and a second one would cut its clean-up short. */
const FROM_KEYBOARD: readonly string[] = ['SIGINT', 'SIGQUIT']
/** A shell's exit statuses. */
const EXIT_NOT_EXECUTABLE = 126
const EXIT_NOT_FOUND = 127
const EXIT_SIGNALLED = 128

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
    .option('--members <count>', 'number of members, from 1 to 9 (default: 1)', memberCount)
    .option('--nodes <count>', 'simulated nodes (default: 1; 0 without controllers)', nodeCount(0))
    .option('--crds <path>', 'install the CRDs of this folder or file; repeatable', paths)
    .option('--no-controllers', 'run neither the controllers nor the scheduler')
    .option('--data-dir <dir>', 'keep the data in this directory, not in memory', directory)
    .option('--verbose', "print the cluster's warnings and errors")
    .action(async (command: string, args: readonly string[], options: ClusterOptions) => {
      if (command === '') throw new InvalidArgumentError('the command is empty')
      const cluster = await startCluster(options)
      try {
        const env = { ...process.env, ...cluster.env }
        process.exitCode = await statusOf(spawn(command, args, { stdio: 'inherit', env }))
      } finally {
        await cluster.stop()
      }
    })
}

/** Passes signals on until the command ends, and resolves with its status as a shell gives it. */
function statusOf(child: ChildProcess): Promise<number> {
  for (const signal of SIGNALS) {
    const hasArrived = isatty(0) && FROM_KEYBOARD.includes(signal)
    process.on(signal, () => hasArrived || child.kill(signal))
  }
  return new Promise((resolve) => {
    child.once('exit', (code, signal) => {
      resolve(signal === null ? (code ?? 0) : EXIT_SIGNALLED + constants.signals[signal])
    })
    child.on('error', ({ code, message }: NodeJS.ErrnoException) => {
      const why = { ENOENT: 'command not found', EACCES: 'permission denied' }[code ?? '']
      console.error(`keelson run: ${child.spawnfile}: ${why ?? message}`)
      resolve(code === 'ENOENT' ? EXIT_NOT_FOUND : EXIT_NOT_EXECUTABLE)
    })
  })
}

function memberCount(text: string): number {
  if (/^[1-9]$/.test(text)) return Number(text)
  throw new InvalidArgumentError('want a number from 1 to 9')
}

function paths(text: string, earlier: readonly string[] = []): readonly string[] {
  return [...earlier, directory(text)]
}

import type { Command } from 'commander'
import { installedDir } from '../../machines/layout/installed-dir.ts'
import { directory } from './read-argument.ts'

/** Adds `--data-dir`, whose default is the directory of this host's machine. */
export function withMachineDir(command: Command): Command {
  return command
    .option(
      '--data-dir <dir>',
      "this machine's data directory (default: data-dir in the config file)",
      directory,
    )
    .hook('preAction', async () => {
      command.setOptionValue('dataDir', command.getOptionValue('dataDir') ?? (await installedDir()))
    })
}

/** Adds `--data-dir` to a command that serves both `up` and machines. */
export function withClusterDir(command: Command): Command {
  const help = "the cluster's data directory (default: ./data, or this machine's directory)"
  return command.option('--data-dir <dir>', help, directory)
}

import { Command, InvalidArgumentError } from 'commander'
import { errorText } from '../../base/index.ts'
import { splitToken } from '../../kube/api/objects/bootstrap-token.ts'
import { directory, httpsUrl } from '../flags/read-argument.ts'
import { MACHINE_DIR, type JoinFlags, type MachineFlags } from '../join/flags.ts'
import { rootCommand, runCommand, withCommands } from '../run-command.ts'
import { withNodeOptions } from './agent.ts'

/** Runs `keelson join` or `init` without loading the other commands, which would stay in memory. */
export function runJoinCommand(args: readonly string[]): Promise<number> {
  return runCommand(withCommands(rootCommand(), [initCommand(), joinCommand()]), args, errorText)
}

/** `keelson init`: makes this machine the first of a cluster. */
export function initCommand(): Command {
  const command = new Command('init').description(
    'run the first machine of a cluster: a member, an API server and a node',
  )
  return withMachineOptions(command).action(async (flags: MachineFlags) => {
    // Imported late, because every command loads this file.
    await (await import('../join/run-join.ts')).runInit(flags)
  })
}

/** `keelson join`: makes this machine a node of a cluster, and perhaps a member. */
export function joinCommand(): Command {
  const command = new Command('join')
    .description('run this machine as a node of a cluster; keelson token create prints the line')
    .argument('<url>', 'URL of an API server', httpsUrl)
    .requiredOption('--token <token>', 'bootstrap token; needed only until the machine has joined')
    .requiredOption('--ca-hash <sha256:hex>', "hash of the public key of the cluster's CA", caHash)
    .option('--control-plane', 'also run a member of the store and an API server')
    .option('--certificate-key <hex>', "decrypts the cluster's keys, for --control-plane")
  return withMachineOptions(command).action(async (url: string, flags: JoinFlags) => {
    checkSecrets(flags)
    await (await import('../join/run-join.ts')).runJoin(url, flags)
  })
}

function withMachineOptions(command: Command): Command {
  return withNodeOptions(
    command
      .option(
        '--data-dir <dir>',
        "directory of the machine's keys and data",
        directory,
        MACHINE_DIR,
      )
      .option('--server-flag <--name=value>', 'a flag of keelson server; repeatable', serverFlag),
  )
}

/** These are checked here, because commander would repeat a bad value in its message. */
function checkSecrets({ token, controlPlane, certificateKey, serverFlag }: JoinFlags): void {
  if (splitToken(token) === undefined) {
    throw new InvalidArgumentError('--token must have the form abcdef.0123456789abcdef')
  }
  if (controlPlane === true && !/^[0-9a-f]{64}$/.test(certificateKey ?? '')) {
    const source = 'which keelson token create --control-plane prints'
    throw new InvalidArgumentError(`--control-plane needs the --certificate-key ${source}`)
  }
  if (controlPlane !== true && (certificateKey ?? serverFlag) !== undefined) {
    throw new InvalidArgumentError('--certificate-key and --server-flag need --control-plane')
  }
}

function caHash(text: string): string {
  if (/^sha256:[0-9a-f]{64}$/i.test(text)) return text.toLowerCase()
  throw new InvalidArgumentError('want sha256: and 64 hexadecimal digits')
}

function serverFlag(text: string, earlier: readonly string[] = []): readonly string[] {
  if (/^--[a-z][-a-z0-9]*(=|$)/.test(text)) return [...earlier, text]
  throw new InvalidArgumentError('want a flag with its value, such as --tls-san=api.example.com')
}

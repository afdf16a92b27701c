import { existsSync } from 'node:fs'
import { resolve } from 'node:path'
import { Command } from 'commander'
import { errorText, printable } from '../../base/index.ts'
import { findProgram } from '../../os/index.ts'
import { runInForeground } from '../../os/program/foreground.ts'
import { ownCluster } from '../../machines/find-cluster/index.ts'
import { withClusterDir } from '../flags/machine-dir.ts'
import { rootCommand, runCommand, withCommands } from '../run-command.ts'
import { refuseVoteOnly } from '../../machines/layout/machine.ts'

/** Runs `keelson kubectl` on a parser of its own, which leaves kubectl's flags to kubectl. */
export function runKubectlCommand(args: readonly string[]): Promise<number> {
  const program = rootCommand().enablePositionalOptions()
  const command = kubectlCommand().passThroughOptions().allowUnknownOption()
  return runCommand(withCommands(program, [command]), args, errorText)
}

/** `keelson kubectl`: the host's kubectl, aimed at the host's cluster. */
export function kubectlCommand(): Command {
  return withClusterDir(new Command('kubectl'))
    .summary("run kubectl with this cluster's kubeconfig")
    .description(
      "Run the kubectl on PATH as the administrator of this host's cluster. " +
        '$KUBECONFIG and ~/.kube/config are ignored. To use another file, pass --kubeconfig.',
    )
    .argument('[args...]', "kubectl's arguments")
    .action(async (args: readonly string[], { dataDir }: { readonly dataDir?: string }) => {
      if (findProgram('kubectl') === undefined) {
        throw new Error(
          'kubectl is not on PATH; install it: https://kubernetes.io/docs/tasks/tools',
        )
      }
      const KUBECONFIG = await ownKubeconfig(dataDir)
      const named = process.env['KUBECONFIG']
      if (
        named &&
        resolve(named) !== KUBECONFIG &&
        !args.some((arg) => /^--kubeconfig\b/.test(arg))
      ) {
        console.error(printable(`Using ${KUBECONFIG}. Plain kubectl would use $KUBECONFIG.`))
      }
      process.exitCode = await runInForeground('keelson kubectl', 'kubectl', args, { KUBECONFIG })
    })
}

async function ownKubeconfig(dataDir: string | undefined): Promise<string> {
  const { kind, dir, kubeconfig } = await ownCluster(dataDir)
  if (existsSync(kubeconfig)) return kubeconfig
  if (kind === 'node')
    throw new Error('this machine is only a node; run this on a member (a control-plane machine)')
  const { readMemberRecord } = await import('../../machines/layout/machine-dir.ts')
  refuseVoteOnly(await readMemberRecord(dir))
  throw new Error(`the cluster in ${dir} has no Kubernetes API, or has never started`)
}

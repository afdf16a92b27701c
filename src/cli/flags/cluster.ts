import { InvalidArgumentError, type Command } from 'commander'
import type {
  ConnectedKubeApiTarget,
  CommandAccessNeeds,
  ClusterTargetFlags,
} from '../../machines/find-cluster/api.ts'
import type { KubeClient } from '../../kube/client/kube-client.ts'
import { withClusterDir, withMachineDir } from './machine-dir.ts'

export type { ClusterTargetFlags }

/** A cluster's API, reached as the user. */
export type CliKubeConnection = ConnectedKubeApiTarget & { readonly client: KubeClient }

/** Adds `--data-dir` and `--kubeconfig`, and says which selects the cluster if both are given. */
export function withDirOrKubeconfig(command: Command): Command {
  return withClusterDir(command)
    .option(
      '--kubeconfig <file>',
      "kubeconfig file (default: $KUBECONFIG, or else this host's cluster or ~/.kube/config)",
    )
    .hook('preAction', () => {
      const { dataDir, kubeconfig } = command.opts<ClusterTargetFlags>()
      if (dataDir === undefined || kubeconfig === undefined) return
      console.error(
        'warning: --kubeconfig takes precedence over --data-dir in selecting the cluster',
      )
    })
}

/** Adds the {@link ClusterTargetFlags}. */
export function withCluster(command: Command): Command {
  const help = 'the namespace (default: the namespace of the kubeconfig context)'
  return withKubeconfig(command).option('-n, --namespace <name>', help, namespaceName)
}

/** Adds the flags that choose a cluster. The action's options are then a `MachineCommandTarget`. */
export function withMachineTarget(command: Command, purpose: CommandAccessNeeds = {}): Command {
  return withKubeconfig(command).hook('preAction', async () => {
    const { chooseMachine } = await import('../../machines/find-cluster/machine.ts')
    const target = await chooseMachine(command.opts(), purpose)
    for (const [name, value] of Object.entries(target)) command.setOptionValue(name, value)
  })
}

/** Adds `--data-dir` to a command that writes, and that needs the keys of a member. */
export function changesOwnCluster(command: Command): Command {
  return onMemberMachine(command).hook('preAction', async () => {
    const { announceMember } = await import('../../machines/find-cluster/machine.ts')
    await announceMember(command.opts<{ dataDir: string }>().dataDir)
  })
}

/** For a command that needs a machine of `init` or `join`, and does not apply to `keelson up`. */
export function onMemberMachine(command: Command): Command {
  return withMachineDir(command).hook('preAction', async () => {
    const { refuseUpCluster } = await import('../../machines/find-cluster/machine.ts')
    await refuseUpCluster(command.opts<{ dataDir: string }>().dataDir)
  })
}

function withKubeconfig(command: Command): Command {
  return withDirOrKubeconfig(command).option(
    '--context <name>',
    'the kubeconfig context (default: the current context)',
  )
}

/** Loads the kubeconfig. It sends no request. */
export async function connect(
  flags: ClusterTargetFlags,
  purpose?: CommandAccessNeeds,
): Promise<CliKubeConnection> {
  // Imported late, because every command loads this file.
  const { openTarget } = await import('../../machines/find-cluster/api.ts')
  const { ApiClient } = await import('../../kube/client/api-client.ts')
  const { KubeClient } = await import('../../kube/client/kube-client.ts')
  const { realClock } = await import('../../os/index.ts')
  const target = await openTarget(flags, purpose)
  const api = new ApiClient({ transport: target.transport, clock: realClock, name: 'keelson' })
  return { ...target, client: new KubeClient(api) }
}

/** The flags with which a command that the user pastes reaches the same cluster. */
export function clusterWords({
  kubeconfig,
  context,
}: ConnectedKubeApiTarget['named']): readonly string[] {
  const flags = Object.entries({ '--kubeconfig': kubeconfig, '--context': context })
  return flags.flatMap(([flag, value]) => (value === undefined ? [] : [flag, value]))
}

/** Parses the name of a namespace. */
export function namespaceName(text: string): string {
  if (/^[a-z0-9]([-a-z0-9]{0,61}[a-z0-9])?$/.test(text)) return text
  throw new InvalidArgumentError('want lower-case letters, digits and dashes')
}

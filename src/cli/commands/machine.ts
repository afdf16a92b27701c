import { Command } from 'commander'
import { printable } from '../../base/index.ts'
import type { MachineRemoveFlags } from '../../machines/removal/remove.ts'
import type { MachineCommandTarget } from '../../machines/find-cluster/machine.ts'
import { confirmLosses } from '../confirm.ts'
import { changesOwnCluster, withMachineTarget } from '../flags/cluster.ts'
import { duration } from '../flags/read-argument.ts'
import { show, type OutputFormatFlag } from '../printer.ts'

// What reaches the cluster is imported late, because every command loads this file.

/** `keelson machine`: the machines of a cluster that `keelson init` has started. */
export function machineCommand(): Command {
  const list = withMachineTarget(new Command('list'))
    .description('list the machines, with their roles and states')
    .action((_: object, command: Command) => listMachines(command.optsWithGlobals()))
  const remove = changesOwnCluster(new Command('remove'))
    .description('remove a machine: move its volumes away, drain it, and revoke its access')
    .argument('<name>', 'the machine to remove; run the command on a different machine')
    .option('--force', 'delete its pods at once, whatever their disruption budgets say')
    .option('--timeout <duration>', 'how long the drain may take (default: 5m)', duration)
    .option('--discard-volumes', 'do not move its local volumes')
    .option(
      '-y, --yes',
      'do not ask before moving volumes, or before abandoning volumes that are not moved',
    )
    .action((name: string, _: object, command: Command) => {
      return removeMachine(name, command.optsWithGlobals())
    })
  const release = changesOwnCluster(new Command('release'))
    .description("let a node use a former member's address")
    .argument(
      '<hosts...>',
      'IP addresses or --tls-san names at which no client expects an API server any more',
    )
    .action((hosts: string[], _: object, command: Command) => {
      return releaseHosts(hosts, command.optsWithGlobals())
    })
  return new Command('machine')
    .description('list and remove the machines of a cluster')
    .addCommand(list)
    .addCommand(remove)
    .addCommand(release)
}

async function releaseHosts(
  hosts: readonly string[],
  flags: MachineCommandTarget & OutputFormatFlag,
): Promise<void> {
  const { releaseHosts: release } = await import('../../machines/removal/release.ts')
  const released = await release(hosts, flags)
  const rows = released.map((host) => [
    `released ${printable(host)}; a node can now get a serving certificate for it`,
  ])
  const ifEmpty = 'nothing was released, because none of these hosts is reserved for an API server'
  await show({ json: { released }, head: ['done'], rows, ifEmpty }, flags.output)
}

async function listMachines(flags: MachineCommandTarget & OutputFormatFlag): Promise<void> {
  const { listMachines: list } = await import('../../machines/status/list-machines.ts')
  const { machines, problem } = await list(flags)
  const head = ['name', 'address', 'role', 'state', 'version', 'keelson']
  const rows = machines.map(({ name, address, role, state, version, keelsonVersion }) =>
    [name, address, role, state, version, keelsonVersion].map((cell) => printable(cell)),
  )
  await show(
    { json: { machines, problem }, head, rows, ifEmpty: 'there are no machines' },
    flags.output,
  )
  if (problem === undefined) return
  console.error(printable(problem))
  process.exitCode = 1
}

async function removeMachine(
  name: string,
  flags: MachineRemoveFlags & OutputFormatFlag & { readonly yes?: boolean },
): Promise<void> {
  const { planRemoval } = await import('../../machines/removal/remove.ts')
  const removal = await planRemoval(name, flags)
  const losses = [...removal.losses]
  if (losses.length > 0 && removal.volumes.length > 0)
    losses.push('to keep the volumes that have a backup, run keelson volume restore --move first')
  const moves = removal.moving.map((claim) => `this moves ${claim}, and restarts its pods`)
  // A script is stopped only by a loss, since earlier releases asked it for nothing else.
  const isAgreed = flags.yes === true || (losses.length === 0 && !process.stdin.isTTY)
  await confirmLosses([...moves, ...losses], isAgreed)
  const moved = await removal.run((progress) => console.error(printable(progress)))
  if (removal.isMember) {
    console.error(`the admin.kubeconfig of ${printable(name)} and its copies no longer work`)
    console.error(
      "warning: the removed machine still has the cluster's keys, " +
        'and can sign itself new certificates; ' +
        'only keelson certificate rotate makes those keys useless',
    )
  }
  const json = { removed: name, volumes: removal.volumes, moved, hasKeys: removal.isMember }
  const done = `removed ${printable(name)}; if that machine still runs, run keelson reset there`
  await show({ json, head: ['done'], rows: [[done]] }, flags.output)
}

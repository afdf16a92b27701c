import { Command } from 'commander'
import { printable } from '../../../base/index.ts'
import type { ObjectName } from '../../../kube/api/objects/resource.ts'
import { confirmLosses } from '../../confirm.ts'
import { connect, withCluster, type ClusterTargetFlags } from '../../flags/cluster.ts'
import { show, type OutputFormatFlag } from '../../printer.ts'

type VolumeFailoverFlags = ClusterTargetFlags &
  OutputFormatFlag & { readonly to?: string; readonly yes?: boolean }

const CLAIM = ['<claim>', 'the PersistentVolumeClaim, as NAME or NAMESPACE/NAME'] as const

// Imported late, because every command loads this file.
const load = () => import('../../../machines/volume-commands/failover.ts')

/** `keelson volume promote`. */
export function promoteCommand(): Command {
  return withCluster(new Command('promote'))
    .description('switch a claim whose node is lost to an outdated copy, and lose the newer writes')
    .argument(...CLAIM)
    .option('--to <node>', 'the node whose copy to use (default: the node with the newest copy)')
    .option('-y, --yes', 'accept the loss of the newer writes without asking')
    .action((claim: string, _: object, command: Command) =>
      promote(claim, command.optsWithGlobals()),
    )
}

/** `keelson volume dismiss`. */
export function dismissCommand(): Command {
  return withCluster(new Command('dismiss'))
    .description("remove a claim's notice that a failover has lost writes")
    .argument(...CLAIM)
    .action((claim: string, _: object, command: Command) =>
      dismiss(claim, command.optsWithGlobals()),
    )
}

async function promote(text: string, flags: VolumeFailoverFlags): Promise<void> {
  const { client, namespace } = await connect(flags, { writes: true })
  const promotion = await (await load()).planPromotion(client, claimAt(text, namespace), flags.to)
  await confirmLosses(promotion.losses, flags.yes === true)
  await promotion.run()
  const { claim, from, to } = promotion
  const rows = [[claim, from, to].map(printable)]
  await show({ json: { claim, from, to }, head: ['claim', 'from', 'to'], rows }, flags.output)
}

async function dismiss(text: string, flags: VolumeFailoverFlags): Promise<void> {
  const { client, namespace } = await connect(flags, { writes: true })
  const notice = await (await load()).dismissLosses(client, claimAt(text, namespace))
  const line =
    notice === undefined ? `${text} has no notice of lost writes` : `dismissed: ${notice}`
  await show(
    { json: { dismissed: notice ?? null }, head: ['done'], rows: [[printable(line)]] },
    flags.output,
  )
}

/** `text` is `NAME`, `pvc/NAME`, or `NAMESPACE/NAME` as the list shows it. */
function claimAt(text: string, usual: string): ObjectName {
  const parts = text.replace(/^(pvc|persistentvolumeclaims?)\//, '').split('/')
  const [name = '', namespace = usual] = parts.toReversed()
  return { namespace, name }
}

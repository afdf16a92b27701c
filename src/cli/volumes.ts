// What `keelson volume list` and `keelson volume move` do with a running cluster.
import { printable } from '../base/index.ts'
import { ANY_NODE, nodeOfVolume } from '../kube/api/objects/local-volumes.ts'
import { openCluster } from '../machines/restores/claims/session.ts'
import type { VolumeBackupFlags } from '../machines/restores/volumes/command.ts'
import { listVolumes } from '../machines/volume-commands/list.ts'
import { askToMove, awaitMoves, obstacleTo } from '../machines/volume-commands/move.ts'
import { readVolumes, volumesWith } from '../machines/volume-commands/move.ts'
import { claimText } from '../kube/api/objects/local-volumes.ts'
import { connect, type ClusterTargetFlags } from './flags/cluster.ts'
import { show, type OutputFormatFlag } from './printer.ts'

const PATIENCE_MS = 300_000

type VolumeMoveFlags = ClusterTargetFlags &
  OutputFormatFlag & { readonly to?: string; readonly cancel?: boolean; readonly timeout?: number }

export async function showVolumes(flags: VolumeBackupFlags & OutputFormatFlag): Promise<void> {
  const volumes = await listVolumes((await openCluster(flags)).client)
  const head = ['claim', 'volume', 'class', 'size', 'node', 'state', 'notes'] as const
  const rows = volumes.map((one) => head.map((key) => printable([one[key]].flat().join('. '))))
  await show({ json: { volumes }, head, rows, ifEmpty: 'there are no local volumes' }, flags.output)
}

/** `text` is `NAME`, `pvc/NAME`, or `NAMESPACE/NAME` as the list shows it. */
export async function moveVolume(text: string, flags: VolumeMoveFlags): Promise<void> {
  const { to = ANY_NODE, timeout: patienceMs = PATIENCE_MS } = flags
  const { client, namespace: usual } = await connect(flags, { writes: true })
  const parts = text.replace(/^(pvc|persistentvolumeclaims?)\//, '').split('/')
  const [name = '', namespace = usual] = parts.toReversed()
  const view = await readVolumes(client)
  const all = volumesWith(view, { namespace, name })
  const tell = (progress: string): void => console.error(printable(progress))
  for (const one of flags.cancel ? [] : all) {
    const obstacle = obstacleTo(view, one, to)
    if (obstacle) throw new Error(printable(`${claimText(one)} cannot move: ${obstacle}`))
  }
  await askToMove(client, all, flags.cancel ? null : to)
  const leaving = flags.cancel ? [] : all.filter((one) => nodeOfVolume(one) !== to)
  if (leaving.length === 0) tell(`${text} stays on ${all.map(nodeOfVolume)[0]}`)
  const moved = await awaitMoves({ client, patienceMs, tell }, leaving)
  for (const one of moved) tell(`${one.claim} has moved from ${one.from} to ${one.to}`)
  const head = ['claim', 'volume', 'from', 'to'] as const
  const rows = moved.map((one) => head.map((key) => printable(one[key])))
  await show({ json: { moved }, head, rows }, flags.output)
}

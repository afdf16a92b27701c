// `keelson restore machine` puts all volumes on one machine. A later `restore volumes --move` still
// gets what it asks for: those volumes move on to the node that it names.
import { Node, PersistentVolume } from '../../../kube/api/generated/core.ts'
import { LOCAL_DRIVER } from '../../../kube/api/objects/local-volumes.ts'
import type { KubeClient } from '../../../kube/client/kube-client.ts'
import { askToMove, awaitMoves } from '../../volume-commands/move.ts'
import {
  localVolumes,
  type VolumeJobReport,
  type VolumeBackupContext,
} from '../../backups/volumes/cluster.ts'

/** On a volume: the UID of the lost Node that had it. A later Node of that name has another. */
const RESTORED_FROM = `${LOCAL_DRIVER}/restored-from`
const PATIENCE_MS = 300_000

/** Records that a volume was a lost node's. */
export async function markOrigin(client: KubeClient, volume: string, node: string): Promise<void> {
  const uid = (await client.get(Node, { name: node }))?.metadata.uid
  if (uid !== undefined) await mark(client, volume, uid)
}

/** Resolves with the reports, in which each volume that has moved is restored on its new node. */
export async function moveOn(
  { client, tell }: VolumeBackupContext,
  moves: ReadonlyMap<string, string>,
  reports: readonly VolumeJobReport[],
): Promise<readonly VolumeJobReport[]> {
  const movedTo = new Map<string, string>()
  for (const [from, to] of moves) {
    const uid = (await client.get(Node, { name: from }))?.metadata.uid
    const all = (await localVolumes(client)).filter(({ object: { metadata } }) => {
      return uid !== undefined && metadata.annotations?.[RESTORED_FROM] === uid
    })
    const leaving = all.filter(({ node }) => node !== to).map(({ object }) => object)
    await askToMove(client, leaving, to)
    await awaitMoves({ client, patienceMs: PATIENCE_MS, tell }, leaving)
    for (const { object } of all) {
      await mark(client, object.metadata.name, null)
      movedTo.set(object.metadata.name, to)
    }
  }
  return reports.map((one) => {
    const node = movedTo.get(one.volume)
    return node === undefined || one.outcome === 'failed'
      ? one
      : { ...one, node, outcome: 'restored' }
  })
}

async function mark(client: KubeClient, name: string, uid: string | null): Promise<void> {
  const metadata = { annotations: { [RESTORED_FROM]: uid } }
  await client.patch(PersistentVolume, { name }, { metadata })
}

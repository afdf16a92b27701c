import type {
  VolumeBackupJobResult,
  VolumeBackupWork,
} from '../../../kube/addons/local-volumes/backups/orders.ts'
import { listSaved } from '../../../kube/addons/local-volumes/backups/restic.ts'
import { descentOf } from '../../../kube/api/objects/lineage/descent.ts'
import { storageBytes } from '../../../kube/csi-protocol/capabilities.ts'
import { listIds } from '../repository/files.ts'
import { changeLedger } from '../../../store/backup/verify/ledger-file.ts'
import { proveRepaired, repairIfNeeded } from '../repository/repair.ts'
import { defaultScratch } from '../../../store/backup/verify/scratch.ts'
import {
  askAgent,
  report,
  type LocalVolume,
  type VolumeJobReport,
  type VolumeBackupContext,
} from './cluster.ts'
import { markVolumes } from './marks.ts'
import { folderIn, placeOf } from '../repository/repository-files.ts'
import { prepareRepository, repositoryForNodes } from '../repository/repository.ts'

/** Each node has five uploads in flight, and the caller holds a part of each in memory. */
const NODES_AT_ONCE = 4
const NOT_HELD =
  'its node has reported no failure, but the repository has no snapshot of this volume'

/** Has all nodes save their volumes, under the name of a backup. */
export async function saveVolumes(
  session: VolumeBackupContext,
  backup: string,
  all: readonly LocalVolume[],
  scratch: string = defaultScratch(),
): Promise<readonly VolumeJobReport[]> {
  const { client, repository, signal, tell } = session
  await prepareRepository(repository, signal)
  const bench = { repository, scratch, signal }
  const wasDamaged = await repairIfNeeded(bench, tell)
  const forNodes = await repositoryForNodes(repository, signal)
  const results = new Map<string, VolumeBackupJobResult>()
  const nodes = new Set(all.map(({ node }) => node)).values()
  const askInTurn = async (): Promise<void> => {
    for (const node of nodes) {
      tell(`saving the volumes of ${node}`)
      const work = workOf(
        backup,
        all.filter((one) => one.node === node),
        forNodes.id,
      )
      for (const result of await askAgent(session, node, work, forNodes.repository)) {
        results.set(`${node}/${result.volume}`, result)
      }
    }
  }
  await Promise.all(Array.from({ length: NODES_AT_ONCE }, askInTurn))
  const damaged = wasDamaged ? await proveRepaired(bench, backup) : undefined
  const saved = await listSaved(repository, signal)
  const keys = (await listIds(folderIn(repository, 'keys', signal))).toSorted()
  const { proofs } = await changeLedger(placeOf(repository, signal), ({ snapshots }) => {
    return {
      keys,
      snapshots: { ...snapshots, ...Object.fromEntries(saved.map((one) => [one.id, one.backup])) },
    }
  })
  await markVolumes(client, { place: repository.url, saved, proofs }, bench)
  const reports = all.map((local) => {
    const { node, handle: volume } = local
    const said = results.get(`${node}/${volume}`)
    const isHeld = saved.some((one) => one.backup === backup && one.volume === volume)
    const error = said?.outcome === 'failed' ? said.error : isHeld ? damaged?.get(volume) : NOT_HELD
    const result: VolumeBackupJobResult = error
      ? { volume, outcome: 'failed', error }
      : { volume, outcome: 'saved' }
    return report(session, local, result, 'VolumeBackupFailed')
  })
  return Promise.all(reports)
}

/** The order for one node's volumes. */
export function workOf(
  backup: string,
  own: readonly LocalVolume[],
  repositoryId: string,
): VolumeBackupWork {
  const shapes = own.map(({ handle, object }) => {
    const { spec } = object
    const shape = {
      capacityBytes: storageBytes(spec.capacity),
      storageClass: spec.storageClassName,
      ancestors: descentOf(object)?.ancestors,
    }
    return [handle, shape] as const
  })
  return {
    type: 'save',
    backup,
    volumes: [...new Set(own.map(({ handle }) => handle))],
    claims: Object.fromEntries(own.map(({ handle, claim }) => [handle, claim])),
    shapes: Object.fromEntries(shapes),
    repositoryId,
  }
}

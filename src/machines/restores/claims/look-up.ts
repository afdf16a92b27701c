// The points of a claim for the commands that only read. Those also work without a cluster.
import { UsageError } from '../../../base/index.ts'
import { claimFactsOf } from '../../../kube/api/backups/claim-data.ts'
import { keyOf } from '../../../kube/api/objects/resource.ts'
import type { InformerCacheReader } from '../../../kube/client/cache/view.ts'
import { hasStatus } from '../../../kube/client/kube-client.ts'
import { abortOnSignals } from '../../../kube/control-plane/process/remote-deps.ts'
import { readVolumes } from '../../volume-commands/move.ts'
import { pointOf } from './claim.ts'
import type { RestorePointFileReader } from './extract.ts'
import { filesOfBackup, filesOnNode } from './point-files.ts'
import type { RestorePoint } from './points.ts'
import { openBackups, openCluster, sessionFor } from './session.ts'
import type { RestoreAccessFlags, OpenedVolumeBackups, RestoreCommandDeps } from './session.ts'
import { backupPoints, surveyClaim, type ClaimName, type ClaimRestorePointList } from './survey.ts'

const NAME = /^[a-z0-9]([-a-z0-9.]{0,251}[a-z0-9])?$/

/** What was found of a claim. */
export interface ClaimRestoreSourceLookup {
  readonly source: ClaimName
  readonly survey: ClaimRestorePointList
  readonly backups: OpenedVolumeBackups | undefined
  /** Why the survey has only backups. */
  readonly clusterFailure: unknown
  /** The point with this id, or else the one that a restore would take. */
  open(id: string | undefined): {
    readonly point: RestorePoint
    readonly files: RestorePointFileReader
  }
}

/** Reads `NAME`, `pvc/NAME` or `NAMESPACE/NAME`. */
export function parseClaim(text: string, usual: string): ClaimName {
  const parts = text.replace(/^(pvc|persistentvolumeclaims?)\//, '').split('/')
  const [name = '', namespace = usual] = parts.toReversed()
  if (parts.length <= 2 && NAME.test(name) && NAME.test(namespace)) return { namespace, name }
  throw new UsageError(`expected a claim as NAME or NAMESPACE/NAME, not ${JSON.stringify(text)}`)
}

export async function lookUp(
  text: string,
  flags: RestoreAccessFlags,
): Promise<ClaimRestoreSourceLookup> {
  let source = parseClaim(text, flags.namespace ?? 'default')
  const backups = await openBackups(flags)
  let cluster:
    { readonly session: RestoreCommandDeps; readonly view: InformerCacheReader } | undefined
  let clusterFailure: unknown
  try {
    const { client, namespace } = await openCluster(flags)
    source = parseClaim(text, namespace)
    cluster = { view: await readVolumes(client), session: sessionFor(client, backups) }
  } catch (error) {
    if (backups === undefined || hasStatus(error, 403)) throw error
    clusterFailure = error
  }
  const survey = cluster
    ? await surveyClaim(cluster.session, cluster.view, source, backups)
    : { points: backupPoints(backups, claimFactsOf(keyOf(source), [], undefined)), unasked: [] }
  const filesOf = (point: RestorePoint): RestorePointFileReader => {
    const { repository } = backups ?? {}
    const signal = cluster?.session.signal ?? abortOnSignals()
    if (point.saved && repository) return filesOfBackup(repository, point.saved.id, signal)
    if (!point.saved && cluster) return filesOnNode(cluster.session, point.node, point.address)
    throw new Error(
      `cannot read the restore point ${point.id} without access to the cluster or backup ` +
        'location that holds it',
    )
  }
  const open = (id: string | undefined) => {
    const point = pointOf(cluster?.view, survey, backups, { source, point: id })
    return { point, files: filesOf(point) }
  }
  return { source, survey, backups, clusterFailure, open }
}

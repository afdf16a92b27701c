// The local volumes of a cluster, and the agents that have them.
import { randomUUID } from 'node:crypto'
import { errorText, sleep } from '../../../base/index.ts'
import { BACKUPS_ROUTE } from '../../../kube/addons/local-volumes/backups/orders.ts'
import type * as orders from '../../../kube/addons/local-volumes/backups/orders.ts'
import { Event, PersistentVolume } from '../../../kube/api/generated/core.ts'
import { isDiscarded, nodeOfVolume } from '../../../kube/api/objects/local-volumes.ts'
import { timeText } from '../../../kube/api/times.ts'
import { hasStatus, type KubeClient } from '../../../kube/client/kube-client.ts'
import { realClock } from '../../../os/index.ts'
import type { JsonObject } from '../../../proto/index.ts'
import { lend, type ServedResticRepository } from './lending.ts'

/** A backup that was missed begins at the start of the cluster, before the agents answer. */
const PATIENCE_MS = 30_000
const RETRY_MS = 1000

/** What a backup or a restore of volumes works with. */
export interface VolumeBackupContext {
  readonly client: KubeClient
  /** With the user's password. Nodes get another. */
  readonly repository: orders.ResticRepositoryAccess
  readonly signal: AbortSignal
  readonly tell: (progress: string) => void
}

/** A PersistentVolume of the local driver. */
export interface LocalVolume {
  readonly object: PersistentVolume
  readonly handle: string
  readonly node: string
  /** `NAMESPACE/NAME`; empty if it has none. */
  readonly claim: string
}

/** What became of a PersistentVolume. */
export type VolumeJobReport = orders.VolumeBackupJobResult & {
  readonly claim: string
  readonly node: string
}

/** Undefined for a volume of another driver, and for a simulated one. */
export function localVolumeOf(object: PersistentVolume): LocalVolume | undefined {
  const { csi, claimRef } = object.spec
  const node = nodeOfVolume(object)
  const { namespace = 'default', name } = claimRef ?? {}
  const claim = name === undefined ? '' : `${namespace}/${name}`
  return csi && node ? { object, handle: csi.volumeHandle, node, claim } : undefined
}

/** All local volumes but those that are about to be deleted. */
export async function localVolumes(client: KubeClient): Promise<readonly LocalVolume[]> {
  const { items } = await client.list(PersistentVolume)
  return items.filter((one) => !isDiscarded(one)).flatMap((one) => localVolumeOf(one) ?? [])
}

/**
 * Has an agent do some work, and serves it the repository meanwhile: to append to for a backup, and
 * else to read. The node gets only the password of `repository`. A failure to reach it is the
 * result of each volume.
 */
export async function askAgent(
  { client, signal, tell }: VolumeBackupContext,
  node: string,
  work: orders.VolumeBackupWork,
  repository: orders.ResticRepositoryAccess,
): Promise<readonly orders.VolumeBackupJobResult[]> {
  const job = randomUUID()
  const access = work.type === 'save' ? 'append' : 'read'
  const path = `/api/v1/nodes/${node}/proxy/${BACKUPS_ROUTE}`
  let loan: ServedResticRepository | undefined
  let toldFault: string | undefined
  try {
    for (let answeredAt = realClock.now(); ;) {
      signal.throwIfAborted()
      try {
        loan ??= await lend(client, repository, { node, job, access })
        const order: orders.VolumeBackupJobRequest = {
          ...work,
          repository: loan.repository,
          id: job,
        }
        const body = JSON.parse(JSON.stringify(order)) as JsonObject
        const { results } = (await client.api.call(
          'POST',
          path,
          body,
        )) as orders.VolumeBackupJobResponse
        if (results !== undefined) return withFault(results, loan.fault())
        if (loan.fault() !== toldFault) tell(`warning: ${node} is retrying: ${loan.fault()}`)
        toldFault = loan.fault()
        answeredAt = realClock.now()
      } catch (cause) {
        const isFinal = hasStatus(cause, 403, 404)
        if (isFinal || realClock.now() - answeredAt > PATIENCE_MS) {
          return unreached(node, work, cause)
        }
        await sleep(realClock, RETRY_MS, signal)
      }
    }
  } finally {
    await loan?.close()
  }
}

/** The node's restic knows only the status of a request that has failed here. */
function withFault(
  results: readonly orders.VolumeBackupJobResult[],
  fault: string | undefined,
): readonly orders.VolumeBackupJobResult[] {
  return results.map((result) => {
    if (fault === undefined || result.outcome !== 'failed') return result
    return { ...result, error: `cannot use the backup location: ${fault}; ${result.error}` }
  })
}

function unreached(
  node: string,
  work: orders.VolumeBackupWork,
  cause: unknown,
): readonly orders.VolumeBackupJobResult[] {
  const error = `cannot reach the agent of the node ${node}: ${errorText(cause)}`
  const volumes = work.type === 'save' ? work.volumes : [work.volume]
  return volumes.map((volume) => ({ volume, outcome: 'failed', error }))
}

/** Tells the user of a result, and leaves an Event on the volume's claim if it has failed. */
export async function report(
  { client, tell }: VolumeBackupContext,
  { object, node, claim }: LocalVolume,
  result: orders.VolumeBackupJobResult,
  reason: 'VolumeBackupFailed' | 'VolumeRestoreFailed',
): Promise<VolumeJobReport> {
  const { apiVersion, kind, metadata, spec } = object
  const namespace = spec.claimRef?.namespace ?? 'default'
  tell(`${metadata.name}: ${result.outcome === 'failed' ? result.error : result.outcome}`)
  if (result.outcome === 'failed') {
    const now = timeText(realClock.wallTime())
    const event = {
      metadata: { namespace, name: `${metadata.name.slice(0, 200)}.${randomUUID()}` },
      involvedObject: spec.claimRef ?? { apiVersion, kind, name: metadata.name, uid: metadata.uid },
      type: 'Warning',
      reason,
      message: result.error,
      count: 1,
      firstTimestamp: now,
      lastTimestamp: now,
      source: { component: 'keelson-backup' },
    }
    await client.create(Event, event).catch(() => undefined)
  } else if (result.setAside !== undefined) {
    tell(`${metadata.name}: an older copy on ${node} is now in ${result.setAside}`)
  }
  return { ...result, volume: metadata.name, claim, node }
}

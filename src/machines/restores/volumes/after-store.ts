// The last part of `keelson restore machine` and `restore local`: the volumes, once the restored
// cluster runs. It overwrites nothing, so it can be repeated.
import { existsSync } from 'node:fs'
import { statfs } from 'node:fs/promises'
import { errorText, sleep } from '../../../base/index.ts'
import { completeAmong, listSaved } from '../../../kube/addons/local-volumes/backups/restic.ts'
import {
  restic,
  type ResticVolumeSnapshot,
} from '../../../kube/addons/local-volumes/backups/restic.ts'
import { isPooled } from '../../../kube/addons/local-volumes/names.ts'
import { Lease } from '../../../kube/api/generated/coordination.ts'
import { Node, PersistentVolume, Pod } from '../../../kube/api/generated/core.ts'
import { nodeOfVolume } from '../../../kube/api/objects/local-volumes.ts'
import { controllerOf } from '../../../kube/api/objects/owners.ts'
import { isReady } from '../../../kube/api/objects/pods.ts'
import { VolumePlacement } from '../../../kube/api/objects/volume-placement.ts'
import { hasStatus, type KubeClient } from '../../../kube/client/kube-client.ts'
import { hasReportedSince, isSuspected } from '../../../kube/client/node-liveness.ts'
import { storageBytes } from '../../../kube/csi-protocol/capabilities.ts'
import { realClock, roomForCopy } from '../../../os/index.ts'
import { backupsOfVolume } from '../../backups/repository/retention.ts'
import { factsOfVolume } from '../../backups/volumes/claims.ts'
import { RestorePointAgentClient } from '../claims/restore-point-agent-client.ts'
import { reasonsToLeave, type VolumeToRestore } from './after-store-plan.ts'
import {
  localVolumes,
  type LocalVolume,
  type VolumeJobReport,
  type VolumeBackupContext,
} from '../../backups/volumes/cluster.ts'
import { markListed } from '../../backups/volumes/marks.ts'
import { markOrigin } from './move-on.ts'
import { restoreVolumes } from './restore.ts'

const LOOK_MS = 500
/** The control plane gives a silent node up well within this time. */
const PATIENCE_MS = 180_000

/** The cluster that has been restored. */
export interface ClusterAfterStoreRestore {
  /** The nodes that the restore has started. The first takes the volumes of lost ones. */
  readonly own: readonly string[]
  /** A folder on the disk of that node's volumes. */
  readonly dir: string
  /** When the restored store was started, in Unix milliseconds. */
  readonly startedAt: number
  /** The store's backup, if the user has named its file. */
  readonly backup: string | undefined
  /** Whether a node's agent runs, although it may not know the restored cluster's address. */
  readonly answers: (node: Node) => Promise<boolean>
}

/** A volume that is not restored, although nothing has failed. */
export interface UnrestoredVolume extends Pick<VolumeJobReport, 'volume' | 'claim' | 'node'> {
  readonly outcome: 'left'
  readonly reason: string
  /** Whether a backup has it. */
  readonly isSaved: boolean
}

/** Restores the saved volumes of lost nodes, and names each one that it leaves. */
export async function restoreAfterStore(
  session: VolumeBackupContext,
  cluster: ClusterAfterStoreRestore,
): Promise<readonly (VolumeJobReport | UnrestoredVolume)[]> {
  const { client, tell } = session
  const { own } = cluster
  const [target] = own
  await patiently(session, 'the Kubernetes API does not answer', () => localVolumes(client))
  if ((await localVolumes(client)).length === 0 || target === undefined) return []
  const saved = await savedIn(session)
  if (saved.length > 0) await markSaved(session, saved)
  // The marks may have given a volume of Keelson 0.5 its descent.
  const volumes = await localVolumes(client)
  const backup = saved.find((one) => one.backup === cluster.backup)?.backup
  if (cluster.backup !== undefined && backup === undefined && saved.length > 0) {
    tell(`${cluster.backup} has no volumes, so each comes from its newest backup`)
  }
  const usable = completeAmong(saved.filter((one) => !backup || one.backup === backup))
  const chosen = new Map(
    volumes.map((one) => [one.handle, backupsOfVolume(usable, factsOfVolume(one))[0]]),
  )
  const facts: VolumeToRestore[] = []
  for (const one of volumes) facts.push(await factsOf(session, one, chosen.get(one.handle)))
  const wanted = facts.filter(({ bytes }) => bytes !== undefined)
  const involved = new Set(wanted.flatMap(({ node, replicas }) => [node, ...replicas, ...own]))
  const running = await runningNodes(session, cluster, involved)
  const { bavail, blocks, bsize } = await statfs(cluster.dir)
  const freeBytes = roomForCopy(bavail * bsize, blocks * bsize)
  const reasons = reasonsToLeave(facts, { own, running, freeBytes })
  const left = volumes.flatMap(({ object, claim, node, handle }): UnrestoredVolume | [] => {
    const volume = object.metadata.name
    const reason = reasons.get(volume)
    return reason
      ? { volume, claim, node, outcome: 'left', reason, isSaved: !!chosen.get(handle) }
      : []
  })
  const taken = facts.filter(({ name }) => !reasons.has(name))
  if (taken.length === 0) return left
  const lost = taken.map(({ node }) => node).filter((node) => !own.includes(node))
  const moves = new Map(lost.map((node) => [node, target]))
  const only = new Set(taken.map(({ name }) => name))
  for (const { name, node } of taken) if (moves.has(node)) await markOrigin(client, name, node)
  const off = taken.flatMap(({ replicas }) => replicas)
  const reports = await restoreVolumes(session, { backup, moves, off, only })
  const done = reports.filter(({ outcome }) => outcome !== 'failed')
  await patiently(session, 'a restored volume is not bound to its claim', () => {
    return areBound(client, done)
  })
  await releasePods(client, done)
  return [...reports, ...left]
}

/** Empty if no volume was ever saved at this place. */
async function savedIn({
  repository,
  signal,
}: VolumeBackupContext): Promise<readonly ResticVolumeSnapshot[]> {
  if (repository.s3 === undefined && !existsSync(repository.url)) return []
  return listSaved(repository, signal).catch((error: unknown) => {
    if (repository.s3 && errorText(error).includes('key does not exist')) return []
    throw error
  })
}

/** The store's backup was taken before those of its volumes, so it names older ones. */
async function markSaved(
  session: VolumeBackupContext,
  saved: readonly ResticVolumeSnapshot[],
): Promise<void> {
  await patiently(session, 'cannot record the backups in their volumes', async () => {
    await markListed(session, saved)
    return true
  })
}

async function factsOf(
  { client, repository, signal }: VolumeBackupContext,
  { object, node, handle }: LocalVolume,
  saved: ResticVolumeSnapshot | undefined,
): Promise<VolumeToRestore> {
  const placement = await client.get(VolumePlacement, object.metadata)
  const reports = Object.entries(placement?.status?.nodes ?? {})
  const replicas = reports.filter(([name, { has }]) => has && name !== node).map(([name]) => name)
  const known = { name: object.metadata.name, node, replicas }
  if (saved === undefined) return { ...known, bytes: undefined }
  // A pool allocates twice the size of its volumes.
  if (isPooled(handle)) return { ...known, bytes: 2 * (storageBytes(object.spec.capacity) ?? 0) }
  const stats = await restic(repository, ['stats', '--json', '--no-lock', saved.id], { signal })
  return { ...known, bytes: (JSON.parse(stats) as { readonly total_size: number }).total_size }
}

/**
 * Resolves with the other nodes that run, once the own ones have reported and the control plane has
 * given up the rest. Until then a Node is Ready only because it was when the backup was taken.
 */
async function runningNodes(
  session: VolumeBackupContext,
  { own, startedAt, answers }: ClusterAfterStoreRestore,
  names: ReadonlySet<string>,
): Promise<ReadonlySet<string>> {
  const { client, tell } = session
  const leaseOf = (name: string) => client.get(Lease, { namespace: 'kube-node-lease', name })
  const hasReported = async (name: string): Promise<boolean> => {
    return hasReportedSince(await leaseOf(name), startedAt)
  }
  const running = new Set<string>()
  for (const name of names) {
    if (own.includes(name)) {
      await patiently(session, `the node ${name} has not started`, () => hasReported(name))
      // An agent renews its Lease before it opens its port.
      await patiently(session, `the agent of ${name} does not answer`, async () => {
        return (await new RestorePointAgentClient(client).absenceOf(name))?.state !== 'unreachable'
      })
      continue
    }
    tell(`checking that ${name} no longer runs, which takes up to a minute`)
    await patiently(
      session,
      `the node ${name} does not answer, but is still marked Ready`,
      async () => {
        const node = await client.get(Node, { name })
        if ((await hasReported(name)) || (node && (await answers(node)))) return running.add(name)
        return isSuspected(await leaseOf(name), realClock.wallTime()) && !(node && isReady(node))
      },
    )
  }
  return running
}

async function areBound(client: KubeClient, reports: readonly VolumeJobReport[]): Promise<boolean> {
  const { items } = await client.list(PersistentVolume)
  return reports.every(({ volume, node }) => {
    const found = items.find(({ metadata }) => metadata.name === volume)
    return found && nodeOfVolume(found) === node && found.status.phase !== 'Pending'
  })
}

/** A StatefulSet would wait for ever for a lost node to end the pods of these volumes. */
async function releasePods(client: KubeClient, reports: readonly VolumeJobReport[]): Promise<void> {
  const nodeOf = new Map(reports.map(({ claim, node }) => [claim, node]))
  for (const pod of (await client.list(Pod)).items) {
    const { metadata, spec } = pod
    const isStranded = (spec.volumes ?? []).some(({ persistentVolumeClaim: source }) => {
      const node = nodeOf.get(`${metadata.namespace}/${source?.claimName}`)
      return node !== undefined && spec.nodeName !== undefined && spec.nodeName !== node
    })
    if (!isStranded || controllerOf(pod) === undefined) continue
    const options = { gracePeriodSeconds: 0, preconditions: { uid: metadata.uid } }
    await client.delete(Pod, metadata, options).catch((error: unknown) => {
      if (!hasStatus(error, 404, 409)) throw error
    })
  }
}

/** Asks until the answer is truthy. A cluster that has just started may fail any request. */
async function patiently(
  { signal }: VolumeBackupContext,
  problem: string,
  ask: () => Promise<unknown>,
): Promise<void> {
  for (const end = realClock.now() + PATIENCE_MS; ; await sleep(realClock, LOOK_MS, signal)) {
    try {
      if (await ask()) return
    } catch (cause) {
      if (realClock.now() > end) throw new Error(`${problem}: ${errorText(cause)}`, { cause })
    }
    if (realClock.now() > end) throw new Error(problem)
  }
}

/** Tells what is left, and how it comes back. Throws unless all that the backups have is back. */
export function conclude(
  results: readonly (VolumeJobReport | UnrestoredVolume)[],
  tell: (text: string) => void,
): void {
  const left = results.filter((one) => one.outcome === 'left')
  for (const { volume, claim, reason } of left) {
    tell(`warning: ${claim || volume} is not restored: ${reason}`)
  }
  const saved = left.filter(({ isSaved }) => isSaved).length
  if (saved > 0) {
    tell('keelson restore volumes --move OLD=NEW restores saved volumes onto any node')
  }
  const failed = results.filter(({ outcome }) => outcome === 'failed').length
  if (failed > 0) throw new Error(`${failed} of ${results.length} volumes could not be restored`)
  if (saved > 0)
    throw new Error(`${saved} of ${results.length} volumes are still only in the backup`)
}

// Between the volumes of a node and a repository.
import { join } from 'node:path'
import { errorText } from '../../../../base/index.ts'
import { findProgram } from '../../../../os/index.ts'
import type { Pod } from '../../../api/generated/core.ts'
import type { VolumeVersion } from '../../../api/objects/volume-version.ts'
import { beginCopies, writersOf } from '../copying.ts'
import { isPooled, RESTIC_CACHE_DIR } from '../names.ts'
import { originOfFiles, type SourceVolumeQuotaCharge } from '../pool/limits.ts'
import { exclusively, existingVolume } from '../storage.ts'
import { versionForCopy } from '../versions.ts'
import { hookOf } from './hooks.ts'
import type { VolumeBackupJobRequest, VolumeBackupJobResult } from './orders.ts'
import { oweHook, settleHook, type BackupHookRunnerDeps } from './owed-hooks.ts'
import { DATA, idOf, restic, tagsFor } from './restic.ts'
import { SUMS, writeSums } from './sums.ts'

type SaveVolumesRequest = VolumeBackupJobRequest & { readonly type: 'save' }

/** What a transfer needs of its agent. */
export interface VolumeBackupTransferDeps extends BackupHookRunnerDeps {
  readonly pods: () => readonly Pod[]
}

/** Volumes with the UIDs of the pods that write them. */
interface VolumeBackupGroup {
  readonly volumes: readonly string[]
  readonly pods: readonly string[]
}

/** Saves volumes. Those that share a pod show one instant, and fail together. */
export async function saveVolumes(
  host: VolumeBackupTransferDeps,
  order: SaveVolumesRequest,
): Promise<readonly VolumeBackupJobResult[]> {
  // Before any pod is disturbed.
  await checkRepository(host, order)
  const results: VolumeBackupJobResult[] = []
  const singles: VolumeBackupGroup[] = []
  for (const volume of order.volumes) {
    try {
      await existingVolume(host.storage, volume)
      singles.push({ volumes: [volume], pods: writersOf(host.storage.volumes.dataDir(volume)) })
    } catch (error) {
      results.push({ volume, outcome: 'failed', error: errorText(error) })
    }
  }
  for (const group of joinedByPods(singles)) {
    const result = await saveGroup(host, order, group).then(
      () => ({ outcome: 'saved' }) as const,
      (error: unknown) => ({ outcome: 'failed', error: errorText(error) }) as const,
    )
    results.push(...group.volumes.map((volume) => ({ volume, ...result })))
  }
  return results
}

/** Merges the groups that have a pod in common. */
export function joinedByPods(groups: readonly VolumeBackupGroup[]): readonly VolumeBackupGroup[] {
  let joined: readonly VolumeBackupGroup[] = []
  for (const group of groups) {
    const touches = ({ pods }: VolumeBackupGroup): boolean =>
      pods.some((uid) => group.pods.includes(uid))
    const parts = [...joined.filter(touches), group]
    const volumes = parts.flatMap((part) => part.volumes)
    const pods = [...new Set(parts.flatMap((part) => part.pods))]
    joined = [...joined.filter((one) => !touches(one)), { volumes, pods }]
  }
  return joined
}

async function checkRepository(
  { storage, signal }: VolumeBackupTransferDeps,
  order: SaveVolumesRequest,
): Promise<void> {
  const { repository } = order
  const node = `the node ${storage.nodeName}`
  if (findProgram('restic') === undefined) throw new Error(`restic is not installed on ${node}`)
  const id = await idOf(repository, signal).catch((cause: unknown) => {
    throw new Error(`${node} cannot open ${repository.url}: ${errorText(cause)}`, { cause })
  })
  if (order.repositoryId !== id) {
    const advice = 'all machines need one shared folder, or S3'
    throw new Error(`${node} has another repository at ${repository.url}; ${advice}`)
  }
}

/** restic reads a copy, since files that change while they are read would not fit together. */
async function saveGroup(
  host: VolumeBackupTransferDeps,
  order: SaveVolumesRequest,
  { volumes, pods }: VolumeBackupGroup,
): Promise<void> {
  const { storage, signal } = host
  const stages = new Map<string, string>()
  try {
    for (const id of volumes) stages.set(id, await storage.volumes.scratchFor(id))
    const copies = [...stages].map(([id, stage]) => {
      return { from: storage.volumes.dataDir(id), to: join(stage, DATA) }
    })
    // A pre hook may lock a database, so the long part of the copy comes before it.
    const finish = await exclusively(storage, { volumes }, () => beginCopies(storage, copies))
    const writers = host.pods().filter(({ metadata }) => pods.includes(metadata.uid))
    let time = 0
    const versions = new Map<string, VolumeVersion | undefined>()
    await betweenHooks(host, writers, () => {
      return exclusively(storage, { volumes }, async () => {
        for (const id of volumes) versions.set(id, await versionForCopy(storage, id))
        time = await finish()
      })
    })
    const origins = new Map<string, SourceVolumeQuotaCharge>()
    for (const id of volumes.filter(isPooled)) {
      const { capacityBytes } = await existingVolume(storage, id)
      origins.set(id, await originOfFiles(storage.pool, storage.volumes.dataDir(id), capacityBytes))
    }
    const repository = { ...order.repository, cacheDir: join(storage.dir, RESTIC_CACHE_DIR) }
    for (const [id, cwd] of stages) {
      const names = { backup: order.backup, volume: id, claim: order.claims?.[id] ?? '' }
      const { bytes } = await writeSums(cwd, signal, origins.get(id))
      const state = { group: volumes, time, bytes, version: versions.get(id) }
      const tags = tagsFor({ ...order.shapes?.[id], ...names, ...state })
      // Each file of a copy looks changed, so an earlier snapshot would be loaded in vain.
      const args = ['backup', '--force', `--host=${storage.nodeName}`, ...tags, DATA, SUMS]
      await restic(repository, args, { cwd, signal })
    }
  } finally {
    for (const stage of stages.values()) await storage.volumes.discard(stage)
  }
}

/** A post hook runs after a failure or an abort too, because it may undo what the pre hook did. */
export async function betweenHooks(
  host: BackupHookRunnerDeps,
  [pod, ...others]: readonly Pod[],
  work: () => Promise<unknown>,
): Promise<void> {
  host.signal.throwIfAborted()
  if (pod === undefined) {
    await work()
    return
  }
  const hooks = { pre: hookOf(pod, 'pre'), post: hookOf(pod, 'post') }
  const { uid: podUid, name: podName } = pod.metadata
  const run = async (phase: keyof typeof hooks): Promise<void> => {
    const hook = hooks[phase]
    const signal = phase === 'pre' ? host.signal : undefined
    const problem = hook && (await host.runHook(podUid, hook, signal))
    // An agent that stops may have cut the hook short, so the next one runs it again.
    const isOwed = problem !== undefined && host.signal.aborted
    if (phase === 'post' && hook && !isOwed) await settleHook(host.storage, podUid)
    if (problem === undefined) return
    const text = `the ${phase} hook of the pod ${podName} failed: ${problem}`
    if (hook?.mayFail !== true) throw new Error(text)
    host.storage.deps.log.warn('a backup continues after a failed hook', { error: text })
  }
  if (hooks.post) await oweHook(host.storage, { podUid, podName, hook: hooks.post })
  try {
    await run('pre')
    await betweenHooks(host, others, work)
  } catch (error) {
    await run('post').catch(() => undefined)
    throw error
  }
  await run('post')
}

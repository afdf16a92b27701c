import { existsSync } from 'node:fs'
import { join } from 'node:path'
import { errorText, SILENT_LOG } from '../../base/index.ts'
import type { NodeHealthTracker } from '../../kube/node/node-health.ts'
import type { KubeClientDeps } from '../../kube/client/deps.ts'
import { syncOnDemand } from '../../kube/network/sync-on-demand.ts'
import { ImagePullJournal, PULLS_DIR } from '../../kube/node/cri/image-pull-journal.ts'
import { realClock } from '../../os/index.ts'
import { ContainerdImageStore } from '../containerd/containerd-image-store.ts'
import { snapshotterIn } from '../containerd/own-containerd.ts'
import { importArchives } from '../like-k3s/image-archives.ts'
import { likenessOf } from '../../kube/control-plane/like-k3s/index.ts'
import { upOrInstalledDir } from '../layout/installed-dir.ts'
import { refuseVoteOnly, type MachineRecord } from '../layout/machine.ts'
import { FILES, readMemberRecord, readNodeRecord } from '../layout/machine-dir.ts'
import { pauseArchiveIn } from '../containerd/own-pause.ts'
import { pauseImage } from '../../kube/addons/images/pause.ts'

/**
 * The images of the machine in `dir`. Without a directory, that is the usual one, unless the
 * working directory has the data of `up`. Undefined if no machine is meant.
 */
export async function machineImages(
  given: string | undefined,
): Promise<ContainerdImageStore | undefined> {
  const dir = given ?? (await upOrInstalledDir())
  // Other users cannot look into a machine's directory, and mean their own `up`.
  const record = existsSync(join(dir, FILES.node)) ? await readNodeRecord(dir) : undefined
  if (record === undefined) return undefined
  refuseVoteOnly(await readMemberRecord(dir))
  const journal = new ImagePullJournal(join(record.rootDir, PULLS_DIR), {
    clock: realClock,
    log: SILENT_LOG,
  })
  return ContainerdImageStore.open({
    socket: record.runtimeEndpoint,
    snapshotter: snapshotterIn(join(dir, FILES.containerd)),
    journal,
    scratchDir: dir,
  })
}

/**
 * Loads Keelson's sandbox image unless containerd has it, and resolves with its name. Undefined if
 * the machine uses another. A failure is retried later: only a running agent can free a full disk.
 */
export async function loadPause(
  deps: KubeClientDeps,
  machine: MachineRecord,
  health: NodeHealthTracker,
): Promise<string | undefined> {
  const { containerdDir: dir, flags } = machine
  if (!dir || flags.sandboxImage || !existsSync(pauseArchiveIn(dir))) return undefined
  const load = async (): Promise<void> => {
    const images = await openRecovered(deps, machine)
    const isLoaded = (await images.list()).some(({ name }) => name === pauseImage())
    if (!isLoaded) await images.load(pauseArchiveIn(dir))
  }
  const attempt = async (): Promise<void> => {
    await load().catch((error: unknown) => {
      // The first text stays, because later ones may differ only in a temporary name.
      const text = `cannot load the sandbox image: ${errorText(error)}`
      health.update({ sandboxProblem: health.current.sandboxProblem ?? text })
      throw error
    })
    health.update({ sandboxProblem: undefined })
  }
  await attempt().catch(syncOnDemand(deps, 'the sandbox image', attempt))
  return pauseImage()
}

/**
 * On a machine that is like k3s, imports the archives in k3s's folder of images, and resolves with
 * the names of their images. Never rejects.
 */
export async function loadK3sImages(
  deps: KubeClientDeps,
  machine: MachineRecord,
): Promise<readonly string[]> {
  const likeness = likenessOf(machine.flags.like)
  if (likeness === undefined) return []
  const folder = machine.flags.k3sImages ?? join(likeness.dataDir, likeness.imagesDir)
  if (!existsSync(folder)) return []
  try {
    const images = await openRecovered(deps, machine)
    return await importArchives(images, folder, join(machine.dir, FILES.k3sImports), deps.log)
  } catch (error) {
    deps.log.warn('cannot import the image archives', { folder, error: errorText(error) })
    return []
  }
}

/** The agent's own access to the images, which first removes what a power cut has damaged. */
async function openRecovered(
  deps: KubeClientDeps,
  { dir, containerdDir, flags }: MachineRecord,
): Promise<ContainerdImageStore> {
  const images = await ContainerdImageStore.open({
    socket: flags.runtimeEndpoint,
    snapshotter: containerdDir === undefined ? undefined : snapshotterIn(containerdDir),
    journal: new ImagePullJournal(join(flags.rootDir, PULLS_DIR), deps),
    scratchDir: dir,
  })
  await images.recover()
  return images
}

// Copies the images of the old containerd into Keelson's own, while the old one still runs.
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { existsSync } from 'node:fs'
import { writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { text } from 'node:stream/consumers'
import { errorText, SILENT_LOG } from '../../base/index.ts'
import { CRI_NAMESPACE, CriClient } from '../../kube/node/cri/cri-client.ts'
import { ImagePullJournal } from '../../kube/node/cri/image-pull-journal.ts'
import { removeTree } from '../../kube/node/volumes/mount-table.ts'
import { findProgram, makeFolder, realClock, runProgram } from '../../os/index.ts'
import { ContainerdImageStore } from '../containerd/containerd-image-store.ts'
import { configureContainerd, OWN_SOCKET, snapshotterIn } from '../containerd/own-containerd.ts'
import { withOwnContainerd } from '../process/remove-pods.ts'
import type { MachineSettings } from '../settings/machine.ts'

/** A file that says that the copy has ended, and is on disk. */
const WHOLE_MARK = 'images-copied'

/** An image of the old containerd. */
export interface TakeoverSourceImage {
  readonly names: readonly string[]
  /** Of its compressed layers. */
  readonly bytes: number
  /** Whether a container runs on it. */
  readonly isUsed: boolean
}

/** An image that could not be copied. */
export interface UncopiedImage extends TakeoverSourceImage {
  readonly cause: string
}

/** Rejects if no containerd answers at the socket. */
export async function listOldImages(socket: string): Promise<readonly TakeoverSourceImage[]> {
  const cri = new CriClient(socket)
  try {
    const { runtimeName } = await cri.call('Version', {})
    if (runtimeName !== 'containerd') throw new Error(`it is ${runtimeName}`)
    const { images = [] } = await cri.call('ListImages', {})
    const { containers = [] } = await cri.call('ListContainers', {})
    const refs = new Set(containers.flatMap(({ imageRef, imageId }) => [imageRef, imageId]))
    return images
      .map(({ id, repoTags = [], repoDigests = [], size = 0 }) => {
        const names = [...repoTags, ...repoDigests]
        return { names, bytes: size, isUsed: [id, ...names].some((one) => refs.has(one)) }
      })
      .filter(({ names }) => names.length > 0)
  } finally {
    cri.close()
  }
}

/** Fills `dir` anew, since a power cut may have left damaged layers there. */
export async function copyImages(
  socket: string,
  dir: string,
  flags: MachineSettings,
  tell: (progress: string) => void,
): Promise<readonly UncopiedImage[]> {
  await removeTree(dir)
  await makeFolder(dir)
  await configureContainerd(dir, flags)
  const images = await listOldImages(socket)
  const journal = new ImagePullJournal(join(dir, 'copies'), { clock: realClock, log: SILENT_LOG })
  const uncopied: UncopiedImage[] = []
  await withOwnContainerd(dir, tell, async () => {
    const own = await ContainerdImageStore.open({
      socket: OWN_SOCKET,
      snapshotter: snapshotterIn(dir),
      journal,
      scratchDir: dir,
    })
    for (const [at, image] of images.entries()) {
      tell(`copying image ${at + 1} of ${images.length}: ${image.names[0]}`)
      await copyImage(socket, image, own).catch((error: unknown) => {
        uncopied.push({ ...image, cause: errorText(error) })
      })
    }
  })
  await runProgram(['sync', '-f', dir])
  await writeFile(join(dir, WHOLE_MARK), '', { flush: true })
  return uncopied
}

/** For a machine whose old containerd does not run: an earlier run may have copied its images. */
export async function keepWholeCopy(
  dir: string,
  tell: (progress: string) => void,
): Promise<readonly UncopiedImage[]> {
  if (existsSync(join(dir, WHOLE_MARK))) return []
  await removeTree(dir)
  tell('warning: the old containerd does not run, so its images must be pulled again')
  return []
}

async function copyImage(
  socket: string,
  { names }: TakeoverSourceImage,
  own: ContainerdImageStore,
): Promise<void> {
  const args = [`--address=${socket}`, `--namespace=${CRI_NAMESPACE}`, 'images', 'export']
  const help = await runProgram(['ctr', ...args, '--help'])
  // The transfer service of containerd 2 cannot be called on an older daemon.
  const local = help.includes('--local') ? ['--local'] : []
  const child = spawn(findProgram('ctr') ?? 'ctr', [...args, ...local, '-', ...names])
  const [errors, [status], failure] = await Promise.all([
    text(child.stderr),
    once(child, 'close'),
    own.load(child.stdout).then(
      () => undefined,
      (error: unknown) => {
        child.stdout.destroy()
        return errorText(error)
      },
    ),
  ])
  if (status !== 0 || failure !== undefined) throw new Error(errors.trim() || failure)
}

import { sandboxImageName } from '../cri/calls.ts'
import { existsSync } from 'node:fs'
import type { Pod } from '../../api/generated/core.ts'
import { imagesToRemove, isLoaded, listedImages, type ImageGcRecord } from './image-choice.ts'
import type { NodeHousekeepingDeps } from './parts.ts'

type ImageGcDeps = Pick<
  NodeHousekeepingDeps,
  'cri' | 'clock' | 'log' | 'pods' | 'health' | 'rootDir' | 'keptImages'
>

/** Reports the node's images, and removes those that nothing needs when the disk is short. */
export class ImageGcManager {
  readonly #parts: ImageGcDeps
  #records: readonly ImageGcRecord[] = []
  #dir: string | undefined
  #hasListed = false

  constructor(parts: ImageGcDeps) {
    this.#parts = parts
  }

  /** A directory on the file system of the images. The agent's own until the runtime has said. */
  get dir(): string {
    return this.#dir ?? this.#parts.rootDir
  }

  /** Reads the runtime's images, and notes which ones containers use. */
  async refresh(): Promise<void> {
    const { cri, clock, health, keptImages = [] } = this.#parts
    if (this.#dir === undefined) {
      const dir = (await cri.call('ImageFsInfo', {})).imageFilesystems?.[0]?.fsId?.mountpoint
      if (dir !== undefined && existsSync(dir)) this.#dir = dir
    }
    const { images = [] } = await cri.call('ListImages', {})
    const { containers = [] } = await cri.call('ListContainers', {})
    const used = new Set(containers.flatMap((one) => [one.imageRef, one.imageId, one.image?.image]))
    const known = new Map(this.#records.map((record) => [record.id, record]))
    const now = clock.now()
    // As in the kubelet, the images that a new agent finds are old enough to be removed.
    const seenAt = this.#hasListed ? now : -Number.MAX_SAFE_INTEGER
    this.#hasListed = true
    this.#records = images.map((image) => {
      const { id = '', size = 0, repoTags = [], repoDigests = [], pinned } = image
      const isUsed = [id, ...repoDigests].some((name) => used.has(name))
      const { firstSeenAt = seenAt, lastUsedAt } = known.get(id) ?? {}
      const isKept = pinned === true || repoTags.some((name) => keptImages.includes(name))
      const isNeeded = isUsed || isKept || isLoaded(image)
      return { id, size, firstSeenAt, lastUsedAt: isUsed ? now : lastUsedAt, isNeeded }
    })
    health.update({ images: listedImages(images) })
  }

  /** Removes unneeded images until `bytes` are freed. Resolves with whether it removed any. */
  async free(bytes: number): Promise<boolean> {
    const { cri, clock, log } = this.#parts
    await this.refresh()
    if (imagesToRemove(this.#records, bytes, clock.now()).length === 0) return false
    const wanted = await this.#wantedIds()
    const unwanted = this.#records.filter(({ id }) => !wanted.has(id))
    const doomed = imagesToRemove(unwanted, bytes, clock.now())
    for (const { id, size } of doomed) {
      await cri.call('RemoveImage', { image: { image: id } })
      log.info('removed an unused image to free disk space', { image: id, bytes: size })
    }
    if (doomed.length > 0) await this.refresh()
    return doomed.length > 0
  }

  /** The images of containers yet to be made, and the sandbox image, which 1.6 does not pin. */
  async #wantedIds(): Promise<ReadonlySet<string | undefined>> {
    const { cri, pods } = this.#parts
    const sandboxImage = await sandboxImageName((method, request) => cri.call(method, request))
    const ids = new Set<string | undefined>()
    for (const image of new Set([sandboxImage, ...pods.pods().flatMap(pendingImages)])) {
      if (!image) continue
      const status = await cri.call('ImageStatus', { image: { image } }).catch((error: unknown) => {
        // A pod may name an image that cannot exist.
        if (image === sandboxImage) throw error
      })
      ids.add(status?.image?.id)
    }
    return ids
  }
}

function pendingImages({ spec, status }: Pod): readonly (string | undefined)[] {
  if (status.phase !== 'Pending') return []
  return [...(spec.initContainers ?? []), ...spec.containers].map(({ image }) => image)
}

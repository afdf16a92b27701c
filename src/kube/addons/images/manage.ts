import { ImageError } from './image-error.ts'
import { repositoryOf, storedName, tagOf } from './names.ts'
import type { StoredImageRecord } from './image-record-store.ts'
import type { ImageStore } from './image-store.ts'

/** A pushed image is stored without the address of the registry, because the port may change. */
const OWN_ADDRESS = /^(?:localhost|127\.0\.0\.1):\d+\//

/** An image with the bytes that are stored of it. Layers that images share count for each. */
export interface ImageSummary extends StoredImageRecord {
  readonly size: number
}

/** All images, sorted by name. */
export async function listImages({ records, blobs }: ImageStore): Promise<readonly ImageSummary[]> {
  const images: ImageSummary[] = []
  for (const record of await records.list()) {
    let size = 0
    for (const part of await blobs.reachableFrom([record.digest])) {
      size += (await blobs.size(part)) ?? 0
    }
    images.push({ ...record, size })
  }
  return images
}

/**
 * Removes images by the names that a user types, with the referrers of what is then gone. If one is
 * unknown, it removes none.
 */
export async function removeByName(
  store: ImageStore,
  texts: readonly string[],
): Promise<{ removed: readonly string[]; freedBytes: number }> {
  const names = new Set<string>()
  for (const text of texts) {
    const image =
      (await store.records.find(storedName(text))) ??
      (await store.records.find(storedName(text.replace(OWN_ADDRESS, ''))))
    if (image === undefined) {
      throw new ImageError(
        'unknown',
        `there is no image ${storedName(text)}: see keelson image list`,
      )
    }
    if (image.source === 'built-in') {
      throw new ImageError('inUse', `${image.name} is built in, and every pod needs it`)
    }
    names.add(image.name)
  }
  for (const repository of new Set([...names].map(repositoryOf))) {
    await addReferrers(store, await store.imagesIn(repository), names)
  }
  const removed = [...names]
  return { removed, freedBytes: await store.removeImages(removed) }
}

/** Adds to `removed` the untagged referrers whose subject it takes away, and theirs in turn. */
async function addReferrers(
  { blobs }: ImageStore,
  images: readonly StoredImageRecord[],
  removed: Set<string>,
): Promise<void> {
  const before = await blobs.reachableFrom(images.map(({ digest }) => digest))
  for (let count = 0; count < removed.size;) {
    count = removed.size
    const kept = images.filter(({ name }) => !removed.has(name))
    const after = await blobs.reachableFrom(kept.map(({ digest }) => digest))
    for (const { name, digest } of kept.filter((one) => tagOf(one.name) === undefined)) {
      const subject = (await blobs.manifest(digest))?.subject ?? ''
      if (before.has(subject) && !after.has(subject)) removed.add(name)
    }
  }
}

import { createReadStream } from 'node:fs'
import { contentsOf, type ImageArchiveContents } from './archive-contents.ts'
import { ImageArchiveFiles } from './image-archive-files.ts'
import type { VerifiedTarballImage } from './archive-image.ts'
import { archiveSize } from './archive-size.ts'
import { readDockerArchive } from './docker-archive.ts'
import { ImageError, noImageListed } from './image-error.ts'
import { nameIn, repositoryOf, storedName, tagOf } from './names.ts'
import { readOciLayout } from './oci-layout.ts'
import type { StoredImageOrigin } from './image-record-store.ts'
import type { ImageStore, NamedImageManifest } from './image-store.ts'

/** Options of {@link loadArchive}. */
export interface LoadImageArchiveOptions {
  /** Replaces the names in an archive of one image. */
  readonly name?: string | undefined
  readonly source?: StoredImageOrigin
  /** Runs before the store changes, and may throw to refuse the archive. */
  readonly check?: (contents: ImageArchiveContents) => void
  /** Gets the bytes read. The total of a pipe is unknown. */
  readonly onProgress?: (done: number, total: number | undefined) => void
}

/**
 * Loads an OCI or `docker save` archive, plain or compressed, from a path or a stream. The store
 * changes only after the whole archive is read and verified.
 */
export async function loadArchive(
  store: ImageStore,
  file: string | AsyncIterable<Buffer>,
  { name, source = 'loaded', check, onProgress }: LoadImageArchiveOptions = {},
): Promise<readonly { name: string; digest: string }[]> {
  const givenName = name === undefined ? undefined : storedName(name)
  const files = new ImageArchiveFiles()
  try {
    await files.read(store, chunksOf(file, onProgress))
    const found = await findImages(files)
    const images = assignNames(found, givenName)
    check?.(await contentsOf(files.smallFiles()))
    await store.addImages(images, source, [...new Set(found.flatMap(({ content }) => content))])
    return images.map(({ name, manifest }) => ({ name, digest: manifest.digest }))
  } finally {
    await files.discard()
  }
}

async function* chunksOf(
  file: string | AsyncIterable<Buffer>,
  onProgress: LoadImageArchiveOptions['onProgress'],
): AsyncGenerator<Buffer> {
  const total = typeof file === 'string' ? await archiveSize(file) : undefined
  const input: AsyncIterable<Buffer> =
    typeof file === 'string' ? createReadStream(file, { highWaterMark: 1024 * 1024 }) : file
  let done = 0
  for await (const chunk of input) {
    yield chunk
    done += chunk.length
    onProgress?.(done, total)
  }
  if (done === 0) throw new ImageError('archive', 'not an image archive: the input is empty')
}

/** Docker 25 and later write both formats. The OCI layout wins, because it keeps the digests. */
async function findImages(files: ImageArchiveFiles): Promise<readonly VerifiedTarballImage[]> {
  for (const read of [readOciLayout, readDockerArchive]) {
    const images = await read(files)
    if (images.length > 0) return images
  }
  throw noImageListed()
}

function assignNames(
  images: readonly VerifiedTarballImage[],
  given?: string,
): readonly NamedImageManifest[] {
  const count = new Set(images.map(({ manifest }) => manifest.digest)).size
  if (given !== undefined && count > 1) {
    throw new ImageError('name', `--name needs an archive of one image, but this has ${count}`)
  }
  const named = new Map<string, NamedImageManifest>()
  for (const { names, manifest } of images) {
    for (const text of given === undefined ? names.map(storedName) : [given]) {
      // Converting a `docker save` archive changes the digest, and a name must not lie about it.
      const name = tagOf(text) === undefined ? nameIn(repositoryOf(text), manifest.digest) : text
      if ((named.get(name)?.manifest ?? manifest).digest !== manifest.digest) {
        throw new ImageError('name', `the archive has two images named ${name}`)
      }
      named.set(name, { name, manifest })
    }
  }
  const result = [...named.values()]
  if (new Set(result.map(({ manifest }) => manifest.digest)).size === count) return result
  const advice = count === 1 ? 'give it one with --name' : 'tag each image, and save them again'
  throw new ImageError('name', `an image in the archive has no name: ${advice}`)
}

import { createReadStream } from 'node:fs'
import { buffer } from 'node:stream/consumers'
import { isTexts, type JsonRecord } from '../../../base/index.ts'
import { readSmall, type ImageArchiveFiles } from './image-archive-files.ts'
import type { VerifiedTarballImage } from './archive-image.ts'
import { compressionOf, decompressed, MAGIC_BYTES } from './compression.ts'
import { hexOf, measure } from './digest.ts'
import type { ImageBlobTempFile } from './image-blob-temp-file.ts'
import { ImageError } from './image-error.ts'
import { buildManifest, MEDIA_TYPES, parseJson, type OciDescriptor } from './manifest.ts'

/** An entry of the manifest.json that `docker save` writes. */
interface DockerArchiveEntry {
  readonly Config: string
  readonly RepoTags?: readonly string[] | null
  readonly Layers?: readonly string[] | null
}

/** The images of a `docker save` archive, each with a new OCI manifest; none for other archives. */
export async function readDockerArchive(
  files: ImageArchiveFiles,
): Promise<readonly VerifiedTarballImage[]> {
  const list = files.find('manifest.json')
  const entries = list && parseJson(await readSmall(list, 'manifest.json'))
  if (!Array.isArray(entries) || !entries.every(isEntry)) return []
  const images: VerifiedTarballImage[] = []
  for (const entry of entries) images.push(await readImage(files, entry))
  return images
}

async function readImage(
  files: ImageArchiveFiles,
  entry: DockerArchiveEntry,
): Promise<VerifiedTarballImage> {
  const file = required(files, entry.Config)
  const hexInName = /[0-9a-f]{64}/.exec(entry.Config)?.[0]
  if (hexInName !== undefined && hexInName !== hexOf(file.digest)) throw mismatch(entry.Config)
  const json = parseJson(await readSmall(file, entry.Config))
  const diffIds = (json as { rootfs?: JsonRecord } | undefined)?.rootfs?.['diff_ids'] ?? []
  const paths = entry.Layers ?? []
  if (json === undefined || !Array.isArray(diffIds) || diffIds.length !== paths.length) {
    throw new ImageError('archive', `${entry.Config} does not list the layers of manifest.json`)
  }
  const layers: OciDescriptor[] = []
  for (const [at, path] of paths.entries()) layers.push(await readLayer(files, path, diffIds[at]))
  const config = { mediaType: MEDIA_TYPES.config, digest: file.digest, size: file.size }
  return {
    names: entry.RepoTags ?? [],
    manifest: buildManifest({ config, layers }),
    content: [file, ...paths.map((path) => required(files, path))],
  }
}

/** `diffId` is the digest of the uncompressed layer. Tools other than Docker compress layers. */
async function readLayer(
  files: ImageArchiveFiles,
  path: string,
  diffId: unknown,
): Promise<OciDescriptor> {
  const file = required(files, path)
  const { digest, size } = file
  if (digest === diffId) return { mediaType: MEDIA_TYPES.layer, digest, size }
  const head = await buffer(createReadStream(file.path, { end: MAGIC_BYTES }))
  const compression = compressionOf(head)
  if (compression === undefined) throw mismatch(path)
  if (compression !== 'gzip' && compression !== 'zstd') {
    const advice = 'save the image as an OCI archive'
    throw new ImageError('archive', `${path} is compressed with ${compression}: ${advice}`)
  }
  const plain = await measure(decompressed(createReadStream(file.path)))
  if (plain.digest !== diffId) throw mismatch(path)
  return { mediaType: `${MEDIA_TYPES.layer}+${compression}`, digest, size }
}

function required(files: ImageArchiveFiles, path: string): ImageBlobTempFile {
  const file = files.find(path)
  if (file !== undefined) return file
  throw new ImageError('archive', `the archive is incomplete: it lacks ${path}`)
}

function mismatch(path: string): ImageError {
  return new ImageError('archive', `the archive is damaged: ${path} does not match its digest`)
}

function isEntry(value: unknown): value is DockerArchiveEntry {
  const { Config, RepoTags, Layers } = (value ?? {}) as JsonRecord
  return typeof Config === 'string' && isTexts(RepoTags ?? []) && isTexts(Layers ?? [])
}

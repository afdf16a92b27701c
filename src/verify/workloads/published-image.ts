// Gives a test's image the form in which public registries serve theirs.
import { createReadStream, createWriteStream } from 'node:fs'
import { mkdtemp, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { buffer } from 'node:stream/consumers'
import { pipeline } from 'node:stream/promises'
import { constants, createZstdCompress, gzipSync } from 'node:zlib'
import { digestOf, measure } from '../../kube/addons/images/digest.ts'
import {
  buildManifest,
  MEDIA_TYPES,
  NAME_ANNOTATION,
  REF_ANNOTATION,
  type OciDescriptor,
} from '../../kube/addons/images/manifest.ts'
import { storedName } from '../../kube/addons/images/names.ts'
import { ociArchitecture } from '../../kube/api/images/platform.ts'
import { encodeTar, treeEntries, type TarEntry } from '../../kube/addons/images/tar-writer.ts'
import {
  blobPath,
  imageConfigOf,
  smallFile,
  type SingleLayerImageSpec,
} from '../../kube/addons/images/write-archive.ts'

/** The lowest layer has these, and the highest deletes them. No container may see one. */
export const DELETED_FILES: readonly string[] = ['etc/deleted', 'var/cache/build/deleted']
const WHITEOUTS = ['etc/.wh.deleted', 'var/cache/build/.wh..wh..opq']

/** Those of Docker's official images. containerd would run some of the 32-bit ones too. */
const PLATFORMS = [
  { os: 'linux', architecture: 'amd64' },
  { os: 'linux', architecture: 'arm', variant: 'v7' },
  { os: 'linux', architecture: 'arm64', variant: 'v8' },
  { os: 'linux', architecture: '386' },
  { os: 'linux', architecture: 's390x' },
]
const NO_PLATFORM = { os: 'unknown', architecture: 'unknown' }
const FASTEST = { params: { [constants.ZSTD_c_compressionLevel]: 1 } }

/** A piece of an image, and the files that it needs in an archive. */
interface ImagePart {
  readonly descriptor: OciDescriptor
  readonly files: readonly TarEntry[]
}

interface ImageLayer extends ImagePart {
  /** The digest of the uncompressed layer. */
  readonly diffId: string
}

/**
 * Writes an OCI archive as `ctr export` and `docker save` do for an official image. Its index lists
 * several platforms with their attestations, and only this machine's is present. That has three
 * layers, in gzip and zstd and with whiteouts.
 */
export async function writePublishedArchive(
  file: string,
  spec: SingleLayerImageSpec,
): Promise<void> {
  const scratch = await mkdtemp(join(tmpdir(), 'keelson-layer-'))
  try {
    const layers = [
      await smallLayer(DELETED_FILES),
      await treeLayer(spec.rootDir, join(scratch, 'layer')),
      await smallLayer(WHITEOUTS),
    ]
    const config = imageConfigOf(
      spec,
      layers.map(({ diffId }) => diffId),
    )
    const index = indexAround(imageOf(config, layers), ociArchitecture(spec.arch))
    const name = storedName(spec.name)
    const annotations = { [NAME_ANNOTATION]: name, [REF_ANNOTATION]: name }
    const top = buildManifest({ manifests: [{ ...index.descriptor, annotations }] })
    const layout = smallFile('oci-layout', Buffer.from('{"imageLayoutVersion":"1.0.0"}'))
    await writeFile(file, encodeTar([...index.files, smallFile('index.json', top.bytes), layout]))
  } finally {
    await rm(scratch, { recursive: true, force: true })
  }
}

function indexAround(image: ImagePart, ownArchitecture: string): ImagePart {
  const attestation = attestationOf(image.descriptor.digest)
  const manifests = PLATFORMS.flatMap((platform) => {
    const absent = (what: string): ImagePart =>
      partOf(MEDIA_TYPES.manifest, Buffer.from(`${what} for ${platform.architecture}`))
    const isOwn = platform.architecture === ownArchitecture
    const { descriptor } = isOwn ? image : absent('an image')
    const annotations = {
      'vnd.docker.reference.digest': descriptor.digest,
      'vnd.docker.reference.type': 'attestation-manifest',
    }
    const attested = (isOwn ? attestation : absent('an attestation')).descriptor
    return [
      { ...descriptor, platform },
      { ...attested, platform: NO_PLATFORM, annotations },
    ]
  })
  return partOf(MEDIA_TYPES.index, buildManifest({ manifests }).bytes, [image, attestation])
}

/** BuildKit stores it as an image whose only layer is a JSON document. */
function attestationOf(subject: string): ImagePart {
  const statement = partOf('application/vnd.in-toto+json', Buffer.from(JSON.stringify({ subject })))
  const rootfs = { type: 'layers', diff_ids: [statement.descriptor.digest] }
  return imageOf(Buffer.from(JSON.stringify({ ...NO_PLATFORM, config: {}, rootfs })), [statement])
}

function imageOf(configBytes: Buffer, layers: readonly ImagePart[]): ImagePart {
  const config = partOf(MEDIA_TYPES.config, configBytes)
  const { bytes } = buildManifest({
    config: config.descriptor,
    layers: layers.map(({ descriptor }) => descriptor),
  })
  return partOf(MEDIA_TYPES.manifest, bytes, [config, ...layers])
}

function partOf(mediaType: string, bytes: Buffer, children: readonly ImagePart[] = []): ImagePart {
  const descriptor = { mediaType, digest: digestOf(bytes), size: bytes.length }
  const own = smallFile(blobPath(descriptor.digest), bytes)
  return { descriptor, files: [own, ...children.flatMap(({ files }) => files)] }
}

/** A layer of empty files. */
async function smallLayer(paths: readonly string[]): Promise<ImageLayer> {
  const tar = await buffer(encodeTar(paths.map((path) => ({ path }))))
  return { ...partOf(`${MEDIA_TYPES.layer}+gzip`, gzipSync(tar)), diffId: digestOf(tar) }
}

/** The tree may be large, so its layer waits in `file`. */
async function treeLayer(rootDir: string, file: string): Promise<ImageLayer> {
  const tar = (): AsyncIterable<Buffer> => encodeTar(treeEntries(rootDir))
  await pipeline(tar(), createZstdCompress(FASTEST), createWriteStream(file))
  const { digest, size } = await measure(createReadStream(file))
  return {
    descriptor: { mediaType: `${MEDIA_TYPES.layer}+zstd`, digest, size },
    files: [{ path: blobPath(digest), size, content: createReadStream(file) }],
    diffId: (await measure(tar())).digest,
  }
}

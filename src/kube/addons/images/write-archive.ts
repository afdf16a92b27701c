import { writeFile } from 'node:fs/promises'
import { digestOf, hexOf, measure } from './digest.ts'
import { buildManifest, MEDIA_TYPES, NAME_ANNOTATION, REF_ANNOTATION } from './manifest.ts'
import { storedName } from './names.ts'
import { ociArchitecture } from '../../api/images/platform.ts'
import { encodeTar, treeEntries, type TarEntry } from './tar-writer.ts'

/** An image of one layer. */
export interface SingleLayerImageSpec {
  readonly name: string
  /** The directory that becomes the image's file system. */
  readonly rootDir: string
  readonly entrypoint?: readonly string[]
  readonly cmd?: readonly string[]
  /** Each as `NAME=value`. */
  readonly env?: readonly string[]
  readonly user?: string
  readonly workingDir?: string
  /** Node's name of the architecture. The default is this machine's. */
  readonly arch?: string
}

/** Writes an OCI archive and returns the image's digest, which is the same for the same tree. */
export async function writeImageArchive(file: string, spec: SingleLayerImageSpec): Promise<string> {
  const name = storedName(spec.name)
  const layerContent = (): AsyncIterable<Buffer> => encodeTar(treeEntries(spec.rootDir))
  const layer = { mediaType: MEDIA_TYPES.layer, ...(await measure(layerContent())) }
  const config = imageConfigOf(spec, [layer.digest])
  const { digest, bytes, mediaType } = buildManifest({
    config: { mediaType: MEDIA_TYPES.config, digest: digestOf(config), size: config.length },
    layers: [layer],
  })
  const annotations = { [NAME_ANNOTATION]: name, [REF_ANNOTATION]: name }
  const entry = { mediaType, digest, size: bytes.length, annotations }
  // Unless Docker keeps its images in containerd, `docker load` reads only this list.
  const forDocker = {
    Config: blobPath(digestOf(config)),
    RepoTags: name.includes('@') ? [] : [name],
    Layers: [blobPath(layer.digest)],
  }
  const archive = encodeTar([
    smallFile('oci-layout', Buffer.from('{"imageLayoutVersion":"1.0.0"}')),
    smallFile('index.json', buildManifest({ manifests: [entry] }).bytes),
    smallFile('manifest.json', Buffer.from(JSON.stringify([forDocker]))),
    smallFile(blobPath(digest), bytes),
    smallFile(blobPath(digestOf(config)), config),
    { path: blobPath(layer.digest), size: layer.size, content: layerContent() },
  ])
  await writeFile(file, archive)
  return digest
}

/** An image's configuration. `diffIds` are the digests of its uncompressed layers. */
export function imageConfigOf(spec: SingleLayerImageSpec, diffIds: readonly string[]): Buffer {
  const { entrypoint, cmd, env, user, workingDir, arch } = spec
  const config = {
    architecture: ociArchitecture(arch),
    os: 'linux',
    config: { Entrypoint: entrypoint, Cmd: cmd, Env: env, User: user, WorkingDir: workingDir },
    rootfs: { type: 'layers', diff_ids: diffIds },
  }
  return Buffer.from(JSON.stringify(config))
}

/** A file of an archive. */
export function smallFile(path: string, bytes: Buffer): TarEntry {
  return { path, size: bytes.length, content: [bytes] }
}

/** Where an OCI layout has the content with this digest. */
export function blobPath(digest: string): string {
  return `blobs/sha256/${hexOf(digest)}`
}

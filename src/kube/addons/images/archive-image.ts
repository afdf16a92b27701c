import type { ImageBlobTempFile } from './image-blob-temp-file.ts'
import type { OciManifest } from './manifest.ts'

/** An image in an archive, with its content verified. */
export interface VerifiedTarballImage {
  /** As the archive spells them. There may be none. */
  readonly names: readonly string[]
  readonly manifest: OciManifest
  /** The files that the manifest refers to, directly or not. */
  readonly content: readonly ImageBlobTempFile[]
}

import type { Draft } from './draft.ts'
import type { Manifest } from './manifest.ts'

/** An image in an archive, with its content verified. */
export interface ArchiveImage {
  /** As the archive spells them. There may be none. */
  readonly names: readonly string[]
  readonly manifest: Manifest
  /** The files that the manifest refers to, directly or not. */
  readonly content: readonly Draft[]
}

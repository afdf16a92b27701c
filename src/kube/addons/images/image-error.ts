import { KeelsonError } from '../../../base/index.ts'

/**
 * - `archive`: the file is not a complete image archive, or is for another platform.
 * - `name`: an image has no name, or an invalid one.
 * - `manifest`: a manifest is malformed.
 * - `incomplete`: a manifest refers to content that is missing.
 * - `unknown`: the store has no such image.
 * - `inUse`: the content is needed, and is not removed.
 * - `locked`: another process does not release the store.
 */
export class ImageError extends KeelsonError<
  'archive' | 'name' | 'manifest' | 'incomplete' | 'unknown' | 'inUse' | 'locked'
> {}

import { absolutePath } from './options.ts'
import type { TestManifestSource } from './protocol/index.ts'

/**
 * YAML or JSON text, the path or URL of a file or folder, an object, or an array of these. A string
 * is text if it has a line break or starts with `{`.
 */
export type Manifests = string | URL | object | readonly Manifests[]

/** Tells the forms of {@link Manifests} apart. Nothing is read or parsed yet. */
export function sourcesOf(manifests: Manifests): readonly TestManifestSource[] {
  if (Array.isArray(manifests)) return manifests.flatMap(sourcesOf)
  if (typeof manifests === 'string' && /\n|^\s*\{/.test(manifests)) return [{ text: manifests }]
  const isPath = typeof manifests === 'string' || manifests instanceof URL
  return [isPath ? { path: absolutePath('a manifest', manifests) } : { object: manifests }]
}

import { createRequire, findPackageJSON } from 'node:module'
import { join } from 'node:path'
import type * as Ajv from 'ajv'
import type * as Re2 from 're2js'
import type * as StringWidth from 'string-width'
import type * as Ws from 'ws'

/** The libraries that many processes never need. */
interface OnDemandPackages {
  readonly ajv: typeof Ajv
  readonly re2js: typeof Re2
  readonly 'string-width': typeof StringWidth
  readonly ws: typeof Ws
}

/**
 * Loads a library on first use, for code that cannot await an `import()`. The library stays out of
 * the bundle, whose text V8 keeps in memory.
 */
export function loadPackage<Name extends keyof OnDemandPackages>(
  name: Name,
): OnDemandPackages[Name] {
  return createRequire(import.meta.url)(name) as OnDemandPackages[Name]
}

const MANIFEST = findPackageJSON(import.meta.url) as string

/** The path of a file of Keelson's own package, whether this module runs from src/ or dist/src/. */
export function packageFile(path: string): string {
  return join(MANIFEST, '..', path)
}

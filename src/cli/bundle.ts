import { existsSync, readFileSync } from 'node:fs'
import { createRequire } from 'node:module'
import { fileURLToPath, pathToFileURL } from 'node:url'
import type * as V8 from 'node:v8'
import { Script } from 'node:vm'
import type * as Program from './run.ts'

type CliBundleModuleWrapper = (
  exports: object,
  require: (id: string) => unknown,
  placeOf: CliBundleFileUrlResolver,
) => void
type CliBundleFileUrlResolver = (file: string) => string

const dist = fileURLToPath(new URL('../../', import.meta.url))
const folder = `${dist}bundle/`
const entry = `${folder}entry`

/** The loaded chunks by file, whose code `cluster-scripts/build/warm-caches.mjs` saves. */
export const scripts: Map<string, Script> = new Map()

/**
 * Loads the bundled program, which `cluster-scripts/build/bundle.mjs` builds. Loading hundreds of
 * modules instead would take several times as long as a typical command runs. Returns undefined in
 * src/, which has no bundle beside it, so `node src/cli/main.ts` runs the source.
 */
export function loadBundle(): typeof Program | undefined {
  if (!existsSync(entry)) return undefined
  const outside = createRequire(folder)
  forgetHeapFlags(outside)
  const loaded = new Map<string, object>()
  const require = (id: string): unknown => {
    if (!id.startsWith('./')) return outside(id)
    const known = loaded.get(id)
    if (known !== undefined) return known
    const load = loadFile(folder + id.slice(2))
    const exports = {}
    // Registered before it runs, so that circular requires see the partial exports.
    loaded.set(id, exports)
    load(exports, require, placeOf)
    return exports
  }
  return require(`./${readFileSync(entry, 'utf8')}`) as typeof Program
}

/** V8 rejects code caches while a flag is set. The heap has its size by now, and keeps it. */
function forgetHeapFlags(outside: (id: string) => unknown): void {
  if (!process.execArgv.some((flag) => flag.startsWith('--max-old-space-size='))) return
  const { setFlagsFromString } = outside('node:v8') as typeof V8
  setFlagsFromString('--max-old-space-size=0')
  setFlagsFromString('--max-semi-space-size=0')
}

function loadFile(filename: string): CliBundleModuleWrapper {
  const code = codeCacheOf(filename)
  const cachedData = existsSync(code) ? readFileSync(code) : undefined
  const script = new Script(readFileSync(filename, 'utf8'), { filename, cachedData })
  scripts.set(filename, script)
  return script.runInThisContext() as CliBundleModuleWrapper
}

const placeOf: CliBundleFileUrlResolver = (file) => pathToFileURL(dist + file).href

/**
 * The V8 code cache of a bundle file. It is valid only for the V8 and platform that made it. On any
 * other, the bundle is compiled from its source.
 */
export function codeCacheOf(filename: string): string {
  return `${filename}.${process.versions.v8}-${process.platform}-${process.arch}.code`
}

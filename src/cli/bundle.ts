import { existsSync, readdirSync, readFileSync, statSync } from 'node:fs'
import { createRequire } from 'node:module'
import { fileURLToPath, pathToFileURL } from 'node:url'
import { Script } from 'node:vm'
import type * as Program from './run.ts'

type Load = (exports: object, require: (id: string) => unknown, placeOf: PlaceOf) => void
type PlaceOf = (file: string) => string

const dist = fileURLToPath(new URL('../../', import.meta.url))
const folder = `${dist}bundle/`

/**
 * The program out of few files, with V8's code for them (`cluster-scripts/bundle.mjs` makes both):
 * to load it as hundreds of modules costs a command several times what its call does. Undefined
 * where there is no bundle, or modules were built after it.
 */
export function loadBundle(): typeof Program | undefined {
  if (!isBundled()) return undefined
  const outside = createRequire(folder)
  const loaded = new Map<string, object>()
  const require = (id: string): unknown => {
    if (!id.startsWith('./')) return outside(id)
    const known = loaded.get(id)
    if (known !== undefined) return known
    const load = loadFile(folder + id.slice(2))
    const exports = {}
    // Before it runs: files that want each other find what is there so far.
    loaded.set(id, exports)
    load(exports, require, placeOf)
    return exports
  }
  return require(`./${readFileSync(`${folder}entry`, 'utf8')}`) as typeof Program
}

function loadFile(filename: string): Load {
  const code = `${filename}.code`
  const cachedData = existsSync(code) ? readFileSync(code) : undefined
  const script = new Script(readFileSync(filename, 'utf8'), { filename, cachedData })
  return script.runInThisContext() as Load
}

const placeOf: PlaceOf = (file) => pathToFileURL(dist + file).href

/** Whether the bundle is of the modules as they are. */
export function isBundled(): boolean {
  const bundled = builtAt(`${folder}entry`)
  return readdirSync(`${dist}build`).every((name) => builtAt(`${dist}build/${name}`) < bundled)
}

/** 0 where the file is not there. */
function builtAt(path: string): number {
  return statSync(path, { throwIfNoEntry: false })?.mtimeMs ?? 0
}

import type { LoadHook } from 'node:module'
import { applyPatch, type Patch } from './patch.ts'

let planted: Patch | undefined

/** Called by `register` with the patch of this process. */
export function initialize(patch: Patch): void {
  planted = patch
}

/** Node's hook: one module comes with its patch, the others as they are. */
export const load: LoadHook = async (url, context, nextLoad) => {
  const loaded = await nextLoad(url, context)
  if (planted === undefined || !url.endsWith(`/dist/src/${planted.file}.js`)) return loaded
  return { ...loaded, source: applyPatch(String(loaded.source), planted) }
}

import { registerHooks } from 'node:module'
import { applyPatch, type Patch } from './patch.ts'

/** Patches one module of the product when this process loads it, from src/ or from dist/src/. */
export function plantPatch(patch: Patch): void {
  registerHooks({
    load(url, context, nextLoad) {
      const loaded = nextLoad(url, context)
      if (!url.replace(/\.[jt]s$/, '').endsWith(`/src/${patch.file}`)) return loaded
      return { ...loaded, source: applyPatch(String(loaded.source), patch) }
    },
  })
}

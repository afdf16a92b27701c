import { useLoad } from '../connection/follow.ts'
import type { Loadable } from '../connection/loadable.ts'

/** The functions that read and write YAML. */
export type Yaml = typeof import('./yaml-text.ts')

/** Loads the YAML library on first use. */
export function useYaml(): Loadable<Yaml> {
  return useLoad(() => import('./yaml-text.ts'), [])
}

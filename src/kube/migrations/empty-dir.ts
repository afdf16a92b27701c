import { existsSync } from 'node:fs'
import { join } from 'node:path'

/** The files of an emptyDir that Keelson 0.2.0 has made in a pod's folder. They stay there. */
export function formerEmptyDir(podDir: string, name: string): string | undefined {
  const path = join(podDir, 'volumes', name)
  return existsSync(path) ? path : undefined
}

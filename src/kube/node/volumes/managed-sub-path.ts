// A subPath of a volume whose files the agent writes, such as one key of a ConfigMap.
import {
  chmodSync,
  chownSync,
  existsSync,
  linkSync,
  mkdirSync,
  readdirSync,
  realpathSync,
  rmSync,
  statSync,
} from 'node:fs'
import { basename, dirname, join, relative } from 'node:path'
import { removeTree } from './mount-table.ts'
import { bindSubPath } from './sub-path.ts'

/**
 * Bind-mounts the present version of a subPath on `target`. An update of the volume deletes that
 * version, and the runtime cannot mount a deleted file. So the mount's source is a hard link beside
 * the volume, which stays until the container's next run or the end of the pod.
 */
export async function bindManagedSubPath(
  volume: string,
  subPath: string,
  target: string,
): Promise<void> {
  await removeTree(target)
  // No volume has a dot in its name. `target` ends with the container and the mount's position.
  const kept = join(`${volume}.subpaths`, basename(dirname(target)), basename(target))
  // The agent replaces versions synchronously, so none goes between these calls.
  const version = versionedPathOf(volume, subPath)
  if (version === undefined) return bindSubPath(volume, subPath, target)
  rmSync(kept, { recursive: true, force: true })
  mkdirSync(dirname(kept), { recursive: true })
  linkTree(version, kept)
  return bindSubPath(dirname(kept), basename(kept), target)
}

/** The real path of a subPath, if it lies in the directory `..VERSION` of one version. */
function versionedPathOf(volume: string, subPath: string): string | undefined {
  if (!existsSync(join(volume, subPath))) return undefined
  const path = realpathSync(join(volume, subPath))
  return /^\.\.[^/]/.test(relative(realpathSync(volume), path)) ? path : undefined
}

function linkTree(source: string, target: string): void {
  const stats = statSync(source)
  if (!stats.isDirectory()) return linkSync(source, target)
  mkdirSync(target)
  chownSync(target, stats.uid, stats.gid)
  chmodSync(target, stats.mode)
  for (const name of readdirSync(source)) linkTree(join(source, name), join(target, name))
}

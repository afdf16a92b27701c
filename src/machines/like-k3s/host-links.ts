// The links by which a node's files are also where manifests for k3s look for them. They lead out
// of k3s's folders, so its uninstall script deletes only the links.
import { existsSync, lstatSync, mkdirSync, readlinkSync, rmdirSync, rmSync } from 'node:fs'
import { realpathSync, symlinkSync, watch } from 'node:fs'
import { basename, dirname, relative, resolve } from 'node:path'
import { errorText, unlessThrown, type Log } from '../../base/index.ts'
import { K3S_SOCKET } from '../../kube/api/objects/k3s.ts'
import { KUBELET_DIR } from '../../kube/node/volumes/paths.ts'
import { textOrEmpty } from '../../os/index.ts'
import type { NodeSettings } from '../../kube/settings/node.ts'
import type { DistributionProfile } from '../../kube/control-plane/like-k3s/likeness.ts'

type HostSymlinkSettings = Pick<NodeSettings, 'rootDir' | 'runtimeEndpoint'>

interface HostSymlink {
  readonly path: string
  readonly target: string
}

/**
 * Makes the links, and puts them back when they are deleted. The link to the socket goes when the
 * signal aborts, or a k3s that starts again would keep its own containerd's state behind it.
 */
export function keepHostLinks(
  { log, signal }: { readonly log: Log; readonly signal: AbortSignal },
  likeness: DistributionProfile,
  places: HostSymlinkSettings,
): void {
  const keep = (top: string, linkOf: () => HostSymlink): void => {
    const put = (): void => {
      const link = linkOf()
      try {
        if (!signal.aborted) makeLink(link)
      } catch (error) {
        log.warn(`pods that mount ${link.path} do not find ${link.target} there`, {
          error: errorText(error),
        })
      }
    }
    put()
    try {
      watch(dirname(top), { signal, persistent: false }, (_, name) => {
        if (name === basename(top) && !existsSync(top)) put()
      }).on('error', () => undefined)
    } catch (error) {
      log.warn(`${top} comes back only with a restart if it is deleted`, {
        error: errorText(error),
      })
    }
  }
  keep(KUBELET_DIR, () => ({ path: KUBELET_DIR, target: places.rootDir }))
  keep(dirname(dirname(likeness.runtimeSocket)), () => socketLink(likeness, places))
  signal.addEventListener('abort', () => removeSocketLink(likeness, places))
}

/** Removes the link to a node's socket, which an agent that was killed leaves. */
export function removeSocketLink(likeness: DistributionProfile, places: HostSymlinkSettings): void {
  const link = socketLink(likeness, places)
  if (!exists(link)) return
  rmSync(link.path)
  try {
    rmdirSync(dirname(link.path))
  } catch {
    // The folder has files of k3s.
  }
}

/** The paths at which pods find a socket: its own, and k3s's if that leads to it. */
export function socketPathsOf(socket: string): readonly string[] {
  const real = (path: string): string => unlessThrown(() => realpathSync(path)) ?? path
  return [...new Set([socket, K3S_SOCKET])].filter((path) => real(path) === real(socket))
}

/** Many pods mount the socket's folder, in which a link would lead nowhere. */
function socketLink(
  { runtimeSocket: path }: DistributionProfile,
  { runtimeEndpoint }: HostSymlinkSettings,
): HostSymlink {
  const target = resolve(runtimeEndpoint.replace(/^unix:\/\//, ''))
  const hasFolder = lstatSync(dirname(path), { throwIfNoEntry: false })?.isDirectory() ?? false
  if (hasFolder || basename(path) !== basename(target)) return { path, target }
  return { path: dirname(path), target: dirname(target) }
}

function exists({ path, target }: HostSymlink): boolean {
  const isLink = lstatSync(path, { throwIfNoEntry: false })?.isSymbolicLink() ?? false
  return isLink && resolve(dirname(path), readlinkSync(path)) === target
}

/**
 * Replaces an empty folder, which the mount of a missing path leaves, and the socket of a k3s that
 * has stopped. Throws if the path holds anything else.
 */
function makeLink(link: HostSymlink): void {
  const { path, target } = link
  if (path === target || exists(link)) return
  const found = lstatSync(path, { throwIfNoEntry: false })
  if (found?.isDirectory()) rmdirSync(path)
  if (found?.isSocket() && !textOrEmpty('/proc/net/unix').includes(` ${path}\n`)) rmSync(path)
  mkdirSync(dirname(path), { recursive: true })
  // A relative link also works in a pod that mounts a folder above both.
  symlinkSync(relative(dirname(path), target), path)
}

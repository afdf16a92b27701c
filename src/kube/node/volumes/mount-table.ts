import { readFileSync, statSync } from 'node:fs'
import { mkdir, realpath, rm, stat } from 'node:fs/promises'
import { dirname } from 'node:path'
import { hasCode, ifExists, isWithin, parseMountTable, runProgram } from '../../../os/index.ts'

/** The mount points at and below a directory in the text of a mountinfo file, deepest first. */
export function mountPointsIn(mountinfo: string, dir: string): readonly string[] {
  return parseMountTable(mountinfo)
    .map(({ point }) => point)
    .filter((point) => isWithin(point, dir))
    .toSorted((a, b) => b.length - a.length)
}

/**
 * Mounts a tmpfs on a directory, unless a file system is mounted there. It may hold Secrets, so it
 * stays out of swap where the kernel allows that: since Linux 6.4, and outside user namespaces.
 */
export async function ensureTmpfs(dir: string, options: readonly string[]): Promise<void> {
  if (statSync(dir).dev !== statSync(dirname(dir)).dev) return
  const mount = (all: readonly string[]): Promise<string> =>
    runProgram(['mount', '-n', '-t', 'tmpfs', '-o', all.join(','), 'tmpfs', dir])
  await mount([...options, 'noswap']).catch(() => mount(options))
}

/** Shows a directory at a second path too, unless it is there already. */
export async function ensureBind(source: string, target: string): Promise<void> {
  await mkdir(target, { recursive: true })
  const [from, to] = await Promise.all([stat(source), stat(target)])
  if (from.dev === to.dev && from.ino === to.ino) return
  await runProgram(['mount', '-n', '--bind', source, target])
}

/** Unmounts and deletes a tree, if it exists. It rejects rather than delete through a mount. */
export async function removeTree(path: string): Promise<void> {
  const dir = await ifExists(realpath(path))
  if (dir === undefined) return
  await unmountAll(dir)
  await rm(dir, { recursive: true, force: true }).catch(async (error: unknown) => {
    // A container can nest directories deeper than a path may be long.
    if (!hasCode(error, 'ENAMETOOLONG')) throw error
    await runProgram(['rm', '-rf', dir])
  })
}

/** Unmounts all at and below a directory, whose path has no symbolic link. */
export async function unmountAll(dir: string): Promise<void> {
  const mounted = (): readonly string[] =>
    mountPointsIn(readFileSync('/proc/self/mountinfo', 'utf8'), dir)
  for (let points = mounted(); points.length > 0;) {
    const before = points
    const failure = await detach(before).catch((error: unknown) => error)
    points = mounted()
    if (points.length < before.length) continue
    const reason = failure instanceof Error ? failure.message : `${points[0]} is still mounted`
    throw new Error(`cannot delete ${dir}: ${reason}`)
  }
}

/** Detaches the outermost mounts, and with them the mounts inside. */
async function detach(points: readonly string[]): Promise<void> {
  const isBelow = (inner: string, outer: string): boolean =>
    inner !== outer && isWithin(inner, outer)
  const tops = new Set(points.filter((point) => !points.some((outer) => isBelow(point, outer))))
  for (const top of tops) {
    // A bind mount shares its inner mounts with its source, which must not lose them.
    const hasInner = points.some((point) => isBelow(point, top))
    if (hasInner) await runProgram(['mount', '-n', '--make-rprivate', top])
  }
  await runProgram(['umount', '-n', '--lazy', '--no-canonicalize', ...tops])
}

/** Whether the file system that holds a path stores an SELinux label for each file. */
export function keepsLabels(mountinfo: string, path: string): boolean {
  const holder = parseMountTable(mountinfo).findLast(({ point }) => isWithin(path, point))
  return holder?.superOptions.includes('seclabel') === true
}

import { randomUUID } from 'node:crypto'
import { constants } from 'node:fs'
import { link, mkdir, open, readdir, rename, rm, stat, type FileHandle } from 'node:fs/promises'
import { dirname, join } from 'node:path'

/** Suffixes for a file that is still being written, and a directory that is being removed. */
const ASIDE = '.aside'
export const REMOVING = '.removing'

/** Replaces a file: after a crash it holds the old bytes or the new, and once resolved, the new. */
export async function replaceFile(path: string, bytes: Uint8Array): Promise<void> {
  const aside = path + ASIDE
  try {
    await writeSynced(aside, bytes)
  } catch (error) {
    // On a full disk the partial file would keep its space.
    await rm(aside, { force: true })
    throw error
  }
  await rename(aside, path)
  // Without this sync a power loss could bring the old file back after the new one was relied on.
  await syncFolder(dirname(path))
}

/** Creates a file durably, unless it exists. Of several concurrent callers, one wins. */
export async function createFile(path: string, bytes: Uint8Array): Promise<void> {
  const aside = `${path}.${randomUUID()}${ASIDE}`
  await writeSynced(aside, bytes)
  try {
    await link(aside, path)
  } catch (error) {
    if (!hasCode(error, 'EEXIST')) throw error
  } finally {
    await rm(aside)
  }
  await syncFolder(dirname(path))
}

async function writeSynced(path: string, bytes: Uint8Array): Promise<void> {
  const file = await open(path, 'w', 0o600)
  try {
    await file.writeFile(bytes)
    await file.sync()
  } finally {
    await file.close()
  }
}

/** Syncs a folder, so that creations, renames and removals in it are durable. */
export async function syncFolder(path: string): Promise<void> {
  await syncAt(path, constants.O_RDONLY | constants.O_DIRECTORY)
}

/** Syncs a file that LevelDB writes. Does nothing if it is gone. */
export async function syncFile(path: string): Promise<void> {
  try {
    await syncAt(path, constants.O_RDONLY)
  } catch (error) {
    if (!isMissing(error)) throw error
  }
}

/**
 * Makes a folder and those above it, durably; only the owner may read what is in them. One by one,
 * since Node's own recursion never ends where a new name is refused as missing, such as in /proc.
 */
export async function makeFolder(path: string): Promise<void> {
  if (await isFolder(path)) return
  await makeFolder(dirname(path))
  try {
    await mkdir(path, { mode: 0o700 })
  } catch (error) {
    // Another store's open may have come before this one's.
    if (!(await isFolder(path))) throw error
  }
  await syncFolder(dirname(path))
}

/** The names in a folder; none when there is no such folder. */
export async function namesIn(path: string): Promise<readonly string[]> {
  try {
    return await readdir(path)
  } catch (error) {
    if (isMissing(error)) return []
    throw error
  }
}

/** The numbered write-ahead files of a LevelDB directory, oldest first. */
export async function walFiles(folder: string): Promise<readonly string[]> {
  const names = (await namesIn(folder)).filter((name) => /^\d+\.log$/.test(name))
  const oldestFirst = names.toSorted((a, b) => Number.parseInt(a, 10) - Number.parseInt(b, 10))
  return oldestFirst.map((name) => join(folder, name))
}

/**
 * The bytes of a file that LevelDB writes, in `memory` where they fit; undefined when it was
 * deleted meanwhile: another process then has the directory open.
 */
export async function readIfThere(
  path: string,
  memory?: ArrayBufferLike,
): Promise<Uint8Array | undefined> {
  try {
    const file = await open(path, 'r')
    try {
      const { size } = await file.stat()
      const isRoom = memory !== undefined && memory.byteLength >= size
      return await readWhole(file, new Uint8Array(isRoom ? memory : new ArrayBuffer(size), 0, size))
    } finally {
      await file.close()
    }
  } catch (error) {
    if (isMissing(error)) return undefined
    throw error
  }
}

/** Like `readIfThere`, but also undefined after an I/O error. */
export function readIfReadable(path: string): Promise<Uint8Array | undefined> {
  return readIfThere(path).catch((error: unknown) => {
    if (hasCode(error, 'EIO')) return undefined
    throw error
  })
}

/** Returns fewer bytes only if the file has shrunk meanwhile. */
async function readWhole(file: FileHandle, bytes: Uint8Array): Promise<Uint8Array> {
  let at = 0
  while (at < bytes.length) {
    const { bytesRead } = await file.read(bytes, at, bytes.length - at, at)
    if (bytesRead === 0) return bytes.subarray(0, at)
    at += bytesRead
  }
  return bytes
}

/** Whether an error says that there is no such file or folder. */
export function isMissing(error: unknown): boolean {
  return hasCode(error, 'ENOENT')
}

/** Whether an error is a system error with this code. */
export function hasCode(error: unknown, code: string): boolean {
  return error instanceof Error && 'code' in error && error.code === code
}

async function isFolder(path: string): Promise<boolean> {
  try {
    return (await stat(path)).isDirectory()
  } catch (error) {
    if (isMissing(error)) return false
    throw error
  }
}

async function syncAt(path: string, flags: number): Promise<void> {
  const file = await open(path, flags)
  try {
    await file.sync()
  } finally {
    await file.close()
  }
}

import { open, readdir, type FileHandle } from 'node:fs/promises'
import { join } from 'node:path'
import { hasCode } from '../../../../os/index.ts'

/** The suffix of a directory that is being removed. */
export const REMOVING = '.removing'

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
    await using file = await open(path, 'r')
    const { size } = await file.stat()
    const isRoom = memory !== undefined && memory.byteLength >= size
    return await readWhole(file, new Uint8Array(isRoom ? memory : new ArrayBuffer(size), 0, size))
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

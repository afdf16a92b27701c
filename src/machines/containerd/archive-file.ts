// An import reads its archive twice, which a pipe does not allow.
import { randomUUID } from 'node:crypto'
import { createReadStream } from 'node:fs'
import { open, unlink, writeFile, type FileHandle } from 'node:fs/promises'
import { join } from 'node:path'
import { errorText } from '../../base/index.ts'
import { archiveSize } from '../../kube/addons/images/archive-size.ts'
import { decompressed } from '../../kube/addons/images/compression.ts'

const CHUNK_BYTES = 2 ** 20

/** Opens the archive at a path. That of a pipe is first copied into `scratchDir`. */
export async function openArchive(
  source: string | AsyncIterable<Buffer>,
  scratchDir: string,
): Promise<FileHandle> {
  if (typeof source !== 'string') return copyOf(source, scratchDir)
  const isPipe = (await archiveSize(source)) === undefined
  return isPipe ? copyOf(createReadStream(source), scratchDir) : open(source)
}

/** The tar archive in a file, from its start. */
export function tarIn(file: FileHandle): AsyncIterable<Buffer> {
  return decompressed(chunksOf(file))
}

/** A stream of the handle would close it when its reader gives up. */
async function* chunksOf(file: FileHandle): AsyncGenerator<Buffer> {
  for (let position = 0; ;) {
    const { buffer, bytesRead } = await file.read(Buffer.allocUnsafe(CHUNK_BYTES), { position })
    if (bytesRead === 0 && position === 0) throw new Error('the archive is empty')
    if (bytesRead === 0) return
    position += bytesRead
    yield buffer.subarray(0, bytesRead)
  }
}

/** The copy has no name, so a killed command leaves nothing behind. */
async function copyOf(source: AsyncIterable<Buffer>, dir: string): Promise<FileHandle> {
  const path = join(dir, `archive-${randomUUID()}`)
  const file = await open(path, 'wx+', 0o600)
  try {
    await unlink(path)
    await writeFile(file, source)
    return file
  } catch (cause) {
    await file.close()
    throw new Error(`cannot copy the archive into ${dir}: ${errorText(cause)}`, { cause })
  }
}

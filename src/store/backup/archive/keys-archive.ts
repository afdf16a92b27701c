import { readdir, stat } from 'node:fs/promises'
import { dirname, join } from 'node:path'
import { buffer } from 'node:stream/consumers'
import { errorText } from '../../../base/index.ts'
import { ifExists, makeFolder, replaceFile } from '../../../os/index.ts'
import { BackupError } from '../../snapshot/errors.ts'

/** A file that is still being written. */
const UNFINISHED = '.aside'

/** Packs the files of a folder of keys as a tar archive; undefined while there are none. */
export async function packKeys(folder: string): Promise<Buffer | undefined> {
  const paths = (await ifExists(readdir(folder, { recursive: true }))) ?? []
  const files: string[] = []
  for (const path of paths.filter((each) => !each.endsWith(UNFINISHED)).toSorted()) {
    if ((await stat(join(folder, path))).isFile()) files.push(`./${path}`)
  }
  if (files.length === 0) return undefined
  const { create } = await import('tar')
  // A mounted Secret consists of links.
  return buffer(create({ cwd: folder, follow: true, portable: true, strict: true }, files))
}

/** Writes the files of {@link packKeys} into a folder, for the owner alone. Throws `damaged`. */
export async function unpackKeys(archive: Buffer, folder: string): Promise<void> {
  for (const [path, pieces] of await filesIn(archive)) {
    await makeFolder(dirname(join(folder, path)))
    await replaceFile(join(folder, path), Buffer.concat(pieces))
  }
}

/** Whether {@link packKeys} has packed a file of this name. Throws `damaged`. */
export async function hasKeyFile(archive: Buffer, name: string): Promise<boolean> {
  return [...(await filesIn(archive)).keys()].some((path) => join(path) === name)
}

async function filesIn(archive: Buffer): Promise<ReadonlyMap<string, readonly Uint8Array[]>> {
  const { Parser } = await import('tar')
  const files = new Map<string, Uint8Array[]>()
  const parser = new Parser({ strict: true })
  parser.push(archive)
  let pieces: Uint8Array[] = []
  try {
    for (let event = parser.next(); event !== undefined; event = parser.next()) {
      if (event.type === 'end') return files
      if (event.type === 'body') pieces.push(event.data)
      if (event.type !== 'entry') continue
      const { path, type } = event.entry
      if (path.split('/').includes('..'))
        throw new Error('it contains a path outside its own folder')
      pieces = []
      if (type === 'File') files.set(path, pieces)
    }
    throw new Error('it is truncated')
  } catch (cause) {
    const text = `the archive of the keys is damaged: ${errorText(cause)}`
    throw new BackupError('damaged', text, { cause })
  }
}

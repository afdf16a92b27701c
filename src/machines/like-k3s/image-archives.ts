// k3s's folder `agent/images`, whose archives a node imports before it starts pods.
import { readdir, stat } from 'node:fs/promises'
import { join } from 'node:path'
import { isDeepStrictEqual } from 'node:util'
import { encodeJson, errorText, parseRecord, type Log } from '../../base/index.ts'
import { replaceFile, textOrEmpty } from '../../os/index.ts'
import type { ContainerdImageStore } from '../containerd/containerd-image-store.ts'

/** The endings that k3s knows. It ignores other files. */
const ARCHIVE = /\.(tar(\.(gz|zst|bz2|lz4))?|tgz|tzst|tbz)$/i
const PULL_LIST = /\.txt$/i

/** What the import of one archive has given. */
interface ArchiveImport {
  /** The file's size and time of change. */
  readonly stamp: string
  /** The names of its images. */
  readonly names: readonly string[]
}

/**
 * Imports each archive below a folder, in the order of their names. `recordFile` lets it skip an
 * archive that has not changed, if the node still has its images. A bad archive is only logged.
 * Resolves with the names of all their images.
 */
export async function importArchives(
  images: Pick<ContainerdImageStore, 'list' | 'load'>,
  folder: string,
  recordFile: string,
  log: Log,
): Promise<readonly string[]> {
  const recorded = parseRecord(textOrEmpty(recordFile)) ?? {}
  const present = new Set((await images.list()).map(({ name }) => name))
  const importOne = async (file: string): Promise<ArchiveImport> => {
    const { size, mtimeMs } = await stat(file)
    const stamp = `${size} ${mtimeMs}`
    const known = recorded[file] as ArchiveImport | undefined
    if (known?.stamp === stamp && known.names.every((name) => present.has(name))) return known
    log.info('importing an image archive', { file })
    const names = (await images.load(file, { warn: (text) => log.warn(text, { file }) })).map(
      ({ name }) => name,
    )
    // The list of images has only tags.
    return { stamp, names: names.filter((name) => !name.includes('@')) }
  }
  const imports: Record<string, ArchiveImport> = {}
  for (const name of (await readdir(folder, { recursive: true })).toSorted()) {
    const file = join(folder, name)
    if (PULL_LIST.test(name)) log.warn('a list of images to pull has no effect', { file })
    if (!ARCHIVE.test(name)) continue
    try {
      imports[file] = await importOne(file)
    } catch (error) {
      log.warn('cannot import an image archive', { file, error: errorText(error) })
    }
  }
  if (!isDeepStrictEqual(imports, recorded)) {
    // On a full disk the names matter most: they keep the images from garbage collection.
    await replaceFile(recordFile, encodeJson(imports)).catch((error: unknown) => {
      log.warn('cannot record the imported archives', { file: recordFile, error: errorText(error) })
    })
  }
  return Object.values(imports).flatMap(({ names }) => names)
}

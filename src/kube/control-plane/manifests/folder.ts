import type { Stats } from 'node:fs'
import { readdir, readFile, stat } from 'node:fs/promises'
import { join } from 'node:path'
import { errorText } from '../../../base/index.ts'
import { parseManifestFile, type Manifest } from '../../client/manifests/parse.ts'

const FILE_BYTES_MAX = 32 << 20

/** The manifest files of a folder, without their content. */
export interface Listing {
  /** Relative to the folder, and sorted. */
  readonly files: readonly string[]
  readonly problems: readonly string[]
  /** Differs whenever a file is written, replaced, added or removed. */
  readonly signature: string
}

/** What a folder declares. With `problems`, it may declare more than that. */
export interface Declared {
  readonly manifests: readonly Manifest[]
  readonly problems: readonly string[]
}

/** Follows subfolders and links. Hidden names are left out: `.git`, and the files of editors. */
export async function listFolder(dir: string): Promise<Listing> {
  const files: string[] = []
  const problems: string[] = []
  const marks: string[] = []
  const visit = async (path: string, parents: readonly Stats[]): Promise<void> => {
    try {
      const found = await stat(join(dir, path))
      if (found.isDirectory()) {
        if (parents.some(({ dev, ino }) => dev === found.dev && ino === found.ino)) return
        for (const name of (await readdir(join(dir, path))).toSorted()) {
          if (!name.startsWith('.')) await visit(join(path, name), [...parents, found])
        }
      } else if (/\.(ya?ml|json)$/i.test(path)) {
        if (!found.isFile()) throw new Error('it is not a regular file')
        if (found.size > FILE_BYTES_MAX) throw new Error('it is larger than 32 MiB')
        files.push(path)
        marks.push([path, found.ino, found.size, found.mtimeMs, found.ctimeMs].join())
      }
    } catch (error) {
      problems.push(`${path || dir}: ${errorText(error)}`)
    }
  }
  await visit('', [])
  // It may be the mount point of a volume that is not mounted.
  if (files.length + problems.length === 0) problems.push(`${dir} has no .yaml, .yml or .json file`)
  return { files, problems, signature: [...marks, ...problems].join('\n') }
}

/** Reads the listed files. One that is broken declares nothing, and does not stop the others. */
export async function readFolder(dir: string, listing: Listing): Promise<Declared> {
  const parts: (readonly Manifest[])[] = []
  const problems = [...listing.problems]
  for (const file of listing.files) {
    try {
      const bytes = await readFile(join(dir, file))
      // A file that is being written, or whose writer has failed, is often empty.
      if (bytes.toString().trim() === '') problems.push(`${file}: it is empty`)
      else parts.push(parseManifestFile(bytes, file))
    } catch (error) {
      problems.push(errorText(error))
    }
  }
  return { manifests: parts.flat(), problems }
}

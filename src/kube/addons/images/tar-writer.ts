import { createReadStream } from 'node:fs'
import { lstat, readdir, readlink } from 'node:fs/promises'
import { join } from 'node:path'
import { Header, Pax, type HeaderData } from 'tar'

const BLOCK = 512

/** An entry of a tar archive. It belongs to root and has no time, so that it is reproducible. */
export interface TarEntry extends Pick<HeaderData, 'type' | 'mode' | 'linkpath'> {
  readonly path: string
  readonly size?: number
  readonly content?: AsyncIterable<Buffer> | Iterable<Buffer>
}

/** Encodes a tar archive. */
export async function* encodeTar(
  entries: AsyncIterable<TarEntry> | Iterable<TarEntry>,
): AsyncGenerator<Buffer> {
  for await (const { content = [], size = 0, ...fields } of entries) {
    const data = { mode: 0o644, ...fields, size, uid: 0, gid: 0, mtime: new Date(0) }
    const block = Buffer.alloc(BLOCK)
    const needsPax = new Header({ type: 'File', ...data }).encode(block)
    if (needsPax) yield Buffer.from(new Pax(data).encode())
    yield block
    yield* content
    yield Buffer.alloc((BLOCK - (size % BLOCK)) % BLOCK)
  }
  yield Buffer.alloc(2 * BLOCK)
}

/** The entries of a directory tree, sorted by name. */
export function treeEntries(rootDir: string): AsyncGenerator<TarEntry> {
  const pathsByInode = new Map<string, string>()
  return walk('')

  async function* walk(prefix: string): AsyncGenerator<TarEntry> {
    for (const name of (await readdir(join(rootDir, prefix))).sort()) {
      const path = prefix + name
      const file = join(rootDir, path)
      const stats = await lstat(file, { bigint: true })
      const mode = Number(stats.mode) & 0o7777
      const inode = `${stats.dev}:${stats.ino}`
      const linkpath = pathsByInode.get(inode)
      if (stats.isDirectory()) {
        yield { path: `${path}/`, type: 'Directory', mode }
        yield* walk(`${path}/`)
      } else if (stats.isSymbolicLink()) {
        yield { path, type: 'SymbolicLink', mode: 0o777, linkpath: await readlink(file) }
      } else if (linkpath !== undefined) {
        yield { path, type: 'Link', mode, linkpath }
      } else if (stats.isFile()) {
        pathsByInode.set(inode, path)
        yield { path, mode, size: Number(stats.size), content: createReadStream(file) }
      } else {
        throw new Error(`${file} is not a file, a directory or a link`)
      }
    }
  }
}

import { closeSync, existsSync, openSync } from 'node:fs'
import { basename, dirname, relative } from 'node:path'
import { NetworkError } from '../../base/index.ts'

/** The longest portable unix socket path, in bytes. Node silently truncates longer ones. */
const pathBytesMax = 103

const openFiles = '/proc/self/fd'

/** A path for binding or connecting to a unix socket. It is valid until `close`. */
export interface SocketPath {
  readonly path: string
  close(): void
}

/**
 * Returns a short enough name for the unix socket at `path`: a relative path, or one through
 * `/proc/self/fd` and an open descriptor of its directory. Throws NetworkError `unreachable` if
 * that needs `/proc` and there is none, and the system's error if the directory is missing.
 */
export function openSocketPath(path: string): SocketPath {
  const fromHere = relative('.', path)
  const shorter = fromHere.length < path.length ? fromHere : path
  if (Buffer.byteLength(shorter) <= pathBytesMax) return { path: shorter, close: () => {} }
  if (!existsSync(openFiles)) {
    throw new NetworkError('unreachable', `the path of a unix socket is too long: ${path}`)
  }
  const folder = openSync(dirname(path), 'r')
  return {
    path: `${openFiles}/${folder}/${basename(path)}`,
    close: () => closeSync(folder),
  }
}

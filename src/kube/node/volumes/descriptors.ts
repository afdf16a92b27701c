import { constants } from 'node:fs'
import { open, type FileHandle } from 'node:fs/promises'

/** Linux's flag for a descriptor that only names a file, so a FIFO or a device is not opened. */
const O_PATH = 0o10000000

/** Pins a file of any type. If the last component is a symbolic link, it pins the link itself. */
export function pin(path: string | Buffer): Promise<FileHandle> {
  return open(path, O_PATH | constants.O_NOFOLLOW)
}

/** A path that leads to a pinned file, whatever has been renamed or replaced since. */
export function pathOf({ fd }: FileHandle): string {
  return `/proc/self/fd/${fd}`
}

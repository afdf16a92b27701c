/**
 * member/disk/memory: a Disk that writes no file, for the simulator and for `keelson/testing`.
 *
 * It has an entry point of its own, so that a server does not load it.
 */
export { DAMAGES } from './damage.ts'
export type { MemoryDiskImage } from './disk-image.ts'
export { MemoryDisk } from './memory-disk.ts'

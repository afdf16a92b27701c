// What a pool lives on: a given device or folder, the host's btrfs, or else an image file.
import { createReadStream, existsSync, readdirSync } from 'node:fs'
import { mkdir, rename, rm, stat, statfs, truncate, writeFile } from 'node:fs/promises'
import { dirname, join } from 'node:path'
import { buffer } from 'node:stream/consumers'
import { findProgram, ifExists, readMountTable, roomForCopy } from '../../../../os/index.ts'
import { runProgram, syncFolder, syncPath, textOrEmpty } from '../../../../os/index.ts'
import { CsiError } from '../../../csi-protocol/driver.ts'
import { megabytes } from '../room.ts'
import { BASE_BYTES } from './budget.ts'
import { btrfs, isSubvolume } from './subvolumes.ts'

const BTRFS_MAGIC = 0x9123683e
const ALL_USERS = '4294967295'
/** An image leaves more of its disk than the share at which a node evicts pods. */
const FREE_SHARE = 0.2
const LABEL = 'keelson-pool'
/** A signature of a file system, a RAID or a partition table would be in this part of a device. */
const HEAD_BYTES = 1 << 20

/** Root of a user namespace can neither mount btrfs nor set its quotas. */
export function assertRealRoot(): void {
  if (textOrEmpty('/proc/self/uid_map').includes(ALL_USERS)) return
  throw unfit('a replicated volume needs a node that runs as root; use the class standard')
}

/** The path that a pool at `dir` gets, given the setting `--volume-pool`. */
export async function chooseBacking(dir: string, setting: string | undefined): Promise<string> {
  if (findProgram('mkfs.btrfs') === undefined) throw unfit('btrfs-progs is not installed')
  if (setting === undefined) return `${dir}.${(await isBtrfs(dirname(dir))) ? 'subvolume' : 'img'}`
  const stats = await ifExists(stat(setting))
  if (stats?.isBlockDevice()) return setting
  if (isImage(setting) && (stats === undefined || (await isOwn(setting)))) return setting
  if (stats?.isDirectory() && (await isBtrfs(setting))) return join(setting, LABEL)
  throw unfit(`--volume-pool ${setting} is not a block device, folder on btrfs or new .img file`)
}

/** Makes the file system or subvolume, and resolves with what to mount. It overwrites nothing. */
export async function makeBacking(path: string): Promise<string> {
  if ((await ifExists(stat(path)))?.isBlockDevice()) {
    await formatDevice(path)
    // After a boot, the device's name may be that of another disk.
    return `UUID=${(await runProgram(['blkid', '-sUUID', '-ovalue', path])).trim()}`
  }
  if (!existsSync(path))
    await (isImage(path) ? makeImage(path) : btrfs('subvolume', 'create', path))
  return path
}

async function makeImage(path: string): Promise<void> {
  const draft = `${path}.new`
  await rm(draft, { force: true })
  await writeFile(draft, '', { mode: 0o600 })
  await allocate(draft, BASE_BYTES)
  await format(draft, '--nodiscard', '--metadata=single')
  await rename(draft, path)
  await syncFolder(dirname(path))
}

export async function mountBacking(path: string, dir: string): Promise<void> {
  if (readMountTable().some(({ point }) => point === dir)) return assertMounted(path, dir)
  await mkdir(dir, { recursive: true })
  if (isImage(path)) return mountImage(path, dir)
  const type = (await isSubvolume(path)) ? ['--bind'] : ['-t', 'btrfs']
  await runProgram(['mount', '-n', ...type, '-o', 'noatime', path, dir])
}

/** `mount -o loop` may take the device of a deleted file that had the same path. */
async function mountImage(path: string, dir: string): Promise<void> {
  const known = await loopDeviceOf(path)
  const device = known ?? (await runProgram(['losetup', '--find', '--show', path])).trim()
  try {
    // Without it, each page is cached twice. Some file systems cannot do it.
    await runProgram(['losetup', '--direct-io=on', device]).catch(() => '')
    // A discard would punch holes into an image, and the host could give that room away.
    await runProgram(['mount', '-n', '-t', 'btrfs', '-o', 'noatime,nodiscard', device, dir])
  } finally {
    // A device that is in use is only marked, and goes with its last mount.
    await runProgram(['losetup', '--detach', device]).catch(() => '')
  }
}

/** By the file's device and inode. Two devices for one image would let two mounts destroy it. */
async function loopDeviceOf(path: string): Promise<string | undefined> {
  const { dev, ino } = await stat(path, { bigint: true })
  const number = Number(dev)
  const majorMinor = `${(number >>> 8) & 0xfff}:${(number & 0xff) | ((number >>> 12) & 0xfff00)}`
  const table = await runProgram(['losetup', '--list', '-nO', 'NAME,BACK-MAJ:MIN,BACK-INO'])
  const rows = table.split('\n').map((line) => line.trim().split(/\s+/))
  return rows.find((row) => row[1] === majorMinor && row[2] === String(ino))?.[0]
}

/** The volumes of an image that was deleted while it was mounted would be gone after a boot. */
async function assertMounted(path: string, dir: string): Promise<void> {
  if (!isImage(path) || !existsSync(path)) return
  if ((await loopDeviceOf(path)) === (await deviceOf(dir))) return
  throw new Error(`another file system than that in ${path} is mounted at ${dir}; unmount it`)
}

export function isImage(path: string): boolean {
  return path.endsWith('.img')
}

/** Whether the file at `path` is still the one that is mounted. `sysfs` is its btrfs's folder. */
export function isImageLinked(path: string, sysfs: string): boolean {
  const devices = join(sysfs, 'devices')
  const isDeleted = (device: string): boolean =>
    textOrEmpty(join(devices, device, 'loop/backing_file'))
      .trimEnd()
      .endsWith(' (deleted)')
  return existsSync(path) && !(existsSync(devices) && readdirSync(devices).some(isDeleted))
}

/** Makes a mounted image at least this large. */
export async function growImage(path: string, dir: string, bytes: number): Promise<void> {
  await allocate(path, bytes)
  await runProgram(['losetup', '--set-capacity', await deviceOf(dir)])
  await btrfs('filesystem', 'resize', 'max', dir)
}

/** Gives room back to the host, unless the image would then be more than half full. */
export async function shrinkImage(path: string, dir: string, bytes: number): Promise<void> {
  const { blocks, bavail, bsize } = await statfs(dir)
  if ((await stat(path)).size <= bytes || 2 * (blocks - bavail) * bsize > bytes) return
  await btrfs('filesystem', 'resize', String(bytes), dir)
  await btrfs('filesystem', 'sync', dir)
  await truncate(path, bytes)
  await runProgram(['losetup', '--set-capacity', await deviceOf(dir)])
}

/** Gives a file all its blocks, so that no write to it can fail for lack of room. */
export async function allocate(path: string, leastBytes = 0): Promise<void> {
  const { size, blocks } = await stat(path)
  const bytes = Math.max(size, leastBytes)
  if (bytes === size && blocks * 512 >= size) return
  const disk = await statfs(path)
  const room = roomForCopy(disk.bavail * disk.bsize, disk.blocks * disk.bsize, FREE_SHARE)
  if (bytes - size > room) {
    const need = `the pool must grow by ${megabytes(bytes - size)}`
    throw unfit(`${need}, and its disk can spare ${megabytes(room)}`)
  }
  await runProgram(['fallocate', '--length', String(bytes), path])
  await syncPath(path)
}

/** The status with which the scheduler tries another node. */
export function unfit(why: string): CsiError {
  return new CsiError('ResourceExhausted', why)
}

async function formatDevice(path: string): Promise<void> {
  if (await isOwn(path)) return
  const head = await buffer(createReadStream(path, { end: HEAD_BYTES - 1 }))
  if (head.some(Boolean)) {
    throw unfit(`${path} is not blank; to erase its data, run mkfs.btrfs -f -L ${LABEL} on it`)
  }
  await format(path)
}

/** Each fsync rewrites whole nodes of a tree, so the smallest ones halve what a database writes. */
async function format(path: string, ...flags: readonly string[]): Promise<void> {
  const pageBytes = (await runProgram(['getconf', 'PAGESIZE'])).trim()
  // The default is the size of a page. A stream's clones would not fit a pool with larger sectors.
  const sizes = [`--nodesize=${pageBytes}`, '--sectorsize=4096']
  await runProgram(['mkfs.btrfs', '-q', ...sizes, ...flags, '-L', LABEL, path])
}

async function isOwn(path: string): Promise<boolean> {
  return (await btrfs('filesystem', 'label', path).catch(() => '')).trim() === LABEL
}

async function deviceOf(dir: string): Promise<string> {
  return (await runProgram(['findmnt', '-nfo', 'SOURCE', dir])).trim()
}

async function isBtrfs(path: string): Promise<boolean> {
  return (await statfs(path)).type >>> 0 === BTRFS_MAGIC
}

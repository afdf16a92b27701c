import { existsSync } from 'node:fs'
import { chmod, mkdir, readdir, rm, stat, statfs } from 'node:fs/promises'
import { join } from 'node:path'
import { errorText, KeyedLock, sleep } from '../../../../base/index.ts'
import { ifExists, readMountTable, realClock, replaceFile } from '../../../../os/index.ts'
import { runProgram, textOrEmpty } from '../../../../os/index.ts'
import { NEEDS_CGROUPS, POOL_DIR, POOL_SOURCE_FILE, type VolumePoolFlags } from '../names.ts'
import { megabytes } from '../room.ts'
import { allocate, chooseBacking, growImage, isImage, isImageLinked } from './backing.ts'
import { assertRealRoot, makeBacking, mountBacking, shrinkImage, unfit } from './backing.ts'
import { grownImageBytes, imageBytes, neededBytes, SHORT_SHARE, unpromisedBytes } from './budget.ts'
import type { VolumePoolCommitments } from './budget.ts'
import { chargeInner } from './inner.ts'
import { btrfs, deleteSubvolumes, quotaOf, type SubvolumeQuota } from './subvolumes.ts'

/** For the other volumes to drop their history, before an image grows. */
const PATIENCE_MS = 15_000
/** For the kernel to free what deleted snapshots held. */
const CLEANING = { looks: 100, ms: 50 }
const FOLDERS = ['volumes', 'snapshots', 'staged', 'scratch', 'points', 'reserved']

/** The btrfs of a node's replicated volumes. It is made for the first, and mounted on first use. */
export class BtrfsVolumePool {
  readonly dir: string
  /** Names the backing, so that a changed setting cannot hide the volumes. */
  readonly #sourceFile: string
  readonly #flags: VolumePoolFlags
  readonly #turns = new KeyedLock()
  /** Its folder in /sys/fs/btrfs, once it is mounted. */
  #sysfs: string | undefined
  /** The generation whose writes the quotas have counted. */
  #committed = ''
  /** Since when the pool has lacked room without a break. */
  #lacksSince: number | undefined
  readonly #unclaimed = new Set<string>()

  constructor(driverDir: string, flags: VolumePoolFlags = {}) {
    this.dir = join(driverDir, POOL_DIR)
    this.#sourceFile = join(driverDir, POOL_SOURCE_FILE)
    this.#flags = flags
  }

  /** Resolves with whether the node has a pool. Rejects if it has one that it cannot mount. */
  async open(): Promise<boolean> {
    if (this.#sysfs === undefined && this.#exists()) {
      await this.#turns
        .hold([''], () => this.#mount(this.#source))
        .catch((cause: unknown) => {
          const advice = `bring it back, or delete ${this.#sourceFile} to abandon its volumes`
          throw new Error(`cannot mount the pool ${this.#source}: ${errorText(cause)}; ${advice}`, {
            cause,
          })
        })
    }
    return this.#sysfs !== undefined
  }

  /** The path of the image, if it was deleted or replaced. The pool then ends with its mount. */
  lostImage(): string | undefined {
    if (this.#sysfs === undefined || !isImage(this.#source)) return undefined
    return isImageLinked(this.#source, this.#sysfs) ? undefined : this.#source
  }

  /** Sets room aside for a volume or its copy. Rejects with `ResourceExhausted`. */
  async reserve(id: string, bytes: number): Promise<void> {
    assertRealRoot()
    if (this.#flags.cgroups === false) throw unfit(NEEDS_CGROUPS)
    const file = join(this.dir, 'reserved', id)
    if ((await this.open()) && this.promisedTo(id) >= bytes) return
    await this.#turns.hold([''], async () => {
      if (this.#sysfs === undefined && !this.#exists()) await this.#make()
      await this.#admit({ promisedBytes: bytes - this.promisedTo(id), heldBytes: 0 })
      await replaceFile(file, Buffer.from(String(bytes)))
    })
  }

  /** Makes room for a snapshot of a volume that only a user deletes. Rejects like `reserve`. */
  async reserveSnapshotOf(dir: string): Promise<void> {
    await this.commit()
    const { usedBytes } = await this.usageOf(dir)
    await this.#turns.hold([''], () => this.#admit({ promisedBytes: 0, heldBytes: usedBytes }))
  }

  promisedTo(id: string): number {
    return Number(textOrEmpty(join(this.dir, 'reserved', id)))
  }

  /** The volume of a deleted claim keeps only the room that its files take. */
  setUnclaimed(id: string, isUnclaimed: boolean): void {
    if (isUnclaimed) this.#unclaimed.add(id)
    else this.#unclaimed.delete(id)
  }

  /** Has the quotas count all that is written. It costs nothing in an idle pool. */
  async commit(): Promise<void> {
    const generation = this.generation()
    if (this.#sysfs === undefined || (generation !== '' && generation === this.#committed)) return
    await btrfs('filesystem', 'sync', this.dir)
    this.#committed = generation
  }

  /** Of a volume's folder, as of the last commit. */
  usageOf(dir: string): Promise<SubvolumeQuota> {
    return chargeInner(dir)
  }

  /** The room that snapshots have taken from the volumes, once the deleted ones are gone. */
  async lackedBytes(): Promise<number> {
    let lacked = await this.#lackedNow()
    if (lacked > 0) {
      await this.#awaitCleaning()
      lacked = await this.#lackedNow()
    }
    this.#lacksSince = lacked > 0 ? (this.#lacksSince ?? realClock.now()) : undefined
    return lacked
  }

  /**
   * Grows an image by what it lacks, for a volume that has no history left to drop. Resolves with
   * whether that has helped. The history of the other volumes goes first.
   */
  async growFor(id: string): Promise<boolean> {
    if (!this.#isResizable()) return false
    const others = (await readdir(join(this.dir, 'points'))).filter((one) => one !== id)
    const marks = await Promise.all(others.map((one) => this.#marksOf(one)))
    const isPatient = realClock.now() - (this.#lacksSince ?? Infinity) < PATIENCE_MS
    if (isPatient && marks.some(({ length }) => length > 2)) return false
    await this.#turns.hold([''], async () => {
      const lacked = await this.#lackedNow()
      const { size } = await stat(this.#source)
      const bytes = grownImageBytes(await this.#commitments(), size, lacked)
      // The host's disk may have no room to spare.
      if (lacked > 0 && bytes > size) await growImage(this.#source, this.dir, bytes).catch(() => {})
    })
    return (await this.lackedBytes()) === 0
  }

  async release(id: string): Promise<void> {
    await rm(join(this.dir, 'reserved', id), { force: true })
  }

  async isShort(): Promise<boolean> {
    const { bavail, blocks } = await statfs(this.dir)
    return bavail < SHORT_SHARE * blocks
  }

  /** Changes with the first write after a commit, and costs no process. Empty before Linux 5.11. */
  generation(): string {
    return textOrEmpty(`${this.#sysfs}/generation`)
  }

  /** Repairs what `fstrim` and the deletion of volumes and snapshots leave behind. */
  async tend(): Promise<void> {
    if (this.#sysfs === undefined) return
    // The kernel stops counting rather than trace a large tree, and then enforces no size.
    if (textOrEmpty(`${this.#sysfs}/qgroups/inconsistent`).startsWith('1')) {
      await btrfs('quota', 'rescan', '-w', this.dir)
    }
    // Before Linux 6.11, the quota group of a subvolume outlives it.
    const groups = await btrfs('qgroup', 'show', '--raw', this.dir)
    for (const [id] of groups.matchAll(/^0\/\d+(?= +0 +0\b)/gm)) {
      await btrfs('qgroup', 'destroy', id, this.dir).catch(() => '')
    }
    if (!this.#isResizable()) return
    await this.#turns.hold([''], async () => {
      await allocate(this.#source)
      const bytes = imageBytes(await this.#commitments())
      // Files were set aside, or a deleted claim has come back.
      if (bytes > (await stat(this.#source)).size) await growImage(this.#source, this.dir, bytes)
      else await shrinkImage(this.#source, this.dir, bytes)
    })
  }

  /** Deletes all that a pool holds. No pod may use it. */
  async empty(): Promise<void> {
    if (isImage(this.#source)) await rm(this.#source, { force: true })
    else if (await this.open()) await clear(this.dir)
  }

  get #source(): string {
    return textOrEmpty(this.#sourceFile).replace(/^\./, this.dir + '.')
  }

  /**
   * A backing elsewhere may only be late. One beside the pool is gone only if it was deleted, and
   * even then its volumes can be saved for as long as it is mounted.
   */
  #exists(): boolean {
    if (!textOrEmpty(this.#sourceFile).startsWith('.')) return existsSync(this.#sourceFile)
    return existsSync(this.#source) || readMountTable().some(({ point }) => point === this.dir)
  }

  #isResizable(): boolean {
    return isImage(this.#source) && this.lostImage() === undefined
  }

  /** Read from the disk, since a user deletes what is set aside by hand. */
  async #commitments(): Promise<VolumePoolCommitments> {
    const namesIn = (folder: string): Promise<string[]> => readdir(join(this.dir, folder))
    const aside = (await namesIn('volumes')).filter((name) => name.includes('.'))
    const held = [
      ...(await namesIn('snapshots')).map((name) => join('snapshots', name, 'data')),
      ...aside.map((name) => join('volumes', name, 'data')),
    ]
    let promisedBytes = 0
    let heldBytes = 0
    for (const path of held) heldBytes += await this.#bytesAt(path)
    for (const id of await namesIn('reserved')) {
      if (this.#unclaimed.has(id)) heldBytes += await this.#bytesOf(id)
      else promisedBytes += this.promisedTo(id)
    }
    return { promisedBytes, heldBytes }
  }

  async #lackedNow(): Promise<number> {
    const all = await readdir(join(this.dir, 'reserved'))
    const ids = all.filter((id) => !this.#unclaimed.has(id))
    const tenants = ids.map((id) => ({ promisedBytes: this.promisedTo(id), usedBytes: 0 }))
    const freeBytes = async (): Promise<number> => {
      const { bavail, bsize } = await statfs(this.dir)
      return bavail * bsize
    }
    // No volume needs more than an empty one, and that is known without a process.
    if ((await freeBytes()) >= neededBytes(tenants)) return 0
    await this.commit()
    for (const [at, tenant] of tenants.entries())
      tenant.usedBytes = await this.#bytesOf(ids[at] ?? '')
    return Math.max(0, neededBytes(tenants) - (await freeBytes()))
  }

  /** Of the files that a reservation is for: the volume's, the staged ones, or the replica's. */
  async #bytesOf(id: string): Promise<number> {
    const [name = '', folder = 'volumes'] = id.split('.')
    const path = join(folder, name, 'data')
    if (existsSync(join(this.dir, path))) return this.#bytesAt(path)
    const newest = (await this.#marksOf(id)).toSorted((a, b) => parseInt(a) - parseInt(b)).at(-1)
    return newest === undefined ? 0 : this.#bytesAt(join('points', id, 'files', newest))
  }

  /** The subvolume may be deleted at any time. */
  async #bytesAt(path: string): Promise<number> {
    return (await quotaOf(join(this.dir, path)).catch(() => undefined))?.usedBytes ?? 0
  }

  async #marksOf(id: string): Promise<readonly string[]> {
    return (await ifExists(readdir(join(this.dir, 'points', id, 'complete')))) ?? []
  }

  /** A sync wakes the kernel's cleaner, and the next one makes the room available. */
  async #awaitCleaning(): Promise<void> {
    const isCleaning = async (): Promise<boolean> =>
      (await btrfs('subvolume', 'list', '-d', this.dir)) !== ''
    await btrfs('filesystem', 'sync', this.dir)
    for (let look = 0; look < CLEANING.looks && (await isCleaning()); look++) {
      await sleep(realClock, CLEANING.ms)
      await btrfs('filesystem', 'sync', this.dir)
    }
  }

  async #make(): Promise<void> {
    try {
      const source = await makeBacking(await chooseBacking(this.dir, this.#flags.volumePool))
      await this.#mount(source)
      // A backing beside the pool is found again when the data directory has moved.
      await replaceFile(this.#sourceFile, Buffer.from(source.replace(`${this.dir}.`, '.')))
    } catch (error) {
      throw unfit(`the node cannot create a btrfs pool: ${errorText(error)}`)
    }
  }

  async #mount(source: string): Promise<void> {
    if (this.#sysfs !== undefined) return
    await mountBacking(source, this.dir)
    await btrfs('quota', 'enable', this.dir)
    await chmod(this.dir, 0o700)
    for (const name of FOLDERS) await mkdir(join(this.dir, name), { recursive: true })
    await clear(join(this.dir, 'scratch'))
    const shown = await btrfs('filesystem', 'show', '--mounted', this.dir).catch(() => '')
    this.#sysfs = `/sys/fs/btrfs/${/uuid: (\S+)/.exec(shown)?.[1]}`
  }

  /** Grows an image for further commitments, or checks that a pool of a fixed size has the room. */
  async #admit(added: VolumePoolCommitments): Promise<void> {
    if (this.lostImage() !== undefined) throw unfit(`the pool's image ${this.#source} is gone`)
    const owed = await this.#commitments()
    if (isImage(this.#source)) {
      const promisedBytes = owed.promisedBytes + added.promisedBytes
      const heldBytes = owed.heldBytes + added.heldBytes
      return growImage(this.#source, this.dir, imageBytes({ promisedBytes, heldBytes }))
    }
    const { bavail, blocks, bsize } = await statfs(this.dir)
    const room = Math.max(0, Math.min(unpromisedBytes(owed, blocks * bsize), bavail * bsize))
    const bytes = added.promisedBytes + added.heldBytes
    if (bytes > room)
      throw unfit(`it needs ${megabytes(bytes)}, and the pool has ${megabytes(room)}`)
  }
}

/** Empties a folder of a pool. */
export async function clear(dir: string): Promise<void> {
  const subvolumes = ['-mindepth', '1', '-inum', '256', '-prune', '-print0']
  const found = await runProgram(['find', dir, ...subvolumes])
  // One that holds a subvolume of a pod's making is left to `find`.
  await deleteSubvolumes(found.split('\0').filter(Boolean)).catch(() => undefined)
  await runProgram(['find', dir, '-mindepth', '1', '-delete'])
}

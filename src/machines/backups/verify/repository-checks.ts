// The part of a round of checks that concerns the saved volumes.
import { assert } from '../../../base/index.ts'
import type { ResticRepositoryAccess } from '../../../kube/addons/local-volumes/backups/orders.ts'
import {
  isDamage,
  listSaved,
  newestComplete,
  restic,
  type ResticVolumeSnapshot,
} from '../../../kube/addons/local-volumes/backups/restic.ts'
import {
  openPlace,
  originOf,
  type BackupCatalogEntry,
} from '../../../store/backup/archive/index.ts'
import { currentProofs, troubleOf } from '../../../store/backup/verify/ledger.ts'
import type {
  DamagedBackupFile,
  VolumeTestRestoreRecord,
} from '../../../store/backup/verify/ledger.ts'
import { proofOf, type RoundState } from '../../../store/backup/verify/round-state.ts'
import type { DueProof, VolumeChecks } from '../../../store/backup/verify/round.ts'
import { inScratch } from '../../../store/backup/verify/scratch.ts'
import { isOfStore, type FileCheck } from '../../../store/backup/verify/store-files.ts'
import { findFalseData, hasDuplicates } from '../repository/duplicates.ts'
import { checkFile, listIds, listPacks, listVital, partsOf, pathOf } from '../repository/files.ts'
import { REPOSITORY_FOLDER } from '../repository/repository-files.ts'
import { firstLines, proveVolume, sizeOf } from '../repository/volume.ts'

/** After a volume's newest snapshot has failed, the next ones are tried, up to this many in all. */
const ATTEMPTS_MAX = 3

/** Checks the restic repository of a place, if it has one. */
export class RepositoryChecks implements VolumeChecks {
  /** Undefined if no repository was read. Empty if it is too damaged for that. */
  saved: readonly ResticVolumeSnapshot[] | undefined
  readonly #round: RoundState
  /** Undefined without a password. */
  readonly #given: ResticRepositoryAccess | undefined
  readonly #proofs: Record<string, VolumeTestRestoreRecord> = {}
  #hasConfig = false
  #isUsed = false
  #keys: readonly string[] | undefined
  /** Whether the repository is too damaged to list its snapshots. */
  #isShut = false

  constructor(round: RoundState, repository: ResticRepositoryAccess | undefined) {
    this.#round = round
    this.#given = repository
  }

  get #repository(): ResticRepositoryAccess | undefined {
    return this.#hasConfig ? this.#given : undefined
  }

  /** The repository, if it has listed any snapshot. */
  get #filled(): ResticRepositoryAccess | undefined {
    return this.saved?.length ? this.#repository : undefined
  }

  async find(): Promise<boolean> {
    this.#hasConfig = await this.#hasRepository()
    const keys = await this.#listIds('keys')
    this.#isUsed = this.#hasConfig || keys.length > 0 || (await this.#hadSnapshots())
    if (this.#hasConfig) this.#keys = this.#missKeys(keys)
    return this.#isUsed
  }

  async open(): Promise<readonly DueProof[]> {
    if (this.#isUsed) this.saved = await this.#listSnapshots()
    const { saved = [] } = this
    const { proofs } = this.#round.before
    const repository = this.#repository
    if (repository === undefined) return []
    return [...newestComplete(saved)].map(([volume, { id }]) => {
      const { latest } = troubleOf(proofs, volume)
      const isReplaced = latest?.damage !== undefined && !(id in proofs)
      const run = (): Promise<void> => this.#proveVolume(repository, volume, saved)
      return { last: isReplaced ? 0 : (latest?.time ?? 0), run }
    })
  }

  /** restic finds a pack that is missing, and a part of any snapshot that the index lacks. */
  async checkStructure(): Promise<void> {
    const repository = this.#filled
    if (repository === undefined) return
    const isOwn = ({ file, text }: DamagedBackupFile): boolean =>
      file === undefined && text !== this.#round.before.falseData
    if (!this.#round.isNewDay) return this.#round.keep(isOwn)
    this.#round.order.tell('checking that the repository has all parts of all snapshots')
    const check = (): Promise<void> =>
      inScratch(this.#round.order, 0, async (cacheDir, signal) => {
        await restic({ ...repository, cacheDir }, ['check', '--no-lock'], { signal })
      })
    try {
      // The first attempt may have met a prune.
      await check().catch(check)
    } catch (error) {
      if (!isDamage(error)) throw error
      this.#round.note({
        text: `the repository lacks parts of some snapshots: ${firstLines(error)}`,
      })
    }
  }

  hasFile(file: string): boolean {
    return this.#filled !== undefined && partsOf(file) !== undefined
  }

  async listFiles(): Promise<readonly string[]> {
    const repository = this.#filled
    return repository ? listPacks({ repository, signal: this.#round.order.signal }) : []
  }

  checkFile(file: string, bytesMax: number): Promise<FileCheck> {
    const repository = this.#filled
    assert(repository !== undefined, 'only a file that the repository has is checked')
    return checkFile({ repository, signal: this.#round.order.signal }, file, bytesMax)
  }

  async finish(backups: readonly BackupCatalogEntry[]): ReturnType<VolumeChecks['finish']> {
    const { before } = this.#round
    const repository = this.#repository
    if (repository && this.saved) this.saved = await this.#proveLater(repository, this.saved)
    const { saved } = this
    const gone = saved && !this.#isShut ? this.#missSnapshots(saved, backups) : []
    // Without the password, what is known of the repository stands.
    if (this.#hasConfig && !repository) this.#round.keep(({ file }) => !isOfStore(file))
    const falseData = await this.#checkFalseData(this.#isShut ? undefined : repository)
    if (falseData !== undefined) this.#round.note({ text: falseData })
    return (now, damage) => {
      const proofs = { ...now.proofs, ...this.#proofs }
      // A backup may have added some meanwhile.
      const known = Object.entries(now.snapshots).filter(([id]) => !gone.includes(id))
      const seen = (saved ?? []).map(({ id, backup }) => [id, backup] as const)
      const hasSameKeys = now.keys?.join() === before.keys?.join()
      return {
        proofs: saved?.length ? currentProofs(proofs, saved) : proofs,
        snapshots: Object.fromEntries([...known, ...seen]),
        keys: this.#keys && hasSameKeys ? this.#keys : now.keys,
        ...(falseData !== before.falseData && { falseData }),
        needsRepair: now.needsRepair || this.#needsRepair(damage),
      }
    }
  }

  /** A repair reads the whole repository, so the schedule asks for one only after new damage. */
  #needsRepair(damage: readonly DamagedBackupFile[]): boolean {
    const known = this.#round.order.schedule ? this.#round.before : { damage: [], proofs: {} }
    const isNew = ({ file }: DamagedBackupFile): boolean =>
      !known.damage.some((one) => one.file === file)
    const failed = Object.values(this.#proofs).filter((proof) => proof.damage !== undefined)
    return (
      damage.some((one) => !isOfStore(one.file) && isNew(one)) ||
      failed.some(({ volume }) => troubleOf(known.proofs, volume).latest?.damage === undefined)
    )
  }

  async #hasRepository(): Promise<boolean> {
    const config = await this.#round.order.place.readPart(
      `${REPOSITORY_FOLDER}/config`,
      0,
      Infinity,
    )
    config?.stream.destroy()
    return config !== undefined
  }

  #listIds(type: string): Promise<readonly string[]> {
    const { location, signal } = this.#round.order
    const url = `${location.url.replace(/\/+$/, '')}/${REPOSITORY_FOLDER}/${type}`
    return listIds(openPlace({ ...location, url }, process.env, signal))
  }

  async #hadSnapshots(): Promise<boolean> {
    const isKnown = Object.keys(this.#round.before.snapshots).length > 0
    return isKnown || (await this.#listIds('snapshots')).length > 0
  }

  /**
   * Returns the keys to look for next time. A backup adds the nodes' key again, and resets them.
   */
  #missKeys(found: readonly string[]): readonly string[] {
    const missing = (this.#round.before.keys ?? []).filter((id) => {
      return !found.includes(id) && !this.#hadWrongBytes(pathOf('keys', id))
    })
    for (const id of missing)
      this.#miss(pathOf('keys', id), 'so the password of that key no longer opens the repository')
    return [...found, ...missing].toSorted()
  }

  /** Lists the snapshots, after it has checked the files that restic needs for that. */
  async #listSnapshots(): Promise<readonly ResticVolumeSnapshot[] | undefined> {
    const repository = this.#given
    const { signal } = this.#round.order
    if (!this.#hasConfig) {
      this.#miss(`${REPOSITORY_FOLDER}/config`, 'and no saved volume can be read without it')
      this.#isShut = true
      return []
    }
    if (repository === undefined) {
      const message = 'the saved volumes are encrypted; pass --password-file'
      this.#round.checks.push({ subject: 'volumes', backup: '', outcome: 'unproven', message })
      return undefined
    }
    if (this.#round.isNewDay) {
      const bench = { repository, signal }
      await this.#round.checkFiles(await listVital(bench), (file) => checkFile(bench, file))
    }
    try {
      return await listSaved(repository, signal)
    } catch (error) {
      if (!isDamage(error) && this.#round.damage.size === 0) throw error
      this.#round.note({ text: `cannot open the repository: ${firstLines(error)}` })
      this.#isShut = true
      return []
    }
  }

  async #proveVolume(
    repository: ResticRepositoryAccess,
    volume: string,
    all: readonly ResticVolumeSnapshot[],
  ): Promise<void> {
    const bench = { ...this.#round.order, repository }
    const failed = new Set<string>()
    while (failed.size < ATTEMPTS_MAX) {
      const saved = newestComplete(all.filter(({ backup }) => !failed.has(backup))).get(volume)
      if (saved === undefined) return
      const about = { subject: saved.claim || volume, backup: saved.backup }
      // A restore says why its size cannot be read.
      const bytes = await sizeOf(bench, saved).catch(() => 0)
      if (!this.#round.spend(about, bytes)) return
      const result = await proveVolume(bench, saved, bytes)
      if (result.outcome === 'damaged' && (await this.#isForgotten(repository, saved))) return
      this.#round.checks.push({ ...about, ...result })
      if (result.outcome !== 'unproven') this.#proofs[saved.id] = { volume, ...proofOf(result) }
      if (result.outcome !== 'damaged') return
      failed.add(saved.backup)
    }
  }

  /**
   * After a failure, only the snapshots of a volume count that have passed since. So one that was
   * saved during the round is proven too. Resolves with all that the repository has then.
   */
  async #proveLater(
    repository: ResticRepositoryAccess,
    listed: readonly ResticVolumeSnapshot[],
  ): Promise<readonly ResticVolumeSnapshot[]> {
    const failed = Object.values(this.#proofs).filter(({ damage }) => damage !== undefined)
    if (failed.length === 0) return listed
    const saved = await listSaved(repository, this.#round.order.signal)
    for (const [volume, { id }] of newestComplete(saved)) {
      const isDue =
        failed.some((one) => one.volume === volume) && !listed.some((one) => one.id === id)
      if (isDue) await this.#proveVolume(repository, volume, saved)
    }
    return saved
  }

  /** A round takes no lock, so the schedule may delete a snapshot under it. */
  async #isForgotten(
    repository: ResticRepositoryAccess,
    { id, backup }: ResticVolumeSnapshot,
  ): Promise<boolean> {
    const { bytes } = await checkFile({ ...this.#round.order, repository }, pathOf('snapshots', id))
    return bytes === 0 && originOf(backup) !== undefined
  }

  /** What a prune has found stands until a command has read all again. That exceeds any budget. */
  async #checkFalseData(
    repository: ResticRepositoryAccess | undefined,
  ): Promise<string | undefined> {
    const { falseData } = this.#round.before
    if (falseData === undefined || repository === undefined || this.#round.order.schedule)
      return falseData
    const bench = { ...this.#round.order, repository }
    return (await hasDuplicates(bench)) ? findFalseData(bench) : undefined
  }

  /**
   * Returns the snapshots not to look for again. Retention deletes one after its store's backup,
   * and a user is told to forget a damaged one. Another is reported until the next backup's repair,
   * or only once if it is of `keelson volume backup`, since those are the user's to forget.
   */
  #missSnapshots(
    saved: readonly ResticVolumeSnapshot[],
    backups: readonly BackupCatalogEntry[],
  ): readonly string[] {
    const present = new Set(saved.map(({ id }) => id))
    const gone: string[] = []
    for (const [id, backup] of Object.entries(this.#round.before.snapshots)) {
      const file = pathOf('snapshots', id)
      if (present.has(id) || this.#round.checkedFiles.has(file)) continue
      const wasDamaged =
        this.#round.before.proofs[id]?.damage !== undefined || this.#hadWrongBytes(file)
      const isKept = backups.some(({ name }) => name === backup)
      if (wasDamaged || !isKept) gone.push(id)
      if (!wasDamaged && (isKept || originOf(backup) === undefined)) {
        this.#miss(file, `and it held a volume of the backup ${backup}`)
      }
    }
    return gone
  }

  #hadWrongBytes(file: string): boolean {
    return this.#round.before.damage.some((one) => one.file === file && !one.isMissing)
  }

  #miss(file: string, meaning: string): void {
    this.#round.note({ file, text: `${file} is missing, ${meaning}`, isMissing: true })
  }
}

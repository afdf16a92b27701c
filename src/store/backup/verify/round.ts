// One round of checks at a place of backups. By hand it checks all; the schedule has a budget.
import type { BackupCatalogEntry, BackupOwner } from '../archive/index.ts'
import type { BackupLocationConfig, BackupStorage } from '../archive/index.ts'
import { familiesAmong, openPlace, originOf, owns } from '../archive/index.ts'
import {
  backupsInOrder,
  checkNewest,
  hasChain,
  planRestore,
  type ReplayPlan,
} from '../changes/index.ts'
import { BackupError, BoltError } from '../../snapshot/index.ts'
import { bytesText, counted, errorText } from '../../../base/index.ts'
import type { ResticRepositoryAccess } from '../../../kube/addons/local-volumes/backups/orders.ts'
import {
  isDamage,
  listSaved,
  newestComplete,
} from '../../../kube/addons/local-volumes/backups/restic.ts'
import {
  restic,
  type ResticVolumeSnapshot,
} from '../../../kube/addons/local-volumes/backups/restic.ts'
import { realClock } from '../../../os/index.ts'
import { REPOSITORY_FOLDER } from '../../../machines/backups/repository/repository-files.ts'
import { findFalseData, hasDuplicates } from '../../../machines/backups/repository/duplicates.ts'
import {
  checkFile,
  concerns,
  isOfStore,
  listBulk,
  listIds,
  listVital,
  partsOf,
  pathOf,
} from '../../../machines/backups/repository/files.ts'
import { changeLedger, readLedger } from './ledger-file.ts'
import { currentProofs, DAY_MS, progressOf, troubleOf, withProgress } from './ledger.ts'
import type {
  DamagedBackupFile,
  BackupVerificationLedger,
  StoreVerificationProgress,
  VolumeTestRestoreRecord,
} from './ledger.ts'
import { inScratch } from './scratch.ts'
import { proveChanges, proveKeys, proveSnapshot, STORE_ROOM_FACTOR } from './store.ts'
import type { StoreHashSource } from './store.ts'
import { firstLines, proveVolume, sizeOf, type TestRestoreOutcome } from '../../../machines/backups/repository/volume.ts'

/** After a volume's newest snapshot has failed, the next ones are tried, up to this many in all. */
const ATTEMPTS_MAX = 3
/** More damaged files say nothing new. They are found again once these are repaired. */
const DAMAGE_MAX = 1000

/** What to check, and with what. */
export interface VerifyRoundOptions {
  readonly location: BackupLocationConfig
  /** Undefined without a password. */
  readonly repository: ResticRepositoryAccess | undefined
  readonly passwordFile: string
  readonly scratch: string
  /** A round of the schedule: it checks what is due, and reads at most this much in a day. */
  readonly schedule?: { readonly budgetBytes: number } | undefined
  /**
   * The store whose newest backup is proven, and compared with it. Without one, that of each store
   * is proven, unless another was restored from it. The schedule reads no other store's files.
   */
  readonly running?: { readonly owner: BackupOwner; readonly hashAt: StoreHashSource } | undefined
  readonly tell: (progress: string) => void
  readonly signal: AbortSignal
}

/** The proof of the store or of one volume. */
export interface BackupCheckResult extends TestRestoreOutcome {
  /** `store`, `volumes` for all of them, or the claim or else the handle of one. */
  readonly subject: string
  readonly backup: string
}

/** What a round has found. */
export interface VerifyRoundReport {
  readonly checks: readonly BackupCheckResult[]
  /** All that is known at the place, also from earlier rounds. */
  readonly damage: readonly DamagedBackupFile[]
  /** The files whose checksums were checked. */
  readonly files: number
  readonly ledger: BackupVerificationLedger
  /** Whether it has checked anything, or the known damage has changed. */
  readonly hasNews: boolean
  /** Undefined if no repository was read. Empty if it is too damaged for that. */
  readonly saved: readonly ResticVolumeSnapshot[] | undefined
}

/** Rejects if the place cannot be read, or the password is wrong. It changes only the ledger. */
export async function verifyPlace(order: VerifyRoundOptions): Promise<VerifyRoundReport> {
  const place = openPlace(order.location, process.env, order.signal)
  return new BackupVerifyRound({ ...order, place }, await readLedger(place)).run()
}

class BackupVerifyRound {
  readonly #order: VerifyRoundOptions & { readonly place: BackupStorage }
  readonly #before: BackupVerificationLedger
  /** Whether the checks that come once a day are due. */
  readonly #isNewDay: boolean
  readonly #since: number
  readonly #checks: BackupCheckResult[] = []
  readonly #proofs: Record<string, VolumeTestRestoreRecord> = {}
  /** By their texts. */
  readonly #damage = new Map<string, DamagedBackupFile>()
  readonly #checkedFiles = new Set<string>()
  /** By the id of their store. */
  readonly #storeProofs = new Map<string | undefined, StoreVerificationProgress['store']>()
  /** Whether the repository is too damaged to list its snapshots. */
  #isShut = false
  #spent: number
  #cursor: string | undefined

  constructor(
    order: VerifyRoundOptions & { readonly place: BackupStorage },
    before: BackupVerificationLedger,
  ) {
    const now = realClock.wallTime()
    const { spent, cursor } = progressOf(before, order.running?.owner.identity?.id)
    const { since = 0, bytes = 0 } = spent ?? {}
    this.#order = order
    this.#before = before
    this.#isNewDay = order.schedule === undefined || now - since >= DAY_MS || now < since
    this.#since = this.#isNewDay ? now : since
    this.#spent = this.#isNewDay ? 0 : bytes
    this.#cursor = cursor
  }

  async run(): Promise<VerifyRoundReport> {
    const { place, schedule } = this.#order
    const backups = await backupsInOrder(place)
    const hasConfig = await this.#hasRepository()
    const repository = hasConfig ? this.#order.repository : undefined
    const foundKeys = await this.#listIds('keys')
    const isUsed = hasConfig || foundKeys.length > 0 || (await this.#hadSnapshots())
    if (backups.length === 0 && !isUsed) throw new Error(`${place.locate('')} holds no backup`)
    const keys = hasConfig ? this.#missKeys(foundKeys) : undefined
    const listed = isUsed ? await this.#open(hasConfig) : undefined
    await this.#proveAll(backups, repository, listed ?? [])
    if (repository && listed?.length) await this.#checkStructure(repository)
    await this.#checkBytes(listed?.length ? repository : undefined)
    const saved = repository && listed ? await this.#proveLater(repository, listed) : listed
    const gone = saved && !this.#isShut ? this.#missSnapshots(saved, backups) : []
    // Without the password, what is known of the repository stands.
    if (hasConfig && !repository) this.#keep(({ file }) => !isOfStore(file))
    const falseData = await this.#checkFalseData(this.#isShut ? undefined : repository)
    if (falseData !== undefined) this.#note({ text: falseData })
    const damage = [...this.#damage.values()].slice(0, DAMAGE_MAX)
    const change = (now: BackupVerificationLedger): Partial<BackupVerificationLedger> => {
      const proofs = { ...now.proofs, ...this.#proofs }
      // A backup may have added some meanwhile.
      const known = Object.entries(now.snapshots).filter(([id]) => !gone.includes(id))
      const seen = (saved ?? []).map(({ id, backup }) => [id, backup] as const)
      const hasSameKeys = now.keys?.join() === this.#before.keys?.join()
      return {
        ...this.#withProgress(now),
        proofs: saved?.length ? currentProofs(proofs, saved) : proofs,
        damage,
        snapshots: Object.fromEntries([...known, ...seen]),
        keys: keys && hasSameKeys ? keys : now.keys,
        ...(falseData !== this.#before.falseData && { falseData }),
        needsRepair: now.needsRepair || this.#needsRepair(damage),
      }
    }
    const ledger = await changeLedger(place, change).catch((error: unknown) => {
      if (schedule) throw error
      this.#order.tell(
        `warning: the result could not be saved at the backup location: ${errorText(error)}`,
      )
      return { ...this.#before, ...change(this.#before) }
    })
    const checks = this.#checks
    const files = this.#checkedFiles.size
    const isChanged = JSON.stringify(damage) !== JSON.stringify(this.#before.damage)
    const hasNews = checks.length > 0 || files > 0 || isChanged
    return { checks, damage, files, ledger, hasNews, saved }
  }

  #withProgress(before: BackupVerificationLedger): BackupVerificationLedger {
    const { running, schedule } = this.#order
    let ledger = before
    for (const [id, store] of this.#storeProofs) ledger = withProgress(ledger, id, { store })
    if (schedule === undefined) return ledger
    const spent = { since: this.#since, bytes: this.#spent }
    return withProgress(ledger, running?.owner.identity?.id, { spent, cursor: this.#cursor })
  }

  /** A repair reads the whole repository, so the schedule asks for one only after new damage. */
  #needsRepair(damage: readonly DamagedBackupFile[]): boolean {
    const known = this.#order.schedule ? this.#before : { damage: [], proofs: {} }
    const isNew = ({ file }: DamagedBackupFile): boolean =>
      !known.damage.some((one) => one.file === file)
    const failed = Object.values(this.#proofs).filter((proof) => proof.damage !== undefined)
    return (
      damage.some((one) => !isOfStore(one.file) && isNew(one)) ||
      failed.some(({ volume }) => troubleOf(known.proofs, volume).latest?.damage === undefined)
    )
  }

  get #left(): number {
    return (this.#order.schedule?.budgetBytes ?? Infinity) - this.#spent
  }

  async #hasRepository(): Promise<boolean> {
    const config = await this.#order.place.readPart(`${REPOSITORY_FOLDER}/config`, 0, Infinity)
    config?.stream.destroy()
    return config !== undefined
  }

  #listIds(type: string): Promise<readonly string[]> {
    const { location, signal } = this.#order
    const url = `${location.url.replace(/\/+$/, '')}/${REPOSITORY_FOLDER}/${type}`
    return listIds(openPlace({ ...location, url }, process.env, signal))
  }

  async #hadSnapshots(): Promise<boolean> {
    const isKnown = Object.keys(this.#before.snapshots).length > 0
    return isKnown || (await this.#listIds('snapshots')).length > 0
  }

  /**
   * Returns the keys to look for next time. A backup adds the nodes' key again, and resets them.
   */
  #missKeys(found: readonly string[]): readonly string[] {
    const missing = (this.#before.keys ?? []).filter((id) => {
      return !found.includes(id) && !this.#hadWrongBytes(pathOf('keys', id))
    })
    for (const id of missing)
      this.#miss(pathOf('keys', id), 'so the password of that key no longer opens the repository')
    return [...found, ...missing].toSorted()
  }

  /** Lists the snapshots, after it has checked the files that restic needs for that. */
  async #open(hasConfig: boolean): Promise<readonly ResticVolumeSnapshot[] | undefined> {
    const { repository, signal } = this.#order
    if (!hasConfig) {
      this.#miss(`${REPOSITORY_FOLDER}/config`, 'and no saved volume can be read without it')
      this.#isShut = true
      return []
    }
    if (repository === undefined) {
      const message = 'the saved volumes are encrypted; pass --password-file'
      this.#checks.push({ subject: 'volumes', backup: '', outcome: 'unproven', message })
      return undefined
    }
    if (this.#isNewDay) await this.#checkFiles(repository, await listVital(this.#order))
    try {
      return await listSaved(repository, signal)
    } catch (error) {
      if (!isDamage(error) && this.#damage.size === 0) throw error
      this.#note({ text: `cannot open the repository: ${firstLines(error)}` })
      this.#isShut = true
      return []
    }
  }

  /** What has waited longest comes first, so a small budget reaches each in turn. */
  async #proveAll(
    backups: readonly BackupCatalogEntry[],
    repository: ResticRepositoryAccess | undefined,
    saved: readonly ResticVolumeSnapshot[],
  ): Promise<void> {
    const { running } = this.#order
    const { proofs } = this.#before
    const jobs: { readonly last: number; readonly run: () => Promise<void> }[] = []
    const families = running
      ? [backups.filter(({ origin }) => owns(running.owner, origin))]
      : familiesAmong(backups)
    // A place may have only manual backups.
    for (const own of families.length > 0 ? families : [[]]) {
      const newest = own.at(-1) ?? (running ? undefined : backups.at(-1))
      if (newest === undefined) continue
      const { store } = progressOf(this.#before, this.#storeIdOf(newest))
      const isReplaced = store?.damage !== undefined && store.backup !== newest.name
      jobs.push({
        last: isReplaced ? 0 : (store?.time ?? 0),
        run: () => this.#proveStore(newest, own),
      })
    }
    for (const [volume, { id }] of newestComplete(saved)) {
      const { latest } = troubleOf(proofs, volume)
      const isReplaced = latest?.damage !== undefined && !(id in proofs)
      const run = async (): Promise<void> =>
        repository && this.#proveVolume(repository, volume, saved)
      jobs.push({ last: isReplaced ? 0 : (latest?.time ?? 0), run })
    }
    for (const { last, run } of jobs.toSorted((a, b) => a.last - b.last)) {
      if (this.#isNewDay || last < this.#since) await run()
    }
  }

  async #proveStore(
    backup: BackupCatalogEntry,
    scheduled: readonly BackupCatalogEntry[],
  ): Promise<void> {
    const { location, place, passwordFile, running, signal } = this.#order
    const hashAt = running?.hashAt
    const about = { subject: 'store', backup: backup.name }
    const source = { location, env: process.env, passwordFile, tell: () => {}, signal }
    const prove = async (): Promise<TestRestoreOutcome | undefined> => {
      const plan = await planOfChanges(place, scheduled)
      // The changes after an older snapshot may reach further than the newest one.
      const base = plan?.warnings.length === 0 ? plan.base : backup
      about.backup = base.name
      const bytes = (plan?.chains ?? []).reduce((sum, chain) => sum + chain.bytes, base.bytes)
      if (!this.#spend(about, bytes)) return undefined
      const shown = await inScratch(this.#order, STORE_ROOM_FACTOR * bytes, (dir) => {
        if (plan !== undefined) return proveChanges(source, place, plan, { dir, hashAt })
        const url = place.locate(backup.name)
        return proveSnapshot({ ...source, location: { ...location, url } }, dir)
      })
      if (plan?.warnings.length) {
        return { outcome: 'damaged', message: [...plan.warnings, shown].join('; ') }
      }
      await proveKeys(place, base, passwordFile)
      const lack = base.keys === undefined ? "; the Kubernetes API's keys are not saved" : ''
      return { outcome: 'proven', message: shown + lack }
    }
    const result = await prove().catch((error: unknown): TestRestoreOutcome => {
      signal.throwIfAborted()
      const outcome =
        error instanceof BackupError || error instanceof BoltError ? 'damaged' : 'unproven'
      return { outcome, message: errorText(error) }
    })
    if (result === undefined) return
    this.#checks.push({ ...about, ...result })
    if (result.outcome === 'unproven') return
    this.#storeProofs.set(this.#storeIdOf(backup), { backup: backup.name, ...proofOf(result) })
  }

  #storeIdOf({ owner }: BackupCatalogEntry): string | undefined {
    return (this.#order.running?.owner ?? owner)?.identity?.id
  }

  async #proveVolume(
    repository: ResticRepositoryAccess,
    volume: string,
    all: readonly ResticVolumeSnapshot[],
  ): Promise<void> {
    const bench = { ...this.#order, repository }
    const failed = new Set<string>()
    while (failed.size < ATTEMPTS_MAX) {
      const saved = newestComplete(all.filter(({ backup }) => !failed.has(backup))).get(volume)
      if (saved === undefined) return
      const about = { subject: saved.claim || volume, backup: saved.backup }
      // A restore says why its size cannot be read.
      const bytes = await sizeOf(bench, saved).catch(() => 0)
      if (!this.#spend(about, bytes)) return
      const result = await proveVolume(bench, saved, bytes)
      if (result.outcome === 'damaged' && (await this.#isForgotten(repository, saved))) return
      this.#checks.push({ ...about, ...result })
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
    const saved = await listSaved(repository, this.#order.signal)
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
    const { bytes } = await checkFile({ ...this.#order, repository }, pathOf('snapshots', id))
    return bytes === 0 && originOf(backup) !== undefined
  }

  /** False if it has to wait for another day. What no day has room for is reported. */
  #spend(about: Pick<BackupCheckResult, 'subject' | 'backup'>, bytes: number): boolean {
    const budgetBytes = this.#order.schedule?.budgetBytes ?? Infinity
    if (bytes > budgetBytes && this.#isNewDay) {
      const message = `its size of ${bytesText(bytes)} exceeds the setting backup-verify-budget`
      this.#checks.push({ ...about, outcome: 'unproven', message })
    }
    if (bytes > this.#left) return false
    this.#spent += bytes
    this.#order.tell(`restoring ${about.subject} from ${about.backup} (${bytesText(bytes)})`)
    return true
  }

  /** restic finds a pack that is missing, and a part of any snapshot that the index lacks. */
  async #checkStructure(repository: ResticRepositoryAccess): Promise<void> {
    const isOwn = ({ file, text }: DamagedBackupFile): boolean =>
      file === undefined && text !== this.#before.falseData
    if (!this.#isNewDay) return this.#keep(isOwn)
    this.#order.tell('checking that the repository has all parts of all snapshots')
    const check = (): Promise<void> =>
      inScratch(this.#order, 0, async (cacheDir, signal) => {
        await restic({ ...repository, cacheDir }, ['check', '--no-lock'], { signal })
      })
    try {
      // The first attempt may have met a prune.
      await check().catch(check)
    } catch (error) {
      if (!isDamage(error)) throw error
      this.#note({ text: `the repository lacks parts of some snapshots: ${firstLines(error)}` })
    }
  }

  /** What a prune has found stands until a command has read all again. That exceeds any budget. */
  async #checkFalseData(
    repository: ResticRepositoryAccess | undefined,
  ): Promise<string | undefined> {
    const { falseData } = this.#before
    if (falseData === undefined || repository === undefined || this.#order.schedule)
      return falseData
    const bench = { ...this.#order, repository }
    return (await hasDuplicates(bench)) ? findFalseData(bench) : undefined
  }

  /** Reads the files in turn. The schedule keeps half of the rest for the day's new volumes. */
  async #checkBytes(repository: ResticRepositoryAccess | undefined): Promise<void> {
    const { running, schedule } = this.#order
    const isOwn = (file?: string): boolean => !schedule || !running || concerns(running.owner, file)
    this.#keep(({ file }) => !isOwn(file))
    const known = this.#before.damage.flatMap(({ file }) => file ?? []).filter(isOwn)
    const isRead = (file: string): boolean => isOfStore(file) || (!!repository && !!partsOf(file))
    await this.#checkFiles(repository, known.filter(isRead))
    if (!this.#isNewDay) return
    const all = (await listBulk({ ...this.#order, repository })).filter(isOwn)
    const cursor = this.#cursor ?? ''
    const files = [...all.filter((file) => file > cursor), ...all.filter((file) => file <= cursor)]
    this.#order.tell(`checking the checksums of ${counted(files.length, 'file')}`)
    const reserve = this.#order.schedule ? this.#left / 2 : 0
    for (const file of files) {
      if (this.#left <= reserve) return
      await this.#checkFiles(repository, [file], this.#left)
      this.#cursor = file
    }
  }

  async #checkFiles(
    repository: ResticRepositoryAccess | undefined,
    files: readonly string[],
    bytesMax = Infinity,
  ): Promise<void> {
    for (const file of files.filter((one) => !this.#checkedFiles.has(one))) {
      const { bytes, damage } = await checkFile({ ...this.#order, repository }, file, bytesMax)
      if (bytes === 0 && damage === undefined) continue
      this.#checkedFiles.add(file)
      this.#spent += bytes
      if (damage !== undefined) this.#note(damage)
    }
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
    for (const [id, backup] of Object.entries(this.#before.snapshots)) {
      const file = pathOf('snapshots', id)
      if (present.has(id) || this.#checkedFiles.has(file)) continue
      const wasDamaged = this.#before.proofs[id]?.damage !== undefined || this.#hadWrongBytes(file)
      const isKept = backups.some(({ name }) => name === backup)
      if (wasDamaged || !isKept) gone.push(id)
      if (!wasDamaged && (isKept || originOf(backup) === undefined)) {
        this.#miss(file, `and it held a volume of the backup ${backup}`)
      }
    }
    return gone
  }

  #hadWrongBytes(file: string): boolean {
    return this.#before.damage.some((one) => one.file === file && !one.isMissing)
  }

  #miss(file: string, meaning: string): void {
    this.#note({ file, text: `${file} is missing, ${meaning}`, isMissing: true })
  }

  #keep(isKept: (damage: DamagedBackupFile) => boolean): void {
    for (const damage of this.#before.damage.filter(isKept)) this.#note(damage)
  }

  #note(damage: DamagedBackupFile): void {
    this.#damage.set(damage.text, damage)
  }
}

/** Undefined if a restore of the newest state would replay no changes. */
async function planOfChanges(
  place: BackupStorage,
  scheduled: readonly BackupCatalogEntry[],
): Promise<ReplayPlan | undefined> {
  const files = await place.list()
  if (!scheduled.some(({ name }) => hasChain(files, name))) {
    await checkNewest(place, scheduled)
    return undefined
  }
  const plan = await planRestore(place, scheduled, undefined)
  return plan.chains.length > 0 ? plan : undefined
}

function proofOf({
  outcome,
  message,
}: TestRestoreOutcome): Pick<VolumeTestRestoreRecord, 'time' | 'damage'> {
  return { time: realClock.wallTime(), damage: outcome === 'damaged' ? message : undefined }
}

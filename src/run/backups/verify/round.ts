// One round of checks at a place of backups. By hand it checks all; the schedule has a budget.
import { listBackups, type Backup, type Place } from '../../../backup/archive/index.ts'
import { originOf } from '../../../backup/archive/index.ts'
import { BackupError, BoltError } from '../../../backup/index.ts'
import { bytesText, errorText } from '../../../base/index.ts'
import type { Repository } from '../../../kube/addons/local-volumes/backups/orders.ts'
import {
  isDamage,
  listSaved,
  newestComplete,
} from '../../../kube/addons/local-volumes/backups/restic.ts'
import { restic, type Saved } from '../../../kube/addons/local-volumes/backups/restic.ts'
import { realClock } from '../../../os/index.ts'
import { REPOSITORY_FOLDER } from '../volumes/repository-files.ts'
import { checkFile, listBulk, listVital, partsOf, pathOf } from './files.ts'
import { changeLedger, readLedger } from './ledger-file.ts'
import { currentProofs, DAY_MS, troubleOf } from './ledger.ts'
import type { Damage, Ledger, VolumeProof } from './ledger.ts'
import { inScratch } from './scratch.ts'
import { proveKeys, proveStore, STORE_ROOM_FACTOR } from './store.ts'
import { firstLines, proveVolume, sizeOf, type Outcome } from './volume.ts'

/** After a volume's newest snapshot has failed, the next ones are tried, up to this many in all. */
const ATTEMPTS_MAX = 3
/** More damaged files say nothing new. They are found again once these are repaired. */
const DAMAGE_MAX = 1000

/** What to check, and with what. */
export interface RoundOrder {
  readonly place: Place
  /** Undefined without a password. */
  readonly repository: Repository | undefined
  readonly passwordFile: string
  readonly scratch: string
  /** A round of the schedule: it checks what is due, and reads at most this much in a day. */
  readonly schedule?: { readonly clusterId: string; readonly budgetBytes: number } | undefined
  readonly tell: (progress: string) => void
  readonly signal: AbortSignal
}

/** The proof of the store or of one volume. */
export interface Check extends Outcome {
  /** `store`, `volumes` for all of them, or the claim or else the handle of one. */
  readonly subject: string
  readonly backup: string
}

/** What a round has found. */
export interface RoundReport {
  readonly checks: readonly Check[]
  /** All that is known at the place, also from earlier rounds. */
  readonly damage: readonly Damage[]
  /** The files whose checksums were checked. */
  readonly files: number
  readonly ledger: Ledger
  /** Undefined if no repository was read. Empty if it is too damaged for that. */
  readonly saved: readonly Saved[] | undefined
}

/** Rejects if the place cannot be read, or the password is wrong. It changes only the ledger. */
export async function verifyPlace(order: RoundOrder): Promise<RoundReport> {
  return new Round(order, await readLedger(order.place)).run()
}

class Round {
  readonly #order: RoundOrder
  readonly #before: Ledger
  /** Whether the checks that come once a day are due. */
  readonly #isNewDay: boolean
  readonly #since: number
  readonly #checks: Check[] = []
  readonly #proofs: Record<string, VolumeProof> = {}
  /** By their texts. */
  readonly #damage = new Map<string, Damage>()
  readonly #checkedFiles = new Set<string>()
  #store: Ledger['store']
  #spent: number
  #cursor: string | undefined

  constructor(order: RoundOrder, before: Ledger) {
    const now = realClock.wallTime()
    const { since = 0, bytes = 0 } = before.spent ?? {}
    this.#order = order
    this.#before = before
    this.#isNewDay = order.schedule === undefined || now - since >= DAY_MS || now < since
    this.#since = this.#isNewDay ? now : since
    this.#spent = this.#isNewDay ? 0 : bytes
    this.#cursor = before.cursor
  }

  async run(): Promise<RoundReport> {
    const { place, schedule } = this.#order
    const backups = await listBackups(place)
    const hasConfig = await this.#hasRepository()
    const repository = hasConfig ? this.#order.repository : undefined
    if (backups.length === 0 && !hasConfig && Object.keys(this.#before.snapshots).length === 0) {
      throw new Error(`${place.locate('')} holds no backup`)
    }
    const saved = await this.#open(hasConfig)
    await this.#proveAll(backups, repository, saved ?? [])
    if (repository && saved?.length) await this.#checkStructure(repository)
    await this.#checkBytes(saved?.length ? repository : undefined)
    const snapshots =
      saved?.length || this.#damage.size === 0 ? this.#missSnapshots(saved, backups) : undefined
    // Without the password, what is known of the repository stands.
    if (hasConfig && !repository) this.#keep(({ file }) => !file?.endsWith('.db'))
    const damage = [...this.#damage.values()].slice(0, DAMAGE_MAX)
    const change = (now: Ledger): Partial<Ledger> => {
      const proofs = { ...now.proofs, ...this.#proofs }
      return {
        store: this.#store ?? now.store,
        proofs: saved?.length ? currentProofs(proofs, saved) : proofs,
        damage,
        snapshots: snapshots ?? now.snapshots,
        needsRepair: now.needsRepair || this.#needsRepair(damage),
        ...(schedule && {
          spent: { since: this.#since, bytes: this.#spent },
          cursor: this.#cursor,
        }),
      }
    }
    const ledger = await changeLedger(place, change).catch((error: unknown) => {
      if (schedule) throw error
      this.#order.tell(`warning: the result is not recorded at the place: ${errorText(error)}`)
      return { ...this.#before, ...change(this.#before) }
    })
    return { checks: this.#checks, damage, files: this.#checkedFiles.size, ledger, saved }
  }

  /** A repair reads the whole repository, so the schedule asks for one only after new damage. */
  #needsRepair(damage: readonly Damage[]): boolean {
    const known = this.#order.schedule ? this.#before : { damage: [], proofs: {} }
    const isNew = ({ file }: Damage): boolean => !known.damage.some((one) => one.file === file)
    const failed = Object.values(this.#proofs).filter((proof) => proof.damage !== undefined)
    return (
      damage.some((one) => !one.file?.endsWith('.db') && isNew(one)) ||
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

  /** Lists the snapshots, after it has checked the files that restic needs for that. */
  async #open(hasConfig: boolean): Promise<readonly Saved[] | undefined> {
    const { repository, signal } = this.#order
    if (!hasConfig) {
      if (Object.keys(this.#before.snapshots).length === 0) return undefined
      const file = `${REPOSITORY_FOLDER}/config`
      this.#note({ file, text: `${file} is missing, and without it no saved volume opens` })
      return []
    }
    if (repository === undefined) {
      const message = 'they are encrypted; pass --password-file'
      this.#checks.push({ subject: 'volumes', backup: '', outcome: 'unproven', message })
      return undefined
    }
    if (this.#isNewDay) await this.#checkFiles(repository, await listVital(this.#order))
    try {
      return await listSaved(repository, signal)
    } catch (error) {
      if (!isDamage(error) && this.#damage.size === 0) throw error
      this.#note({ text: `the repository does not open: ${firstLines(error)}` })
      return []
    }
  }

  /** What has waited longest comes first, so a small budget reaches each in turn. */
  async #proveAll(
    backups: readonly Backup[],
    repository: Repository | undefined,
    saved: readonly Saved[],
  ): Promise<void> {
    const { schedule } = this.#order
    const { store, proofs } = this.#before
    const jobs: { readonly last: number; readonly run: () => Promise<void> }[] = []
    const own = backups.filter(
      ({ origin }) => origin && (!schedule || origin.clusterId === schedule.clusterId),
    )
    const newest = own.at(-1) ?? (schedule ? undefined : backups.at(-1))
    if (newest !== undefined) {
      const isReplaced = store?.damage !== undefined && store.backup !== newest.name
      jobs.push({ last: isReplaced ? 0 : (store?.time ?? 0), run: () => this.#proveStore(newest) })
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

  async #proveStore(backup: Backup): Promise<void> {
    const { place, passwordFile, signal } = this.#order
    const about = { subject: 'store', backup: backup.name }
    if (!this.#spend(about, backup.bytes)) return
    const prove = async (): Promise<Outcome> => {
      const keys = await inScratch(this.#order, STORE_ROOM_FACTOR * backup.bytes, (dir) => {
        return proveStore(place, backup.name, dir)
      })
      await proveKeys(place, backup, passwordFile)
      const lack = backup.keys === undefined ? "; the Kubernetes API's keys are not saved" : ''
      return {
        outcome: 'proven',
        message: `a member has started on it and read all ${keys} keys${lack}`,
      }
    }
    const result = await prove().catch((error: unknown): Outcome => {
      signal.throwIfAborted()
      const outcome =
        error instanceof BackupError || error instanceof BoltError ? 'damaged' : 'unproven'
      return { outcome, message: errorText(error) }
    })
    this.#checks.push({ ...about, ...result })
    if (result.outcome !== 'unproven') this.#store = { backup: backup.name, ...proofOf(result) }
  }

  async #proveVolume(repository: Repository, volume: string, all: readonly Saved[]): Promise<void> {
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

  /** A round takes no lock, so the schedule may delete a snapshot under it. */
  async #isForgotten(repository: Repository, { id, backup }: Saved): Promise<boolean> {
    const { bytes } = await checkFile({ ...this.#order, repository }, pathOf('snapshots', id))
    return bytes === 0 && originOf(backup) !== undefined
  }

  /** False if it has to wait for another day. What no day has room for is reported. */
  #spend(about: Pick<Check, 'subject' | 'backup'>, bytes: number): boolean {
    const budgetBytes = this.#order.schedule?.budgetBytes ?? Infinity
    if (bytes > budgetBytes && this.#isNewDay) {
      const message = `its ${bytesText(bytes)} exceed backup-verify-budget`
      this.#checks.push({ ...about, outcome: 'unproven', message })
    }
    if (bytes > this.#left) return false
    this.#spent += bytes
    this.#order.tell(`restoring ${about.subject} from ${about.backup} (${bytesText(bytes)})`)
    return true
  }

  /** restic finds a pack that is missing, and a part of any snapshot that the index lacks. */
  async #checkStructure(repository: Repository): Promise<void> {
    const isOwn = ({ file }: Damage): boolean => file === undefined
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

  /** Reads the files in turn. The schedule keeps half of the rest for the day's new volumes. */
  async #checkBytes(repository: Repository | undefined): Promise<void> {
    const known = this.#before.damage.flatMap(({ file }) => file ?? [])
    const isRead = (file: string): boolean =>
      file.endsWith('.db') || (!!repository && !!partsOf(file))
    await this.#checkFiles(repository, known.filter(isRead))
    if (!this.#isNewDay) return
    const all = await listBulk({ ...this.#order, repository })
    const cursor = this.#cursor ?? ''
    const files = [...all.filter((file) => file > cursor), ...all.filter((file) => file <= cursor)]
    this.#order.tell(`checking the checksums of ${files.length} files`)
    const reserve = this.#order.schedule ? this.#left / 2 : 0
    for (const file of files) {
      if (this.#left <= reserve) return
      await this.#checkFiles(repository, [file], this.#left)
      this.#cursor = file
    }
  }

  async #checkFiles(
    repository: Repository | undefined,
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
   * Resolves with the snapshots to look for next time. Retention deletes one after its store's
   * backup. A user may have forgotten one of `keelson volume backup`, so that is reported once.
   */
  #missSnapshots(
    saved: readonly Saved[] | undefined,
    backups: readonly Backup[],
  ): Ledger['snapshots'] | undefined {
    if (saved === undefined) return undefined
    const snapshots = Object.fromEntries(saved.map(({ id, backup }) => [id, backup]))
    for (const [id, backup] of Object.entries(this.#before.snapshots)) {
      const file = pathOf('snapshots', id)
      if (id in snapshots || this.#checkedFiles.has(file)) continue
      const isKept = backups.some(({ name }) => name === backup)
      if (isKept) snapshots[id] = backup
      if (isKept || originOf(backup) === undefined) {
        this.#note({ file, text: `${file} is missing, which was a volume of ${backup}` })
      }
    }
    return snapshots
  }

  #keep(isKept: (damage: Damage) => boolean): void {
    for (const damage of this.#before.damage.filter(isKept)) this.#note(damage)
  }

  #note(damage: Damage): void {
    this.#damage.set(damage.text, damage)
  }
}

function proofOf({ outcome, message }: Outcome): Pick<VolumeProof, 'time' | 'damage'> {
  return { time: realClock.wallTime(), damage: outcome === 'damaged' ? message : undefined }
}

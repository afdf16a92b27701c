// One round of checks at a place of backups. By hand it checks all; the schedule has a budget.
import { counted, errorText } from '../../../base/index.ts'
import { BackupError, BoltError } from '../../snapshot/index.ts'
import { familiesAmong, openPlace, owns } from '../archive/index.ts'
import type { BackupCatalogEntry, BackupStorage } from '../archive/index.ts'
import {
  backupsInOrder,
  checkNewest,
  hasChain,
  planRestore,
  type ReplayPlan,
} from '../changes/index.ts'
import { changeLedger, readLedger } from './ledger-file.ts'
import { progressOf, withProgress } from './ledger.ts'
import type {
  BackupVerificationLedger,
  DamagedBackupFile,
  StoreVerificationProgress,
} from './ledger.ts'
import { proofOf, RoundState } from './round-state.ts'
import type { BackupCheckResult, TestRestoreOutcome, VerifyRoundOptions } from './round-state.ts'
import { inScratch } from './scratch.ts'
import {
  checkStoreFile,
  concerns,
  isOfStore,
  listStoreFiles,
  type FileCheck,
} from './store-files.ts'
import { proveChanges, proveKeys, proveSnapshot, STORE_ROOM_FACTOR } from './store.ts'

/** More damaged files say nothing new. They are found again once these are repaired. */
const DAMAGE_MAX = 1000

/** A trial restore. `last` is the time of the one before it, or 0. */
export interface DueProof {
  readonly last: number
  readonly run: () => Promise<void>
}

/** The checks of the volumes that the cluster half saves at a place, in the order of a round. */
export interface VolumeChecks {
  /** Resolves with whether volumes were ever saved at the place. */
  find(): Promise<boolean>
  open(): Promise<readonly DueProof[]>
  checkStructure(): Promise<void>
  /** Whether `checkFile` can read this path of the place. */
  hasFile(file: string): boolean
  listFiles(): Promise<readonly string[]>
  checkFile(file: string, bytesMax: number): Promise<FileCheck>
  /** Resolves with their change to the ledger as it is then, given all damage that is kept. */
  finish(
    backups: readonly BackupCatalogEntry[],
  ): Promise<
    (
      now: BackupVerificationLedger,
      damage: readonly DamagedBackupFile[],
    ) => Partial<BackupVerificationLedger>
  >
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
}

/** Rejects if the place cannot be read, or the password is wrong. It changes only the ledger. */
export async function runRound(
  order: VerifyRoundOptions,
  checksOfVolumes: (round: RoundState) => VolumeChecks,
): Promise<VerifyRoundReport> {
  const place = openPlace(order.location, process.env, order.signal)
  const round = new RoundState({ ...order, place }, await readLedger(place))
  return new Round(round, checksOfVolumes(round)).run()
}

class Round {
  readonly #round: RoundState
  readonly #volumes: VolumeChecks
  /** By the id of their store. */
  readonly #storeProofs = new Map<string | undefined, StoreVerificationProgress['store']>()
  #cursor: string | undefined

  constructor(round: RoundState, volumes: VolumeChecks) {
    this.#round = round
    this.#volumes = volumes
    this.#cursor = progressOf(round.before, round.order.running?.owner.identity?.id).cursor
  }

  async run(): Promise<VerifyRoundReport> {
    const { order, before, checks, isNewDay, since } = this.#round
    const { place, schedule, tell } = order
    const backups = await backupsInOrder(place)
    const hasVolumes = await this.#volumes.find()
    if (backups.length === 0 && !hasVolumes) throw new Error(`${place.locate('')} holds no backup`)
    const proofs = [...this.#dueProofs(backups), ...(await this.#volumes.open())]
    // What has waited longest comes first, so a small budget reaches each in turn.
    for (const { last, run } of proofs.toSorted((a, b) => a.last - b.last)) {
      if (isNewDay || last < since) await run()
    }
    await this.#volumes.checkStructure()
    await this.#checkBytes()
    const changeOfVolumes = await this.#volumes.finish(backups)
    const damage = [...this.#round.damage.values()].slice(0, DAMAGE_MAX)
    const change = (now: BackupVerificationLedger): Partial<BackupVerificationLedger> => {
      return { ...this.#withProgress(now), damage, ...changeOfVolumes(now, damage) }
    }
    const ledger = await changeLedger(place, change).catch((error: unknown) => {
      if (schedule) throw error
      tell(`warning: the result could not be saved at the backup location: ${errorText(error)}`)
      return { ...before, ...change(before) }
    })
    const files = this.#round.checkedFiles.size
    const isChanged = JSON.stringify(damage) !== JSON.stringify(before.damage)
    const hasNews = checks.length > 0 || files > 0 || isChanged
    return { checks, damage, files, ledger, hasNews }
  }

  #withProgress(before: BackupVerificationLedger): BackupVerificationLedger {
    const { running, schedule } = this.#round.order
    let ledger = before
    for (const [id, store] of this.#storeProofs) ledger = withProgress(ledger, id, { store })
    if (schedule === undefined) return ledger
    const spent = { since: this.#round.since, bytes: this.#round.spent }
    return withProgress(ledger, running?.owner.identity?.id, { spent, cursor: this.#cursor })
  }

  #dueProofs(backups: readonly BackupCatalogEntry[]): readonly DueProof[] {
    const { running } = this.#round.order
    const families = running
      ? [backups.filter(({ origin }) => owns(running.owner, origin))]
      : familiesAmong(backups)
    // A place may have only manual backups.
    return (families.length > 0 ? families : [[]]).flatMap((own): DueProof | [] => {
      const newest = own.at(-1) ?? (running ? undefined : backups.at(-1))
      if (newest === undefined) return []
      const { store } = progressOf(this.#round.before, this.#storeIdOf(newest))
      const isReplaced = store?.damage !== undefined && store.backup !== newest.name
      return { last: isReplaced ? 0 : (store?.time ?? 0), run: () => this.#proveStore(newest, own) }
    })
  }

  async #proveStore(
    backup: BackupCatalogEntry,
    scheduled: readonly BackupCatalogEntry[],
  ): Promise<void> {
    const { location, place, passwordFile, running, signal } = this.#round.order
    const hashAt = running?.hashAt
    const about = { subject: 'store', backup: backup.name }
    const source = { location, env: process.env, passwordFile, tell: () => {}, signal }
    const prove = async (): Promise<TestRestoreOutcome | undefined> => {
      const plan = await planOfChanges(place, scheduled)
      // The changes after an older snapshot may reach further than the newest one.
      const base = plan?.warnings.length === 0 ? plan.base : backup
      about.backup = base.name
      const bytes = (plan?.chains ?? []).reduce((sum, chain) => sum + chain.bytes, base.bytes)
      if (!this.#round.spend(about, bytes)) return undefined
      const shown = await inScratch(this.#round.order, STORE_ROOM_FACTOR * bytes, (dir) => {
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
    this.#round.checks.push({ ...about, ...result })
    if (result.outcome === 'unproven') return
    this.#storeProofs.set(this.#storeIdOf(backup), { backup: backup.name, ...proofOf(result) })
  }

  #storeIdOf({ owner }: BackupCatalogEntry): string | undefined {
    return (this.#round.order.running?.owner ?? owner)?.identity?.id
  }

  /** Reads the files in turn. The schedule keeps half of the rest for the day's new volumes. */
  async #checkBytes(): Promise<void> {
    const round = this.#round
    const { place, running, schedule, tell } = round.order
    const isOwn = (file?: string): boolean => !schedule || !running || concerns(running.owner, file)
    round.keep(({ file }) => !isOwn(file))
    const known = round.before.damage.flatMap(({ file }) => file ?? []).filter(isOwn)
    const readable = known.filter((file) => isOfStore(file) || this.#volumes.hasFile(file))
    await round.checkFiles(readable, (file) => this.#checkFile(file, Infinity))
    if (!round.isNewDay) return
    const listed = [...(await listStoreFiles(place)), ...(await this.#volumes.listFiles())]
    const all = listed.toSorted().filter(isOwn)
    const cursor = this.#cursor ?? ''
    const files = [...all.filter((file) => file > cursor), ...all.filter((file) => file <= cursor)]
    tell(`checking the checksums of ${counted(files.length, 'file')}`)
    const reserve = schedule ? round.left / 2 : 0
    for (const file of files) {
      if (round.left <= reserve) return
      await round.checkFiles([file], () => this.#checkFile(file, round.left))
      this.#cursor = file
    }
  }

  #checkFile(file: string, bytesMax: number): Promise<FileCheck> {
    return this.#volumes.hasFile(file)
      ? this.#volumes.checkFile(file, bytesMax)
      : checkStoreFile(this.#round.order.place, file, bytesMax)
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

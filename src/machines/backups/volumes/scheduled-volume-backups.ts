import { join } from 'node:path'
import { errorText } from '../../../base/index.ts'
import { OWN_LEASE } from '../../../kube/control-plane/process/api-in-use.ts'
import { realClock } from '../../../os/index.ts'
import type { BackupOwner } from '../../../store/backup/archive/index.ts'
import type {
  ObjectBackupContext,
  RunningObjectBackups,
} from '../../../store/backup/jobs/member-backups.ts'
import type { MemberApiAccess } from '../../../store/backup/verify/scheduled.ts'
import { readKey } from '../../../store/state/mvcc/index.ts'
import { runClusterJob } from '../jobs.ts'

/** Saves volumes beside the store's backups, so that a job that hangs does not stop those. */
export class ScheduledVolumeBackups implements RunningObjectBackups {
  /** The backups that lack volumes, since this member started. */
  failures = 0
  failedAt = 0
  readonly #api: MemberApiAccess
  readonly #context: ObjectBackupContext
  readonly #runJob: typeof runClusterJob
  #saving: { readonly file: string; readonly ended: Promise<void> } | undefined
  #marking: Promise<void> | undefined

  constructor(api: MemberApiAccess, context: ObjectBackupContext, runJob = runClusterJob) {
    this.#runJob = runJob
    this.#api = api
    this.#context = context
  }

  get api(): MemberApiAccess | undefined {
    const { store } = this.#context.member
    return readKey(store, OWN_LEASE, store.revision) === undefined ? undefined : this.#api
  }

  /** Marks the volumes once per start, which follows each upgrade and each restore of the store. */
  surveying(signal: AbortSignal): void {
    const { plan, log } = this.#context
    if (!plan.keepsVolumes || this.api === undefined) return
    const order = { location: plan.location, passwordFile: plan.passwordFile, ...this.#api }
    this.#marking ??= this.#runJob('marks', order, signal).catch((error: unknown) => {
      // The place may have no volumes yet. The next backup reports any other cause.
      log.debug('cannot record the backups in the volumes', { error: errorText(error) })
      this.#marking = undefined
    })
  }

  /** Saves the volumes of the backup `file`, unless those of another are still being saved. */
  taken(file: string, owner: BackupOwner, signal: AbortSignal): void {
    const { plan, workDir, isProving, log } = this.#context
    if (!plan.keepsVolumes) {
      return log.info('the backup has no local volumes; see --backup-volumes', { file })
    }
    if (this.#saving !== undefined) {
      return this.#fail(file, `the volumes of ${this.#saving.file} are still being saved`)
    }
    const order = {
      ...this.#api,
      location: plan.location,
      passwordFile: plan.passwordFile,
      backup: file,
      owner,
      cacheDir: join(workDir, 'cache'),
      scratch: join(workDir, 'repair'),
      mayPrune: !isProving(),
    }
    const ended = this.#runJob('volumes', order, signal)
      .then(
        (volumes) => log.info('saved the local volumes', { file, volumes }),
        (error: unknown) => (signal.aborted ? undefined : this.#fail(file, errorText(error))),
      )
      .finally(() => (this.#saving = undefined))
    this.#saving = { file, ended }
  }

  async saved(): Promise<void> {
    await this.#saving?.ended
  }

  async ended(): Promise<void> {
    await this.#marking
    await this.saved()
  }

  #fail(file: string, error: string): void {
    this.failures += 1
    this.failedAt = realClock.wallTime()
    this.#context.log.error('the backup lacks local volumes', { file, error })
  }
}

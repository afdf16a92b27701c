import { access } from 'node:fs/promises'
import { isAbsolute, join } from 'node:path'
import { errorText, KeyedLock } from '../../../../base/index.ts'
import { restoreVolume } from '../restores/from-backup.ts'
import type {
  VolumeBackupJobResponse,
  VolumeBackupJobRequest,
  VolumeBackupJobResult,
} from './orders.ts'
import { runOwedHooks } from './owed-hooks.ts'
import { BackupConnectionRelay } from './backup-connection-relay.ts'
import { saveVolumes, type VolumeBackupTransferDeps } from './transfer.ts'

/** Shorter than the time-outs of callers and proxies. */
const ANSWER_MS = 10_000
/** A job ends when its caller has not asked for this long. */
const ABANDONED_MS = 60_000
const TURN = ['the repository']

interface VolumeBackupJob {
  readonly results: Promise<readonly VolumeBackupJobResult[]>
  readonly ending: AbortController
  askedAt: number
}

/** The backups and restores of a node. They take turns, and each may outlast many requests. */
export class VolumeBackupJobs {
  readonly relay: BackupConnectionRelay = new BackupConnectionRelay()
  readonly #host: VolumeBackupTransferDeps
  readonly #jobs = new Map<string, VolumeBackupJob>()
  readonly #turns = new KeyedLock()

  /** The first turn runs the post hooks that an earlier agent has left. */
  constructor(host: VolumeBackupTransferDeps) {
    this.#host = host
    this.#turns
      .hold(TURN, () => runOwedHooks(host))
      .catch((error: unknown) => {
        if (host.signal.aborted) return
        host.storage.deps.log.warn('cannot finish an interrupted backup', {
          error: errorText(error),
        })
      })
  }

  /** Starts the job of an order unless it is known, and waits a while for its end. */
  async answer(order: VolumeBackupJobRequest): Promise<VolumeBackupJobResponse> {
    const { clock } = this.#host.storage.deps
    const job = this.#jobs.get(order.id) ?? this.#start(order)
    job.askedAt = clock.now()
    return new Promise((resolve) => {
      const timer = clock.after(ANSWER_MS, () => resolve({}))
      void job.results.then((results) => resolve({ results })).finally(() => timer.cancel())
    })
  }

  #start(order: VolumeBackupJobRequest): VolumeBackupJob {
    const { clock } = this.#host.storage.deps
    const volumes = order.type === 'save' ? [...order.volumes] : [order.volume]
    const ending = new AbortController()
    const host = { ...this.#host, signal: AbortSignal.any([this.#host.signal, ending.signal]) }
    const results = this.#turns
      .hold(TURN, async () => {
        if (await isOnOwnDisk(order)) return perform(host, order)
        return this.relay.during(order.id, order.repository, (repository) => {
          return perform(host, { ...order, repository })
        })
      })
      .catch((cause: unknown) => {
        const error = errorText(cause)
        return volumes.map((volume): VolumeBackupJobResult => ({
          volume,
          outcome: 'failed',
          error,
        }))
      })
    const job = { results, ending, askedAt: clock.now() }
    const check = (): void => {
      if (clock.now() - job.askedAt < ABANDONED_MS) return void clock.after(ABANDONED_MS, check)
      ending.abort()
      this.#jobs.delete(order.id)
    }
    check()
    this.#jobs.set(order.id, job)
    return job
  }
}

/**
 * Whether a restore finds its snapshot at the same path on this node, as on the member that has the
 * folder. That is much faster than the relay. The file's name is the hash of its bytes.
 */
async function isOnOwnDisk(order: VolumeBackupJobRequest): Promise<boolean> {
  const { url } = order.repository
  if (order.type !== 'restore' || order.snapshot === undefined || !isAbsolute(url)) return false
  return access(join(url, 'snapshots', order.snapshot)).then(
    () => true,
    () => false,
  )
}

async function perform(
  host: VolumeBackupTransferDeps,
  order: VolumeBackupJobRequest,
): Promise<readonly VolumeBackupJobResult[]> {
  return order.type === 'save' ? saveVolumes(host, order) : [await restoreVolume(host, order)]
}

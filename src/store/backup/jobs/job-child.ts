import { addAbortSignal } from 'node:stream'
import { describeOlderBackups, isS3Url, openPlace, surveyBackups } from '../archive/index.ts'
import { lowerPriority, type BackupLocationConfig, type BackupStorage } from '../archive/index.ts'
import type { BackupWriteAndPruneOptions } from '../archive/index.ts'
import { takeSnapshot } from '../changes/index.ts'
import { aborted } from '../../../base/index.ts'
import { adjustOomScore, makeFolder, serveParent } from '../../../os/index.ts'
import type { BackupJobCalls, StoreBackupRequest } from './jobs.ts'
import type { PasswordLock } from '../password/password-check.ts'
import type { ScheduledVerifyRequest, VolumesToVerify } from '../verify/scheduled.ts'

/** A job fails if no byte moves for this long, as on a network file system that hangs. */
const STALL_MS = 10 * 60_000
/** When memory runs out, Linux is to kill this process before the member. */
const OOM_SCORE_ADJUSTMENT = 800

/** How a job of the child process runs. */
export interface JobContext {
  readonly signal: AbortSignal
  /** The process does not end before this work has. */
  readonly perform: <Result>(work: Promise<Result>) => Promise<Result>
  /** The same for work whose remains the parent removes. */
  readonly abandonable: <Result>(work: Promise<Result>) => Promise<Result>
}

/** What the cluster half adds to the child: its jobs, and the volumes that it saves at a place. */
export interface ClusterJobParts<Calls> {
  jobs(context: JobContext): Calls
  lockOfVolumes(
    location: BackupLocationConfig,
    passwordFile: string,
    signal: AbortSignal,
  ): Promise<PasswordLock>
  volumesToVerify(order: ScheduledVerifyRequest, signal: AbortSignal): Promise<VolumesToVerify>
}

/** The child process of `runJob`, which kills it after its job. Without a parent it cleans up. */
export function runJobChild<Calls>(cluster: ClusterJobParts<Calls>): Promise<never> {
  lowerPriority()
  adjustOomScore(OOM_SCORE_ADJUSTMENT)
  // Ctrl-C and systemd signal the parent too, which then stops this process.
  for (const signal of ['SIGINT', 'SIGTERM']) process.on(signal, () => {})
  const stopping = new AbortController()
  const { signal } = stopping
  const failure = Promise.withResolvers<never>()
  process.on('uncaughtException', (error) => failure.reject(error))
  let job: Promise<unknown> = Promise.resolve()
  const perform = <Result>(work: Promise<Result>): Promise<Result> => {
    return (job = Promise.race([work, failure.promise]))
  }
  const inPlace = async <Result>(
    location: BackupLocationConfig,
    work: (place: BackupStorage, stall: NodeJS.Timeout) => Promise<Result>,
  ): Promise<Result> => {
    const stalled = new Error(`no data was transferred for ${STALL_MS / 60_000} minutes`)
    const stall = setTimeout(() => failure.reject(stalled), STALL_MS)
    const place = watchedPlace(location, signal, stall)
    // The member may have started while the folder could not be made. The job reports that.
    if (!isS3Url(location.url)) await makeFolder(location.url).catch(() => undefined)
    return work(place, stall)
  }
  const abandonable = <Result>(work: Promise<Result>): Promise<Result> => {
    return perform(Promise.race([work, aborted(signal)]))
  }
  const jobs: BackupJobCalls = {
    survey: ({ location, now, verified }) => {
      return perform(inPlace(location, (place) => surveyBackups(place, now, verified)))
    },
    older: ({ location, clusterId }) => {
      const place = openPlace(location, process.env, signal)
      return abandonable(describeOlderBackups(place, BigInt(`0x${clusterId}`)))
    },
    take: (order) => {
      const take = async (
        place: BackupStorage,
        stall: NodeJS.Timeout,
      ): ReturnType<BackupJobCalls['take']> => {
        const bytes = watched(addAbortSignal(signal, process.stdin), stall)
        const checkPassword = await guardFor(order, cluster, signal)
        return takeSnapshot(place, { ...order, checkPassword }, bytes, signal)
      }
      return perform(inPlace(order.location, take))
    },
    verify: (order) => {
      const verify = async (): ReturnType<BackupJobCalls['verify']> => {
        const { verifyAsScheduled } = await import('../verify/scheduled.ts')
        return verifyAsScheduled(order, await cluster.volumesToVerify(order, signal), signal)
      }
      return perform(verify())
    },
    restore: (options) => {
      const code = import('../../snapshot/index.ts')
      return abandonable(code.then((it) => it.restoreBackup(options, () => {})))
    },
  }
  const onStop = (): void => stopping.abort(new Error('the job was stopped'))
  // `process.exit` would wait for a thread that hangs in the file system.
  const die = (): void => void process.kill(process.pid, 'SIGKILL')
  const onOrphaned = (): void => {
    onStop()
    job.then(die, die)
  }
  return serveParent<BackupJobCalls>(
    { ...cluster.jobs({ signal, perform, abandonable }), ...jobs },
    { onStop, onOrphaned },
  )
}

async function guardFor(
  { location, passwordFile, origin }: StoreBackupRequest,
  cluster: ClusterJobParts<unknown>,
  signal: AbortSignal,
): Promise<BackupWriteAndPruneOptions['checkPassword']> {
  if (!passwordFile) return undefined
  const { passwordGuard } = await import('../password/password-check.ts')
  const lock = await cluster.lockOfVolumes(location, passwordFile, signal)
  return passwordGuard(openPlace(location, process.env, signal), lock, origin, signal)
}

function watchedPlace(
  location: BackupLocationConfig,
  signal: AbortSignal,
  stall: NodeJS.Timeout,
): BackupStorage {
  const place = openPlace(location, process.env, signal)
  const read = place.read.bind(place)
  return Object.assign(place, { read: (name: string) => watched(read(name), stall) })
}

async function* watched(
  pieces: AsyncIterable<Uint8Array>,
  stall: NodeJS.Timeout,
): AsyncGenerator<Uint8Array, void, void> {
  for await (const piece of pieces) {
    stall.refresh()
    yield piece
  }
}

import { join } from 'node:path'
import { AdoptionError } from '../snapshot/index.ts'
import { errorText, sleep, type BackoffDelays } from '../../base/index.ts'
import { createLevelDisk, DataDirError, isInitialised, isMendable } from '../member/index.ts'
import { realClock } from '../../os/index.ts'
import { LostLogError } from '../raft/core/index.ts'
import { damageText } from '../raft/log/index.ts'
import { MembershipError } from '../state/membership/index.ts'
import type { ServerLog } from '../../os/log/server-log.ts'
import { dataDirOf } from '../settings/options/member-options.ts'
import type { MemberSettings } from '../settings/member-settings.ts'
import { keepRunning, Supervisor } from '../../os/supervisor/index.ts'
import { startComponents, type MemberComponentInputs } from './components.ts'

/** After a fault, whatever has not closed within this time is left to the end of the thread. */
const CLOSE_LIMIT_MS = 5_000
/** A member on a full disk soon notices that there is space again. */
const RESTART: BackoffDelays = { firstMs: 50, maxMs: 5_000 }

/** A request to stop, with the signal that made it, if one did. */
export interface MemberStopRequest {
  readonly signal: NodeJS.Signals | undefined
}

/** Why a member cannot go on. A restart may repair a fault that `isMendable`. */
export interface MemberFault {
  readonly error: Error
  readonly isMendable?: boolean
}

/** What {@link superviseMember} needs. Its callbacks run again after each restart. */
export interface SupervisedMemberInputs extends MemberComponentInputs {
  readonly log: ServerLog
  /** The member serves clients, and has applied all that was acknowledged before its start. */
  readonly onReady: () => void
  /** The member waits for the cut-over of a move or for disk space, which may take days. */
  readonly onLongWait?: () => void
}

/**
 * Runs a member until `outside` resolves or it cannot go on, and restarts it after a fault that a
 * start repairs. Resolves once it has stopped.
 */
export async function superviseMember<Request extends MemberStopRequest>(
  parts: SupervisedMemberInputs,
  outside: Promise<Request | MemberFault>,
): Promise<Request | MemberFault> {
  const { log } = parts
  const { flags } = parts.settings.value
  const stopping = new AbortController()
  void outside.then(() => stopping.abort())
  const disk = createLevelDisk(join(dataDirOf(flags), 'member'), log)
  let supervisor = new Supervisor(log)
  let last: Request | MemberFault | undefined
  const run = async (): Promise<string | undefined> => {
    const ending: Request | MemberFault = await Promise.race([outside, runOnce(supervisor, parts)])
    // Restart only while the directory holds a member: otherwise a start would bootstrap a new one.
    if (
      !('error' in ending) ||
      !ending.isMendable ||
      !(await isInitialised(disk).catch(() => false))
    ) {
      last = ending
      return undefined
    }
    // A store that does not close keeps its lock, which makes the next start fail.
    await Promise.race([supervisor.stop(), sleep(realClock, CLOSE_LIMIT_MS)])
    supervisor = new Supervisor(log)
    return damageText(ending.error)
  }
  await keepRunning({ name: 'the member', run, backoff: RESTART }, { log, signal: stopping.signal })
  const ending = last ?? (await outside)
  await stop(supervisor, ending, flags, log)
  return ending
}

/** Starts the components, and resolves with the fault that ends them. */
function runOnce(supervisor: Supervisor, plan: SupervisedMemberInputs): Promise<MemberFault> {
  return new Promise((resolve) => {
    let isServing = false
    const begun = Promise.withResolvers<void>()
    const onFatal = (error: Error): void => {
      // A leader may report a lost log while the ports still open; the next start acts on it.
      if (error instanceof LostLogError)
        void begun.promise.then(() => resolve({ error, isMendable: true }))
      // Damage that one start does not repair, another will not repair either.
      else
        resolve({ error, isMendable: isMendable(error) && (isServing || error.code === 'noSpace') })
    }
    const onLongWait = (): void => {
      isServing = true
      begun.resolve()
      plan.onLongWait?.()
    }
    void startComponents(supervisor, plan, onFatal, onLongWait)
      .then(() => {
        isServing = true
        void announce(supervisor, plan)
      }, onFatal)
      .then(begun.resolve)
  })
}

async function announce(
  supervisor: Supervisor,
  { log, onReady }: SupervisedMemberInputs,
): Promise<void> {
  if (!(await supervisor.ready())) return
  log.info('ready to serve client requests')
  onReady()
}

async function stop(
  supervisor: Supervisor,
  ending: MemberStopRequest | MemberFault,
  flags: MemberSettings,
  log: ServerLog,
): Promise<void> {
  if (!('error' in ending)) {
    log.info('stopping', { signal: ending.signal })
    await supervisor.stop()
    return log.info('stopped')
  }
  const { error } = ending
  if (isRemoval(error)) {
    log.warn(error.message)
    log.warn('data-dir used by this member must be removed', { 'data-dir': dataDirOf(flags) })
    return supervisor.stop()
  }
  // Bitnami's scripts erase the data after a fatal line. etcd or another release can use this data.
  const level = error instanceof AdoptionError || error instanceof DataDirError ? 'error' : 'fatal'
  log[level]('the member cannot go on', { error: errorText(error) })
  // A close may hang on a broken disk.
  await Promise.race([supervisor.stop(), sleep(realClock, CLOSE_LIMIT_MS)])
}

/** Whether a member has stopped because the cluster removed it. */
export function isRemoval(error: Error): boolean {
  return error instanceof MembershipError && error.code === 'removed'
}

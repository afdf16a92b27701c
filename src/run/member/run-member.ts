import { existsSync } from 'node:fs'
import { join } from 'node:path'
import { AdoptionError } from '../../backup/index.ts'
import { errorText, sleep, type BackoffDelays, type Log } from '../../base/index.ts'
import { createLevelDisk, DataDirError, isInitialised, isMendable } from '../../member/index.ts'
import { realClock } from '../../os/index.ts'
import { LostLogError } from '../../raft/core/index.ts'
import { damageText } from '../../raft/log/index.ts'
import { MembershipError } from '../../state/membership/index.ts'
import { createServerLog, type ServerLog } from '../log/server-log.ts'
import type { ServerSettingsWithWarnings } from '../settings/server-sources.ts'
import type { ServerSettings } from '../settings/server.ts'
import { dieBy, untilSignalled, type ProcessExitCause } from '../supervisor/ending.ts'
import { keepRunning, LiveSettingValue, Supervisor } from '../supervisor/index.ts'
import { notifyReady } from '../supervisor/notify-ready.ts'
import { tuneEngine } from '../supervisor/tune-engine.ts'
import { checkSettings } from './check-settings.ts'
import { startComponents, type MemberComponentInputs } from './components.ts'
import { dataDirOf } from '../member-options/member-options.ts'

/** After a fault, whatever has not closed within this time is left to process exit. */
const CLOSE_LIMIT_MS = 5_000
/** A member on a full disk soon notices that there is space again. */
const RESTART: BackoffDelays = { firstMs: 50, maxMs: 5_000 }
const EXIT_FAILED = 1

/** Why one run of the member has ended. A restart may repair a fault that `isMendable`. */
type MemberExitCause = ProcessExitCause & { readonly isMendable?: boolean }

/**
 * `keelson server`: runs one member until it is signalled, and ends the process. Rejects before it
 * has a log, with a `UsageError` if the settings are wrong.
 */
export async function runMember({ flags, warnings }: ServerSettingsWithWarnings): Promise<never> {
  const checked = await checkSettings(flags)
  // Backups that cannot be taken stop only a first start: later, the cluster needs this member.
  if (!existsSync(join(dataDirOf(flags), 'member'))) await checked.backups?.check()
  return exitAs(
    await keepMember({ settings: new LiveSettingValue(checked) }, warnings, untilSignalled()),
  )
}

/** Runs a member until `outside` resolves, or it cannot go on. Resolves once it has stopped. */
export async function keepMember(
  {
    tune = tuneEngine,
    ...parts
  }: Omit<MemberComponentInputs, 'log'> & { readonly tune?: () => void },
  warnings: readonly string[],
  outside: Promise<ProcessExitCause>,
): Promise<ProcessExitCause> {
  const { flags } = parts.settings.value
  tune()
  const log = openLog(flags)
  for (const warning of warnings) log.warn(warning)
  const stopping = new AbortController()
  void outside.then(() => stopping.abort())
  const disk = createLevelDisk(join(dataDirOf(flags), 'member'), log)
  let supervisor = new Supervisor(log)
  let last: ProcessExitCause | undefined
  const run = async (): Promise<string | undefined> => {
    const ending: MemberExitCause = await Promise.race([
      outside,
      runOnce(supervisor, { ...parts, log }),
    ])
    // Restart only while the directory holds a member: otherwise a start would bootstrap a new one.
    if (
      'signal' in ending ||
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

/** Ends the process of a member that has stopped. No open handle may keep it alive. */
export function exitAs(ending: ProcessExitCause): Promise<never> {
  if ('signal' in ending) return dieBy(ending.signal)
  // With 0, a service manager does not restart a removed member.
  return process.exit(isRemoval(ending.error) ? 0 : EXIT_FAILED)
}

function openLog(flags: ServerSettings): ServerLog {
  try {
    return createServerLog(flags).with({ caller: 'keelson/server' })
  } catch (cause) {
    throw new Error(`--log-outputs: ${errorText(cause)}`, { cause })
  }
}

/** Starts the components, and resolves with the fault that ends them. */
function runOnce(supervisor: Supervisor, plan: MemberComponentInputs): Promise<MemberExitCause> {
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
    // A service manager must not wait for the cut-over of a move, or for disk space.
    const onLongWait = (): void => {
      isServing = true
      begun.resolve()
      void notifyReady(process.env['NOTIFY_SOCKET'], plan.log)
    }
    void startComponents(supervisor, plan, onFatal, onLongWait)
      .then(() => {
        isServing = true
        void announce(supervisor, plan.log)
      }, onFatal)
      .then(begun.resolve)
  })
}

async function announce(supervisor: Supervisor, log: Log): Promise<void> {
  if (!(await supervisor.ready())) return
  log.info('ready to serve client requests')
  await notifyReady(process.env['NOTIFY_SOCKET'], log)
}

async function stop(
  supervisor: Supervisor,
  ending: ProcessExitCause,
  flags: ServerSettings,
  log: ServerLog,
): Promise<void> {
  if ('signal' in ending) {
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

function isRemoval(error: Error): boolean {
  return error instanceof MembershipError && error.code === 'removed'
}

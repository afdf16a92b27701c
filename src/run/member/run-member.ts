import { constants } from 'node:os'
import { existsSync } from 'node:fs'
import { join } from 'node:path'
import { errorText, sleep, UsageError, type Backoff, type Log } from '../../base/index.ts'
import { createLevelDisk, isInitialised, isMendable } from '../../member/index.ts'
import { realClock } from '../../os/index.ts'
import { LostLogError } from '../../raft/core/index.ts'
import { damageText } from '../../raft/log/index.ts'
import { MembershipError } from '../../state/membership/index.ts'
import { checkChoices, checkRanges } from '../control-plane/check-settings.ts'
import { createServerLog } from '../log/server-log.ts'
import { BACKUP_SETTINGS } from '../settings/backups.ts'
import type { ServerSetup } from '../settings/server-sources.ts'
import type { ServerSettings } from '../settings/server.ts'
import { changed } from '../settings/setting.ts'
import { keepRunning, Supervisor } from '../supervisor/index.ts'
import { notifyReady } from '../supervisor/notify-ready.ts'
import { tuneEngine } from '../supervisor/tune-engine.ts'
import { refuseFlags } from './check-settings.ts'
import { startComponents, type MemberCompanion, type MemberPlan } from './components.ts'
import { dataDirOf } from './member-options.ts'

/** After a fault, whatever has not closed within this time is left to process exit. */
const CLOSE_LIMIT_MS = 5_000
/** The longest wait for a signal that the process sends to itself. */
const SIGNAL_LIMIT_MS = 1_000
/** A member on a full disk soon notices that there is space again. */
const RESTART: Backoff = { firstMs: 50, maxMs: 5_000 }
const EXIT_FAILED = 1

/** Why one run of the member has ended. A restart may repair a fault that `isMendable`. */
type Ending =
  { readonly signal: NodeJS.Signals } | { readonly error: Error; readonly isMendable: boolean }

/**
 * Runs one member until it is signalled, and resolves with the exit status. Rejects before it has
 * a log, with a `UsageError` if the settings are wrong.
 */
export async function runMember(
  { flags, warnings }: ServerSetup,
  companion?: MemberCompanion,
  { hasCheckedBackups = false }: { readonly hasCheckedBackups?: boolean } = {},
): Promise<number> {
  const backups = await checkSettings(flags)
  // Backups that cannot be taken stop only a first start: later, the cluster needs this member.
  if (!hasCheckedBackups && !existsSync(join(dataDirOf(flags), 'member'))) await backups?.check()
  tuneEngine()
  const log = openLog(flags)
  for (const warning of warnings) log.warn(warning)
  const stopping = new AbortController()
  const signalled = new Promise<Ending>((resolve) => {
    const stop = (signal: NodeJS.Signals): void => {
      resolve({ signal })
      stopping.abort()
    }
    process.once('SIGTERM', stop).once('SIGINT', stop)
  })
  const disk = createLevelDisk(join(dataDirOf(flags), 'member'), log)
  let supervisor = new Supervisor(log)
  let last: Ending | undefined
  const run = async (): Promise<string | undefined> => {
    const ending = await Promise.race([
      signalled,
      runOnce(supervisor, { flags, backups, companion, log }),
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
  return exit(last ?? (await signalled), supervisor, { flags, backups, log })
}

/** Resolves with the planned backups, whose code is imported only if a flag asks for them. */
export async function checkSettings(flags: ServerSettings): Promise<MemberPlan['backups']> {
  const wrong = refuseFlags(flags)
  if (wrong !== undefined) throw new UsageError(wrong)
  await checkChoices(flags)
  if (flags.listenObjectUrls.length > 0) await checkRanges(flags)
  // A template leaves a flag empty where its variable is unset.
  const asked = Object.values(changed(BACKUP_SETTINGS, flags.given))
  if (asked.every((texts) => texts?.at(-1) === '')) return undefined
  const { planMemberBackups } = await import('../backups/member-backups.ts')
  return planMemberBackups(flags, flags.listenObjectUrls.length > 0).catch((cause: unknown) => {
    throw new UsageError(errorText(cause), { cause })
  })
}

function openLog(flags: ServerSettings): Log {
  try {
    return createServerLog(flags).with({ caller: 'keelson/server' })
  } catch (cause) {
    throw new Error(`--log-outputs: ${errorText(cause)}`, { cause })
  }
}

/** Starts the components, and resolves with the fault that ends them. */
function runOnce(supervisor: Supervisor, plan: MemberPlan): Promise<Ending> {
  return new Promise((resolve) => {
    let isServing = false
    const onFatal = (error: Error): void => {
      // A leader may report a lost log while the ports still open; the next start acts on it.
      if (error instanceof LostLogError) void begun.then(() => resolve({ error, isMendable: true }))
      // Damage that one start does not repair, another will not repair either.
      else
        resolve({ error, isMendable: isMendable(error) && (isServing || error.code === 'noSpace') })
    }
    const begun = startComponents(supervisor, plan, onFatal).then(() => {
      isServing = true
      void announce(supervisor, plan.log)
    }, onFatal)
  })
}

async function announce(supervisor: Supervisor, log: Log): Promise<void> {
  if (!(await supervisor.ready())) return
  log.info('ready to serve client requests')
  await notifyReady(process.env['NOTIFY_SOCKET'], log)
}

async function exit(
  ending: Ending,
  supervisor: Supervisor,
  { flags, log }: MemberPlan,
): Promise<number> {
  if ('signal' in ending) {
    log.info('stopping', { signal: ending.signal })
    await supervisor.stop()
    log.info('stopped')
    // Die by the signal, so that a supervisor sees the cause. Delivery may take a moment.
    process.kill(process.pid, ending.signal)
    await sleep(realClock, SIGNAL_LIMIT_MS)
    return 128 + constants.signals[ending.signal]
  }
  const { error } = ending
  if (error instanceof MembershipError && error.code === 'removed') {
    // Exit with 0, so that a supervisor does not restart a removed member.
    log.warn(error.message)
    log.warn('data-dir used by this member must be removed', { 'data-dir': dataDirOf(flags) })
    await supervisor.stop()
    process.exit(0)
  }
  log.error('the member cannot go on', { error: errorText(error) })
  // Neither a close that hangs on a broken disk nor an open handle may keep the process alive.
  await Promise.race([supervisor.stop(), sleep(realClock, CLOSE_LIMIT_MS)])
  return process.exit(EXIT_FAILED)
}

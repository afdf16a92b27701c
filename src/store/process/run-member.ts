import { existsSync } from 'node:fs'
import { join } from 'node:path'
import { errorText } from '../../base/index.ts'
import { createServerLog, type ServerLog } from '../../os/log/server-log.ts'
import { dataDirOf } from '../settings/options/member-options.ts'
import type { MemberSettings } from '../settings/member-settings.ts'
import { dieBy, untilSignalled, type ProcessExitCause } from '../../os/supervisor/ending.ts'
import { notifyReady } from '../../os/supervisor/notify-ready.ts'
import { tuneEngine } from '../../os/supervisor/tune-engine.ts'
import type { MemberComponentInputs } from './components.ts'
import { isRemoval, superviseMember } from './supervise-member.ts'

const EXIT_FAILED = 1

/**
 * Runs one member until it is signalled, and ends the process. Rejects before it
 * has a log, with a `UsageError` if the settings are wrong.
 */
export async function runMember(
  parts: Omit<MemberComponentInputs, 'log'>,
  warnings: readonly string[],
): Promise<never> {
  const { flags, backups } = parts.settings.value
  // Backups that cannot be taken stop only a first start: later, the cluster needs this member.
  if (!existsSync(join(dataDirOf(flags), 'member'))) await backups?.check()
  return exitAs(await keepMember(parts, warnings, untilSignalled()))
}

/** {@link superviseMember} for a member that has its process to itself. */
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
  const notify = (): void => void notifyReady(process.env['NOTIFY_SOCKET'], log)
  // A service manager must not wait for the cut-over of a move, or for disk space.
  return superviseMember<{ readonly signal: NodeJS.Signals }>(
    { ...parts, log, onReady: notify, onLongWait: notify },
    outside,
  )
}

/** Ends the process of a member that has stopped. No open handle may keep it alive. */
export function exitAs(ending: ProcessExitCause): Promise<never> {
  if ('signal' in ending) return dieBy(ending.signal)
  // With 0, a service manager does not restart a removed member.
  return process.exit(isRemoval(ending.error) ? 0 : EXIT_FAILED)
}

function openLog(flags: MemberSettings): ServerLog {
  try {
    return createServerLog(flags).with({ caller: 'keelson/server' })
  } catch (cause) {
    throw new Error(`--log-outputs: ${errorText(cause)}`, { cause })
  }
}

import { Command } from 'commander'
import { printable } from '../../base/index.ts'
import type { Finding } from '../../run/doctor/index.ts'
import { DOCTOR_SETTINGS } from '../../run/settings/doctor.ts'
import { withSettings } from '../flags/setting-options.ts'
import { colors, show, write, type Output } from '../printer.ts'

const PAINTS = { ok: colors.green, warning: colors.yellow, failure: colors.red }
const LEVEL_WIDTH = 9
const CHECK_WIDTH = 14

/** `keelson doctor`: checks this host, and the machine that runs on it. */
export function doctorCommand(): Command {
  const command = new Command('doctor')
    .description('check whether this host can run nodes, and how its machine is doing')
    .addHelpText(
      'after',
      '\nExit status: 0 fit, perhaps with warnings; 1 a failure; 2 usage error.',
    )
  return withSettings(command, DOCTOR_SETTINGS, async (settings) => {
    // Imported late, because every command loads this file.
    const { runDoctor } = await import('../../run/doctor/run-doctor.ts')
    const { subject, findings } = await runDoctor(settings)
    const ok = findings.every(
      ({ level }) => level === 'ok' || (level === 'warning' && !settings.strict),
    )
    if (!ok) process.exitCode = 1
    const { output } = command.optsWithGlobals<Output>()
    if (output === 'simple') return write(findings.map(linesOf).join(''))
    const head = ['level', 'check', 'finding', 'remedy']
    const rows = findings.map(({ level, check, message, remedy = '' }) =>
      [level, check, message, remedy].map(printable),
    )
    await show({ json: { ok, subject, findings }, head, rows }, output)
  })
}

function linesOf({ level, check, message, remedy }: Finding): string {
  const first = `${PAINTS[level](level.padEnd(LEVEL_WIDTH))}${check.padEnd(CHECK_WIDTH)}${printable(message)}\n`
  if (remedy === undefined) return first
  return `${first}${' '.repeat(LEVEL_WIDTH + CHECK_WIDTH)}${printable(remedy)}\n`
}

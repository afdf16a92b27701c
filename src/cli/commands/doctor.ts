import { Command } from 'commander'
import { DOCTOR_SETTINGS } from '../../machines/settings/doctor.ts'
import { showFindings } from '../findings.ts'
import { withSettings } from '../flags/setting-options.ts'
import type { OutputFormatFlag } from '../printer.ts'

const HEADINGS = {
  up: 'Checked this host for keelson up. For an installation, pass --for init or --for join.',
  init: 'Checked this host for keelson init. For another use, pass --for up or --for join.',
  join: 'Checked this host for keelson join.',
  machine: 'Checked this machine, which already belongs to a cluster.',
}

/** `keelson doctor`: checks this host, and the machine that runs on it. */
export function doctorCommand(): Command {
  const command = new Command('doctor')
    .description('check whether this host can run a node, or diagnose an installed machine')
    .addHelpText(
      'after',
      '\nExit status: 0 passed, perhaps with warnings; 1 a check failed; 2 usage error.',
    )
  return withSettings(command, DOCTOR_SETTINGS, async (settings) => {
    // Imported late, because every command loads this file.
    const { runDoctor } = await import('../../machines/doctor/run-doctor.ts')
    const { output } = command.optsWithGlobals<OutputFormatFlag>()
    const diagnosis = await runDoctor(settings, console.error)
    if (output !== 'json') console.error(HEADINGS[diagnosis.subject])
    await showFindings(diagnosis, { output, strict: settings.strict })
  })
}

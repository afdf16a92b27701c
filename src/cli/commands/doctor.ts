import { Command } from 'commander'
import { DOCTOR_SETTINGS } from '../../run/settings/doctor.ts'
import { showFindings } from '../findings.ts'
import { withSettings } from '../flags/setting-options.ts'
import type { Output } from '../printer.ts'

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
    const { runDoctor } = await import('../../admin/doctor/run-doctor.ts')
    const { output } = command.optsWithGlobals<Output>()
    await showFindings(await runDoctor(settings, console.error), {
      output,
      strict: settings.strict,
    })
  })
}

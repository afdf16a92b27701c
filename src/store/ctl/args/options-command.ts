import { command } from '../command.ts'
import { GLOBAL_FLAGS } from './globals.ts'

/** `options`: the flags that every command takes. */
export const optionsCommand = command('options', {
  about: 'Show the global command-line flags',
  run: async ({ ctl }) => {
    await ctl.say('The following options can be passed to any command:', '')
    const { flagsText } = await import('./help.ts')
    await ctl.io.write(flagsText(GLOBAL_FLAGS))
  },
})

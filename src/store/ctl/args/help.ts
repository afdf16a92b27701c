import { Command, Option } from 'commander'
import { durationText } from '../../../base/index.ts'
import type { CtlCommand } from '../command.ts'
import { typedName, type CtlFlagSpec, type CtlFlagSpecs } from './flags.ts'
import { CTL_EXAMPLES } from '../examples.ts'
import { examplesHelp } from './examples-help.ts'

/** The help page of the last command in `path`. */
export function helpText(path: readonly CtlCommand[]): string {
  const command = path.at(-1)
  if (command === undefined) return ''
  const shown = describe(command, path.map((each) => each.name).join(' '))
  for (const child of command.children) {
    shown.addCommand(describe(child, child.name), { hidden: child.hidden === true })
  }
  if (path.length > 1) {
    shown.addHelpText(
      'after',
      `\nFor the flags that every command accepts, run ${path[0]?.name} options`,
    )
  }
  // Most examples leave out the optional word ctl.
  const name = shown.name()
  const examples = examplesHelp(CTL_EXAMPLES, name)
  shown.addHelpText('after', examples || examplesHelp(CTL_EXAMPLES, name.replace(' ctl', '')))
  let text = ''
  // `helpInformation` would omit the text added by `addHelpText`.
  shown.configureOutput({ writeOut: (part) => (text += part) }).outputHelp()
  return text
}

/** Formats a list of flags for help. */
export function flagsText(flags: CtlFlagSpecs): string {
  const shown = new Command('').helpOption(false)
  for (const option of optionsOf(flags)) shown.addOption(option)
  const help = shown.createHelp()
  return help.formatHelp(shown, help)
}

function describe(command: CtlCommand, name: string): Command {
  const shown = new Command(name).summary(command.about).usage(command.usage)
  shown.description(`${command.about}\n${command.details ?? ''}`.trim())
  if (command.group !== undefined) shown.helpGroup(command.group)
  shown.helpCommand(false)
  // The root's flags are left out: `options` lists them.
  if (command.group !== undefined || command.run !== undefined) {
    for (const option of optionsOf(command.flags)) shown.addOption(option)
  }
  return shown
}

function optionsOf(flags: CtlFlagSpecs): Option[] {
  return Object.entries(flags).map(([name, flag]) => {
    const letter = flag.short === undefined ? '' : `-${flag.short}, `
    const value = flag.kind === 'bool' ? '' : ` <${flag.kind}>`
    const option = new Option(`${letter}--${typedName(name, flag)}${value}`, flag.about)
    // Otherwise commander treats `--no-password` as the negation of `--password`.
    option.negate = false
    const known = fallbackText(flag)
    return known === '' ? option : option.default(flag.fallback, known)
  })
}

/** The default as help shows it. Empty for false, 0 and the empty string. */
function fallbackText({ kind, fallback }: CtlFlagSpec): string {
  if (kind === 'duration') return durationText(Number(fallback))
  return fallback === false || fallback === 0 ? '' : String(fallback)
}

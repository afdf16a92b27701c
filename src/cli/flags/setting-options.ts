import { Option, type Command } from 'commander'
import {
  readSettings,
  type GivenSettingTexts,
  type SettingDeclaration,
  type ParsedSettings,
  type SettingsTable,
} from '../../base/settings/setting.ts'
import { parser } from './read-argument.ts'

/** Gives a command a table's flags, and an action that gets their values and its arguments. */
export function withSettings<Rows extends SettingsTable>(
  command: Command,
  table: Rows,
  action: (settings: ParsedSettings<Rows>, ...args: readonly string[]) => Promise<void>,
): Command {
  const given = addFlags(command, table)
  // Commander's own message for a bad value shows the form of the flag.
  for (const option of command.options) {
    const kind = option.required ? table[option.name()]?.kind : undefined
    if (kind === undefined) continue
    option.argParser(parser((text) => kind.parse(text)))
  }
  return command.action(() => action(readSettings(table, given), ...command.args))
}

/** Adds a table's flags. The result fills with their texts while the command parses. */
export function addFlags(command: Command, table: SettingsTable): GivenSettingTexts {
  const given: Partial<Record<string, readonly string[]>> = {}
  for (const [name, row] of Object.entries(table)) {
    const add = (option: Option, bare = 'true'): void => {
      if (row.group !== undefined) option.helpGroup(row.group)
      command.addOption(option).on(`option:${option.name()}`, (text?: string | null) => {
        given[name] = [...(given[name] ?? []), text ?? bare]
      })
    }
    const { form } = row.kind
    const option = new Option(`--${name} ${form}`.trim(), helpOf(row)).hideHelp(row.help === '')
    add(option)
    if (row.off !== undefined) add(new Option(`--no-${name}`, row.off), 'false')
    if (row.formerly !== undefined) add(new Option(`--${row.formerly} ${form}`).hideHelp())
  }
  return given
}

function helpOf({
  kind,
  default: fallback = '',
  help,
  ignored,
  refused,
  formerly,
  isChosen,
}: SettingDeclaration): string {
  const facts = [
    kind.choices && `choices: ${kind.choices.map((one) => `"${one}"`).join(', ')}`,
    fallback === '' || fallback === 'false' || isChosen ? '' : `default: ${fallback}`,
    formerly && `also --${formerly}`,
  ].filter(Boolean)
  const text = (ignored && `ignored: ${ignored}`) ?? (refused && `refused: ${refused}`) ?? help
  return [text, facts.length > 0 && `(${facts.join('; ')})`].filter(Boolean).join(' ')
}

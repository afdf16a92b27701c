import { DOCTOR_SETTINGS } from '../../src/machines/settings/doctor.ts'
import {
  CLUSTER_SETTINGS,
  CONFIG_KEYS,
  INIT_SETTINGS,
} from '../../src/machines/settings/machine.ts'
import { JOIN_SETTINGS } from '../../src/machines/settings/machine.ts'
import { AGENT_SETTINGS } from '../../src/kube/settings/node.ts'
import type { SettingDeclaration, SettingsTable } from '../../src/base/settings/setting.ts'
import { UP_SETTINGS } from '../../src/local/up/settings.ts'

/** docs/cluster/reference/flags.md, generated from the tables that the program uses. */
export function referencePage(): string {
  const machine: SettingsTable = { ...INIT_SETTINGS, ...JOIN_SETTINGS }
  const of = (isMeant: (name: string) => boolean) => tableOf(machine, isMeant)
  return `# Flags and keys

This page is generated from the tables that Keelson uses, and a test fails when it is out of date.
The [etcd reference](../../store/reference/etcd.md) has the flags of \`keelson server\`, and
\`keelson help COMMAND\` shows the flags and examples of any command.

## init and join

These flags work only on the command line, and not in the config file. Only \`init\` has \`--restore\`.

${of((name) => !(name in CONFIG_KEYS))}

Every other flag is also a key of the
[config file](../settings.md#change-a-setting-of-one-machine),
without the two leading dashes.

### Joining

Only \`join\` has these flags. In the config file, the URL argument of \`join\` is the key \`server\`.

${of((name) => !(name in INIT_SETTINGS))}

### Settings of the cluster

[\`keelson settings\`](../settings.md#change-a-setting-of-the-cluster) changes these settings on all machines.

${of((name) => name in CLUSTER_SETTINGS)}

### Settings of a machine

${of((name) => name in CONFIG_KEYS && name in INIT_SETTINGS && !(name in CLUSTER_SETTINGS))}

${Object.entries<SettingsTable>({ up: UP_SETTINGS, agent: AGENT_SETTINGS, doctor: DOCTOR_SETTINGS })
  .map(([command, table]) => `## ${command}\n\n${tableOf(table, () => true)}`)
  .join('\n\n')}
`
}

function tableOf(table: SettingsTable, isMeant: (name: string) => boolean): string {
  const rows = Object.entries(table)
    .filter(([name]) => isMeant(name))
    .flatMap(([name, row]) => rowsOf(name, row))
  return [['flag', 'default', 'effect'], ['---', '---', '---'], ...rows]
    .map((cells) => `| ${cells.map((cell) => cell.replaceAll('|', '\\|')).join(' | ')} |`)
    .join('\n')
}

function rowsOf(name: string, row: SettingDeclaration): string[][] {
  const { kind, help, off, formerly, isChosen } = row
  const code = (text = '') => text && `\`${text.trim()}\``
  const plain = (text = '') => text.replaceAll(/[*<]/g, '\\$&')
  const facts = [
    plain(help),
    kind.choices && `one of ${kind.choices.map((one) => code(one)).join(', ')}`,
    formerly && `also ${code(`--${formerly}`)}`,
  ]
  const effect = facts.filter(Boolean).join('; ')
  const own = [code(`--${name} ${kind.form}`), isChosen ? '' : code(row.default), effect]
  return [...(help === '' ? [] : [own]), ...(off ? [[code(`--no-${name}`), '', plain(off)]] : [])]
}

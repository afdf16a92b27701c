import { readFileSync } from 'node:fs'
import { CRASH_POINTS } from '../../src/store/process/failpoints/index.ts'
import { FEATURE_GATES } from '../../src/store/settings/feature-gates.ts'
import { gatewayCommand } from '../../src/cli/commands/gateway.ts'
import { OLD_FLAGS } from '../../src/store/settings/old-flags.ts'
import type { SettingDeclaration } from '../../src/base/settings/setting.ts'
import type { CtlCommand } from '../../src/store/ctl/command.ts'
import { flagName } from '../../src/store/ctl/args/flags.ts'
import { PROGRAM } from '../../src/store/ctl/program.ts'
import { REST_PATHS } from '../../src/store/server/gateway/rest-paths.ts'
import { DIFFERENCES } from './differences.ts'
import { SERVER_SETTINGS } from '../../src/machines/member/settings.ts'

/** What etcd has, by name. */
export const etcd = JSON.parse(readFileSync('test/golden/names.json', 'utf8')) as {
  readonly methods: readonly string[]
  /** Beside the gateway's, at the address for clients and at that for peers. */
  readonly paths: Readonly<Record<'client' | 'peer', readonly string[]>>
  /** With their defaults. */
  readonly flags: Readonly<Record<string, string>>
  readonly gates: Readonly<Record<string, readonly ['alpha' | 'beta', boolean]>>
  /** Of each tool the commands with their flags; what `every command` takes is there too. */
  readonly tools: Readonly<Record<string, Readonly<Record<string, readonly string[]>>>>
}

/** The same of Keelson; commands have the flags of the groups that they are in. */
export const commands: ReadonlyMap<string, readonly string[]> = new Map([
  ['every command', Object.keys(PROGRAM.flags).map(flagName)],
  ['gateway start', gatewayCommand().options.map(({ long }) => long?.slice(2) ?? '')],
  ...PROGRAM.children.flatMap((command) => [...withChildren(command, '', [])]),
])

function* withChildren(
  command: CtlCommand,
  above: string,
  inherited: readonly string[],
): Generator<readonly [string, readonly string[]]> {
  const name = `${above}${command.name}`
  const flags = [...inherited, ...Object.keys(command.flags).map(flagName)]
  if (command.hidden !== true) yield [name, flags]
  for (const child of command.children) yield* withChildren(child, `${name} `, flags)
}

type Row = readonly string[]

const AS_ETCD = 'same as etcd'

/** docs/store/reference/etcd.md, generated from the tables that the program uses. */
export function compatibilityPage(): string {
  return `# etcd reference

This page lists every method, path, flag and command of etcd 3.7, and what Keelson does with it.
It is generated from the tables that Keelson uses, and a test fails when it is out of date.
[Compatibility](compatibility.md) summarizes the differences;
[metrics](metrics.md) have their own page.

## Calls

gRPC has ${etcd.methods.length} methods, and the JSON gateway has ${REST_PATHS.size} routes (\`POST\`) that call them.

${table(['method', 'routes', 'in Keelson'], methodRows())}

## Other paths

${table(['path', 'in Keelson'], pathRows())}

Members use their own peer protocol, so a cluster is all Keelson or all etcd. The peer port serves
none of etcd's paths: ${etcd.paths.peer.map(code).join(', ')}.

With \`GOFAIL_HTTP=host:port\` or \`GOFAIL_FAILPOINTS\` in its environment a member has
${CRASH_POINTS.length} of etcd's failpoints, with etcd's names and protocol. The failpoints inside
bbolt and inside a lease renewal have no equivalent.

## Flags of the server

etcd has ${Object.keys(etcd.flags).length} flags, and Keelson adds its own.
Each flag is also an environment variable, such as
\`ETCD_DATA_DIR\`, and a key of \`--config-file\`. If you set a flag marked "no effect", the member logs a warning.
If you set a flag marked "refused", the member does not start.

${table(['flag', 'default', 'in Keelson'], flagRows())}

Flag names of older etcd versions are accepted: ${oldFlags('renamed')} are current flags with the prefix \`experimental-\`,
${oldFlags('gate')} are feature gates now, and ${oldFlags('gone')} have no effect any more.

${table(['feature gate', 'default', 'in Keelson'], gateRows())}

## Commands

Replace \`etcdctl\`, \`etcdutl\` or \`etcd\` with \`keelson\`; the flags are the same.

${table(['command', 'original tool', 'in Keelson'], commandRows())}
`
}

function table(head: Row, rows: readonly Row[]): string {
  const lines = [head, head.map(() => '---'), ...rows]
  return lines.map((cells) => `| ${cells.join(' | ')} |`).join('\n')
}

function methodRows(): readonly Row[] {
  return etcd.methods.map((path) => {
    const routes = [...REST_PATHS].filter(([, method]) => method.path === path)
    const shown = routes.map(([route]) => code(route)).join(', ')
    return [code(path.slice(1)), shown, DIFFERENCES.methods[path] ?? AS_ETCD]
  })
}

function pathRows(): readonly Row[] {
  return etcd.paths.client.map((path) => [code(path), DIFFERENCES.paths[path] ?? AS_ETCD])
}

function flagRows(): readonly Row[] {
  const rows = Object.entries<SettingDeclaration>(SERVER_SETTINGS)
    .toSorted(([a], [b]) => a.localeCompare(b, 'en'))
    .map(([name, row]) => {
      return [code(`--${name}`), code(row.default ?? ''), flagSupportText(name, row)]
    })
  return [...rows, [code('--version'), '', `${AS_ETCD}; also prints Keelson's own version`]]
}

function flagSupportText(
  name: string,
  { help: why, ignored, refused }: SettingDeclaration,
): string {
  if (refused) return `refused: ${refused}`
  if (ignored) return `no effect: ${ignored}`
  const used = Object.hasOwn(etcd.flags, name) ? AS_ETCD : 'Keelson only'
  return why === undefined ? used : `${used}; ${why}`
}

function oldFlags(type: string): number {
  return Object.values(OLD_FLAGS).filter((flag) => flag.type === type).length
}

function gateRows(): readonly Row[] {
  return Object.entries<readonly [string, boolean, string?]>(FEATURE_GATES).map(
    ([name, [, isOn, why]]) => {
      const differs = etcd.gates[name]?.[1] !== isOn
      const works = differs
        ? `same as etcd, but ${isOn ? 'off' : 'on'} by default in etcd`
        : AS_ETCD
      return [code(name), isOn ? 'on' : 'off', why === undefined ? works : `no effect: ${why}`]
    },
  )
}

function commandRows(): readonly Row[] {
  const theirs = Object.entries(etcd.tools).flatMap(([tool, all]) =>
    leaves(Object.keys(all)).map((name) => {
      return [code(name), code(tool), DIFFERENCES.commands[`${tool} ${name}`] ?? AS_ETCD]
    }),
  )
  const known = new Set(Object.values(etcd.tools).flatMap((all) => Object.keys(all)))
  const own = leaves([...commands.keys()]).filter((name) => !known.has(name))
  return [...theirs, ...own.map((name) => [code(name), 'Keelson', 'Keelson only'])]
}

/** Those that do something, and not only group others. */
function leaves(names: readonly string[]): readonly string[] {
  return names.filter((name) => !names.some((other) => other.startsWith(`${name} `)))
}

function code(text: string): string {
  return text === '' ? '' : `\`${text}\``
}

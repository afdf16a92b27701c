// The variables with which systemd runs the service. The shell of `--install` has others.
import { runProgram, textOrEmpty } from '../../os/index.ts'
import { PROXY_VARIABLE } from '../../rpc/index.ts'
import { ENVIRONMENT_FILE, isOwnUnit, UNIT, UNIT_FILE } from './unit.ts'

type ServiceEnvironmentVariables = Readonly<Record<string, string>>

/** A name and its value, which may be in quotes, on a line of a file of variables. */
const ASSIGNMENT = /^[ \t]*(\w+)[ \t]*=[ \t]*((?:'[^']*'|"(?:\\[^]|[^"\\])*"|\\[^]|[^\n\\])*)/gm
const QUOTED = /^'([^']*)'$|^"((?:\\[^]|[^"\\])*)"$/

/** Those of the unit's file, and of what `systemctl edit` has added to an installed unit. */
export async function serviceVariables(): Promise<ServiceEnvironmentVariables> {
  const shown = await runProgram([
    'systemctl',
    'show',
    '--property=Environment,EnvironmentFiles',
    UNIT,
  ])
  const inline = /^Environment=(.*)/m.exec(shown)?.[1]?.match(/"(\\.|[^"\\])*"|\S+/g) ?? []
  const files = [...shown.matchAll(/^EnvironmentFiles=(.*) \(/gm)].map(([, file = '']) => file)
  const texts = [...new Set([ENVIRONMENT_FILE, ...files])].map((file) => textOrEmpty(file))
  return parseVariables([...inline.map(unquoted), ...texts].join('\n'))
}

/** Undefined on a host without the unit of `--install`. */
export async function serviceVariablesIfInstalled(): Promise<
  ServiceEnvironmentVariables | undefined
> {
  return isOwnUnit(textOrEmpty(UNIT_FILE)) ? serviceVariables() : undefined
}

/** Gives this process the service's S3 keys and proxy. It may mean others, so its own go first. */
export function adoptKeys(ofService: ServiceEnvironmentVariables): void {
  for (const [name, value] of Object.entries(ofService)) {
    if (PROXY_VARIABLE.test(name))
      process.env[name.toUpperCase()] ??= process.env[name.toLowerCase()] ?? value
  }
  if (Object.keys(process.env).some((name) => /^AWS_(ACCESS_KEY_ID|PROFILE)$/.test(name))) return
  for (const [name, value] of Object.entries(ofService)) {
    if (name.startsWith('AWS_')) process.env[name] ??= value
  }
}

/** Reads a file of variables as systemd does, which skips a line with `export`. */
export function parseVariables(text: string): ServiceEnvironmentVariables {
  const pairs = [...text.matchAll(ASSIGNMENT)].map(([, name = '', value = '']) => {
    return [name, unquoted(value.trim())] as const
  })
  return Object.fromEntries(pairs)
}

function unquoted(text: string): string {
  const [, single, double] = QUOTED.exec(text) ?? []
  if (single !== undefined) return single
  const escape = double === undefined ? /\\([^])/g : /\\(["\\`$\n])/g
  return (double ?? text).replace(escape, (_, character: string) => character.replace('\n', ''))
}

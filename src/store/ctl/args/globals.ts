import { durationText, errorText, type Log } from '../../../base/index.ts'
import {
  bool,
  duration,
  flagName,
  int,
  list,
  readFlag,
  text,
  type CtlFlagSpec,
  type CtlFlagValues,
} from './flags.ts'
import { FORMS } from '../output/view.ts'

/** The flags that every command accepts. */
export const GLOBAL_FLAGS = {
  authJwtToken: text('JWT token used for authentication (without --user and --password)'),
  cacert: text('verify certificates of TLS-enabled secure servers using this CA bundle'),
  cert: text('identify secure client using this TLS certificate file'),
  commandTimeout: duration('timeout for short running command', 5000),
  debug: bool('enable client-side debug logging'),
  dialTimeout: duration('dial timeout for client connections', 2000),
  discoverySrv: text('domain name to query for SRV records describing cluster endpoints', '', {
    short: 'd',
  }),
  discoverySrvName: text('service name to query when using DNS discovery'),
  endpoints: list('gRPC endpoints', ['127.0.0.1:2379']),
  hex: bool('print byte strings as hex encoded strings'),
  insecureDiscovery: bool('accept insecure SRV records describing cluster endpoints', true),
  insecureSkipTlsVerify: bool('skip server certificate verification (only for testing)'),
  insecureTransport: bool('disable transport security for client connections', true),
  keepaliveTime: duration('keepalive time for client connections', 2000),
  keepaliveTimeout: duration('keepalive timeout for client connections', 6000),
  key: text('identify secure client using this TLS key file'),
  maxRecvBytes: int('client-side response receive limit in bytes (0: 2 GiB)'),
  maxRequestBytes: int('client-side request send limit in bytes (0: 2 MiB)'),
  password: text('password for authentication (--user is then only a name)'),
  user: text('username[:password] for authentication (prompt if password is not supplied)'),
  writeOut: text(`set the output format (${FORMS.join(', ')})`, 'simple', {
    short: 'w',
    choices: FORMS,
  }),
} as const

/** The values of {@link GLOBAL_FLAGS}. */
export type CtlGlobalFlags = CtlFlagValues<typeof GLOBAL_FLAGS>

/** `ETCDCTL_` variables that are known but do not correspond to a global flag. */
const OTHER_VARIABLES = new Set(['API', 'WATCH_KEY', 'WATCH_RANGE_END'])

/**
 * Fills in flags that were not given from `KEELSON_*` or `ETCDCTL_*` variables. As in etcdctl, an
 * invalid value or an unknown variable only logs a warning.
 */
export function withEnvironment(
  flags: Readonly<Record<string, unknown>>,
  given: ReadonlySet<string>,
  env: NodeJS.ProcessEnv,
  log: Pick<Log, 'warn'>,
): CtlGlobalFlags {
  const told = Object.entries<CtlFlagSpec>(GLOBAL_FLAGS).flatMap(([name, flag]) => {
    const variable = variableName(name)
    const ours = env[`KEELSON_${variable}`]
    const value = ours ?? env[`ETCDCTL_${variable}`] ?? ''
    if (given.has(name) || value === '') return []
    try {
      return [[name, readFlag(flagName(name), flag, value, flag.fallback)]]
    } catch (error) {
      const field = `${ours === undefined ? 'ETCDCTL' : 'KEELSON'}_${variable}`
      log.warn('ignoring invalid environment variable', {
        variable: field,
        error: errorText(error),
      })
      return []
    }
  })
  const known = new Set([...OTHER_VARIABLES, ...Object.keys(GLOBAL_FLAGS).map(variableName)])
  for (const variable of Object.keys(env)) {
    const [, name = ''] = /^ETCDCTL_(.+)$/.exec(variable) ?? []
    if (name !== '' && !known.has(name)) log.warn('unrecognized environment variable', { variable })
  }
  return { ...flags, ...Object.fromEntries(told) } as CtlGlobalFlags
}

/** The global flags as variables, as etcdctl prints them with `--debug`. Secrets are masked. */
export function globalsText(globals: CtlGlobalFlags): string {
  const secrets = { password: globals.password, authJwtToken: globals.authJwtToken }
  const hidden = Object.entries(secrets).map(([name, text]) => [name, text === '' ? '' : '***'])
  const user = globals.user.replace(/:.*$/s, ':***')
  const shown = new Map(Object.entries({ ...globals, ...Object.fromEntries(hidden), user }))
  const lines = Object.entries<CtlFlagSpec>(GLOBAL_FLAGS).map(([name, { kind }]) => {
    const value = shown.get(name)
    const text = kind === 'duration' ? durationText(Number(value)) : String(value)
    return `ETCDCTL_${variableName(name)}=${kind === 'list' ? `[${text}]` : text}\n`
  })
  return lines.join('')
}

function variableName(name: string): string {
  return flagName(name).toUpperCase().replaceAll('-', '_')
}

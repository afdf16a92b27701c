import { Option, type Command } from 'commander'
import { parseFlagValue, type FlagKind, type FlagValue } from './flag-value.ts'

/** kube-apiserver's flags for auditing, encryption at rest and OIDC, as rows of server flags. */
export const API_FLAGS = {
  'audit-log-compress': ['bool', 'false', 'used', 'compress rotated audit logs with gzip'],
  'audit-log-maxage': ['count', '366', 'used', 'days to keep rotated audit logs; 0 for no limit'],
  'audit-log-maxbackup': ['count', '100', 'used', 'rotated audit logs to keep; 0 for no limit'],
  'audit-log-maxsize': ['count', '100', 'used', 'MiB at which the audit log is rotated'],
  'audit-log-path': ['text', '', 'used', "file of the Kubernetes API's audit log"],
  'audit-policy-file': ['text', '', 'used', 'audit Policy that says which requests are logged'],
  'encryption-provider-config': [
    'text',
    '',
    'used',
    'EncryptionConfiguration that says which objects are encrypted in the store',
  ],
  'oidc-ca-file': ['text', '', 'used', "CA of the OIDC issuer's server, if not the system's"],
  'oidc-client-id': ['text', '', 'used', 'audience that OIDC tokens must have'],
  'oidc-groups-claim': ['text', '', 'used', "claim with a user's groups"],
  'oidc-groups-prefix': ['text', '', 'used', 'prefix of the groups of OIDC users'],
  'oidc-issuer-url': ['text', '', 'used', 'https URL of an OpenID Connect issuer of logins'],
  'oidc-required-claim': ['list', '', 'used', 'claims that OIDC tokens must have: KEY=VALUE,...'],
  'oidc-signing-algs': ['list', 'RS256', 'used', 'accepted signing algorithms of OIDC tokens'],
  'oidc-username-claim': ['text', 'sub', 'used', "claim with a user's name"],
  'oidc-username-prefix': [
    'text',
    '',
    'used',
    'prefix of the names of OIDC users; - for none; by default ISSUER#, or none for email',
  ],
} as const satisfies Readonly<Record<string, readonly [FlagKind, string, 'used', string]>>

export type ApiFlag = keyof typeof API_FLAGS

/** The API flags whose values are not the default, as text. */
export type ApiFlagTexts = Readonly<Partial<Record<ApiFlag, string>>>

/** The flags whose value is a path. */
export const API_FILE_FLAGS: readonly ApiFlag[] = [
  'audit-log-path',
  'audit-policy-file',
  'encryption-provider-config',
  'oidc-ca-file',
]

const NAMES = Object.keys(API_FLAGS) as readonly ApiFlag[]

/** Collects the flags that differ from their defaults. */
export function apiFlagTexts(valueOf: (name: ApiFlag) => FlagValue | undefined): ApiFlagTexts {
  const texts = NAMES.map((name) => {
    const value = valueOf(name) ?? API_FLAGS[name][1]
    return [name, typeof value === 'object' ? Object.values(value).join() : String(value)] as const
  })
  return Object.fromEntries(texts.filter(([name, text]) => text !== API_FLAGS[name][1]))
}

/** Adds the API flags to a command other than `keelson server`. */
export function withApiFlags(command: Command, ...except: readonly ApiFlag[]): Command {
  for (const name of NAMES.filter((one) => !except.includes(one))) {
    const [kind, fallback, , note] = API_FLAGS[name]
    const text = API_FILE_FLAGS.includes(name) ? '<file>' : '<text>'
    const value = { bool: '[bool]', count: '<n>', list: '<list>', text }[kind]
    const help = ['', 'false'].includes(fallback) ? note : `${note} (default: ${fallback})`
    const option = new Option(`--${name} ${value}`, help).helpGroup('Audit, encryption and OIDC:')
    command.addOption(
      option.argParser((given, earlier: FlagValue | undefined) => {
        // kube-apiserver's list flags may be repeated.
        const all = Array.isArray(earlier) ? `${earlier.join()},${given}` : given
        return parseFlagValue(name, kind, all)
      }),
    )
  }
  return command
}

/** The flags that {@link withApiFlags} added, after parsing. */
export function apiFlagsOf(command: Command): ApiFlagTexts {
  return apiFlagTexts((name) => {
    return command.getOptionValue(new Option(`--${name}`).attributeName()) as FlagValue | undefined
  })
}

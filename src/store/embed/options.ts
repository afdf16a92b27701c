import type { Log } from '../../base/index.ts'
import type { ClientOptions } from '../../client/index.ts'
import type { BACKUP_SETTINGS } from '../settings/backups.ts'
import type { STORE_SETTINGS } from '../settings/store.ts'

/** The flags of the store and its backups that an embedded member refuses, with the reasons. */
export const REFUSED_FLAGS = {
  name: 'use the option name',
  'data-dir': 'use the option dataDir',
  'config-file': 'an embedded member reads only its options',
  'listen-console-urls': 'run `keelson console` against a clientUrl',
  logger: 'use the option log',
  'log-format': 'use the option log',
  'log-outputs': 'use the option log',
  'enable-log-rotation': 'use the option log',
  'log-rotation-config-json': 'use the option log',
} as const

type EmbedFlagName = Exclude<
  keyof typeof STORE_SETTINGS | keyof typeof BACKUP_SETTINGS,
  keyof typeof REFUSED_FLAGS
>

/** Flags of `keelson server` for the store and its backups, without the leading dashes. */
export type EmbedFlags = {
  readonly [Name in EmbedFlagName]?: string | number | boolean | readonly string[] | undefined
}

/** Where the member's log lines go. `console` fits. */
export type EmbedLog = Pick<Log, 'debug' | 'info' | 'warn' | 'error'>

/** The paths of PEM files. The member reads them again when they change. */
export interface EmbedTlsFiles {
  readonly certFile: string
  readonly keyFile: string
  /** With it, the other side must present a certificate that this CA has signed. */
  readonly caFile?: string | undefined
}

/** Options of `embed`. `login` and `timeoutMs` apply to the returned client. */
export interface EmbedOptions extends Pick<ClientOptions, 'login' | 'timeoutMs'> {
  /** The member's directory, which is created if it is missing. */
  readonly dataDir: string
  /** The member's name in its cluster. Default: `default`. */
  readonly name?: string | undefined
  /** The peer URL of each member by its name, including this one's. Default: this member alone. */
  readonly cluster?: Readonly<Record<string, string>> | undefined
  /** Whether a first start joins a running cluster, to which this member has been added. */
  readonly join?: boolean | undefined
  /** Where the other members reach this one. Default: its URL in `cluster`, or else no port. */
  readonly peerUrl?: string | undefined
  /** For `https` peer URLs, with `caFile`. The certificate serves both to listen and to connect. */
  readonly peerTls?: EmbedTlsFiles | undefined
  /** Where other programs, such as etcdctl, reach this member. Default: no port. */
  readonly clientUrl?: string | undefined
  /** For an `https` client URL. */
  readonly clientTls?: EmbedTlsFiles | undefined
  /** All other settings. A flag overrides what the options above imply. */
  readonly flags?: EmbedFlags | undefined
  /** Gets the lines from the flag `log-level` up, which is `info` by default. Default: no log. */
  readonly log?: EmbedLog | undefined
  /** Cancels the start. It has no effect once the member has started. */
  readonly signal?: AbortSignal | undefined
}

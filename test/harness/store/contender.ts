import { readFileSync } from 'node:fs'
import { basename } from 'node:path'
import { etcdVersion } from '../../../src/verify/chaos/usage.ts'
import { MAIN } from '../../../src/os/program/program-path.ts'

/** One of the compared servers. All run with the same flags and their own defaults. */
export interface Contender {
  readonly name: string
  /** The version that the server reports. */
  readonly version: string
  /** The program and its first arguments. URL and data directory flags are appended. */
  readonly command: readonly [program: string, ...args: string[]]
  /** Changes the whole command line of a member. Members are numbered from 0. */
  readonly adapt?: (command: readonly string[], at: number) => readonly string[]
  /** Whether it is stopped gracefully instead of killed, so that it can write a profile. */
  readonly isProfiled?: boolean
}

const PACKAGE = new URL('../../../package.json', import.meta.url)

/** Keelson from this checkout. */
export function keelson(...flags: readonly string[]): Contender {
  const { version } = JSON.parse(readFileSync(PACKAGE, 'utf8')) as { version: string }
  return { name: 'keelson', version, command: keelsonCommand('server', ...flags) }
}

/** The same server with more flags. */
export function withFlags(contender: Contender, flags: readonly string[]): Contender {
  return { ...contender, command: [...contender.command, ...flags] }
}

/** The same Keelson, run by a Node with these flags. */
export function withNodeFlags(contender: Contender, flags: readonly string[]): Contender {
  const [node, ...args] = contender.command
  return { ...contender, command: [node, ...flags, ...args], isProfiled: flags.length > 0 }
}

/** A command line of `keelson` from this checkout. */
export function keelsonCommand(...args: readonly string[]): Contender['command'] {
  return [process.execPath, MAIN, ...args]
}

/** Another command of a Keelson server that has no flags of its own. */
export function commandOf(
  { command }: Contender,
  ...args: readonly string[]
): Contender['command'] {
  const [node, ...rest] = command
  return [node, ...rest.slice(0, -1), ...args]
}

/**
 * The command of `keelson`, of an older build (`keelson-COMMIT` or its `main.js`), or of an etcd.
 */
export function serverCommand(kind: string): Contender['command'] {
  if (kind === 'keelson') return keelsonCommand('server')
  if (kind.endsWith('.js')) return [process.execPath, kind, 'server']
  return basename(kind).startsWith('keelson-') ? [kind, 'server'] : [kind]
}

/** The etcd at `binary`, or undefined if it does not run. */
export function etcd(binary: string): Contender | undefined {
  const version = etcdVersion(binary)
  return version === undefined ? undefined : { name: 'etcd', version, command: [binary] }
}

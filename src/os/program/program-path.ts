import { packageFile } from '../../base/packages/index.ts'

/** The script of the `keelson` command, with which one process starts another. */
export const MAIN: string = packageFile('dist/src/cli/main.js')

/** The internal `keelson` command that makes sockets in the LAN of `keelson up`. */
export const SOCKET_MAKER_COMMAND = '__sockets'

/** The internal `keelson` command that serves a node's DNS between two agents. */
export const DNS_STAND_IN_COMMAND = '__dns'

/** The internal `keelson` command that prints the faults of a machine's cluster as JSON. */
export const FAULTS_COMMAND = '__faults'

/**
 * The variables for Keelson's servers. glibc would give each thread an arena, and keep there what
 * the thread has freed. It reads the limit only when a process starts.
 */
export const SERVER_ENV = { MALLOC_ARENA_MAX: '1' } as const

import { fileURLToPath } from 'node:url'

/** The script of the `keelson` command, with which one process starts another. */
export const MAIN: string = fileURLToPath(new URL('../cli/main.js', import.meta.url))

/** The internal `keelson` command that makes sockets in the LAN of `keelson up`. */
export const SOCKET_MAKER_COMMAND = '__sockets'

/** The internal `keelson` command that serves a node's DNS between two agents. */
export const DNS_STAND_IN_COMMAND = '__dns'

import type { IncomingMessage } from 'node:http'
import { isIP } from 'node:net'
import { RegistryError } from './registry-error.ts'

/**
 * Refuses what a web page can make a browser send, since the registry has no login: a request
 * from another origin, or for a host name that the page has pointed at this machine.
 */
export function assertNotFromWeb({ headers }: IncomingMessage, ownHosts: readonly string[]): void {
  const { host = '', origin } = headers
  if (origin !== undefined || (headers['sec-fetch-site'] ?? 'none') !== 'none') {
    throw new RegistryError('DENIED', 'requests from web pages are refused')
  }
  const name = host.replace(/:\d+$/, '').replace(/^\[(.*)\]$/, '$1')
  if (name === 'localhost' || isIP(name) !== 0 || ownHosts.includes(host)) return
  throw new RegistryError('DENIED', 'address the registry as localhost or by its IP address')
}

/** Refuses a connection that did not arrive on a loopback address. */
export function assertLoopback({ socket }: IncomingMessage): void {
  if (/^(?:::1$|(?:::ffff:)?127\.)/.test(socket.localAddress ?? '')) return
  throw new RegistryError('DENIED', 'the registry accepts changes only on the loopback address')
}

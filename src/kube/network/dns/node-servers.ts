// The name servers of the node's host, to which the cluster's DNS forwards outside names.
import { isDeepStrictEqual } from 'node:util'
import type { Clock } from '../../../base/index.ts'

const RESOLVED_STUB = '127.0.0.53'
/** Queries may be frequent, and the files change seldom. */
const REREAD_MS = 2000

/** Lists the servers behind the stub of systemd-resolved. */
export const RESOLVED_SERVERS_FILE = '/run/systemd/resolve/resolv.conf'

/** Each server is `IP` or `IP:PORT`. */
export interface NodeNameServers {
  readonly upstreams: readonly string[]
  /** The servers that systemd-resolved asks, if `upstreams` leads to it. */
  readonly behindResolved?: readonly string[] | undefined
}

/** `listed` has the servers of the host's resolv.conf, and `ofResolved` those of its own file. */
export function nodeNameServersOf(
  listed: readonly string[],
  ofResolved: readonly string[],
): NodeNameServers {
  const usesResolved = listed.includes(RESOLVED_STUB) && ofResolved.length > 0
  return { upstreams: listed, behindResolved: usesResolved ? ofResolved : undefined }
}

/**
 * systemd-resolved looks these names up only in /etc/hosts and by multicast. Routers and company
 * networks serve them by DNS, and CoreDNS finds them there.
 */
export function isWithheldByResolved(name: string): boolean {
  return !name.includes('.') || name.toLowerCase().endsWith('.local')
}

/**
 * Wraps `read`, because DHCP clients, VPNs and administrators change the servers. The result stays
 * the same object while the servers stay the same.
 */
export function followingChanges(clock: Clock, read: () => NodeNameServers): () => NodeNameServers {
  let servers = read()
  let readAt = clock.now()
  return () => {
    if (clock.now() - readAt < REREAD_MS) return servers
    readAt = clock.now()
    const fresh = read()
    // A file is empty for a moment while a network manager restarts. Clients would remember the
    // NXDOMAIN that follows from having no server.
    if (fresh.upstreams.length > 0 && !isDeepStrictEqual(fresh, servers)) servers = fresh
    return servers
  }
}

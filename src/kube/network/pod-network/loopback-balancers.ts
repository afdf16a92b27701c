// `keelson up` gives load balancers addresses of the host's loopback. In a node or a pod such an
// address would mean its own loopback. A longer prefix than 127.0.0.0/8 leads to the service proxy.
import { errorText, type Log } from '../../../base/index.ts'
import { LOOPBACK_BALANCER_CIDR as CIDR } from '../../api/objects/cloud.ts'
import { runProgram } from '../../../os/index.ts'
import type { NodeNetworkDeps } from '../host/host-network-drift-monitor.ts'
import { query } from '../iproute.ts'
import { chain, transact } from '../nft.ts'

const TABLE = 'bridge keelson-loopback'

/** The setting by which a pod accepts replies from a loopback address. */
export const LOOPBACK_SYSCTLS = { 'net.ipv4.conf.all.route_localnet': '1' } as const

/**
 * Lets the node reach these addresses, and keeps its pods out of each other's loopback, which
 * {@link LOOPBACK_SYSCTLS} would open (CVE-2020-8558). Resolves with whether pods may have them.
 */
export async function prepareLoopbackBalancers(nodeIp: string, log: Log): Promise<boolean> {
  try {
    await Promise.all([writeTable(), addRoute(nodeIp)])
    return true
  } catch (error) {
    log.warn(`pods cannot reach load balancers in ${CIDR}`, { error: errorText(error) })
    return false
  }
}

/** Puts back what {@link prepareLoopbackBalancers} has made, until the signal aborts. */
export function keepLoopbackBalancers(deps: NodeNetworkDeps, nodeIp: string): void {
  const lost = new Set<string>()
  const requestSync = deps.host.syncOnDemand('the path to load balancers', async () => {
    for (const table of await findLost([TABLE])) lost.add(`table ${table}`)
    if (lost.size > 0) await writeTable()
    deps.host.reportRestored([...lost])
    lost.clear()
    if ((await query('ip', 'route', 'show', 'table', 'local', CIDR)).length > 0) return
    await addRoute(nodeIp)
    deps.host.reportRestored([`route ${CIDR}`])
  })
  const findLost = deps.host.watchTables(requestSync)
  deps.host.watchLinks(
    (event) => event.includes(CIDR) || event.includes(` ${nodeIp}/`),
    requestSync,
  )
}

/** The usual source, 127.0.0.1, could not leave the node for an endpoint. */
async function addRoute(nodeIp: string): Promise<void> {
  await runProgram(['ip', 'route', 'replace', 'local', CIDR, 'dev', 'lo', 'src', nodeIp])
}

function writeTable(): Promise<void> {
  const rules = [
    // A tag would hide the packet from the other rules, and the receiver ignores the tag 0.
    'ether type { 8021q, 8021ad } drop',
    'ip saddr 127.0.0.0/8 drop',
    `ip daddr 127.0.0.0/8 ip daddr != ${CIDR} drop`,
  ]
  const hook = ' { type filter hook prerouting priority -300; }'
  const fresh = ['add', 'delete', 'add'].map((verb) => `${verb} table ${TABLE}`)
  return transact([...fresh, ...chain(TABLE, 'prerouting', rules, hook)])
}

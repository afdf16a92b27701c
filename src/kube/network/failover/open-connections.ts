// Only the node that took a connection's first packet knows its endpoint. So when an address moves
// between living nodes, the new holder passes the packets of older connections to the former one.
import { chain, transact } from '../nft.ts'

/** It takes a packet to a pod of any node, and keeps a stray one from going back and forth. */
const HOPS = 4
const HOOK = ' { type filter hook prerouting priority -150; }'

/** Passes the older TCP connections to an address on to the node at `former`, or to none. */
export function passOpenConnections(address: string, former?: string): Promise<void> {
  const table = `ip keelson-moved-${address}`
  const older = `ip daddr ${address} tcp flags & syn == 0 ct state new,invalid`
  const rule = `${older} ip ttl > ${HOPS} ip ttl set ${HOPS} dup to ${former} drop`
  const rules = [`add table ${table}`, ...chain(table, 'prerouting', [rule], HOOK)]
  return transact([`add table ${table}`, `delete table ${table}`, ...(former ? rules : [])])
}

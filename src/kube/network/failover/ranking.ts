// Which node holds a load balancer's address. Each node decides that alone. Pure.
import { createHash } from 'node:crypto'
import { compareText } from '../../api/objects/resource.ts'
import { PEER_HEALTH_EFFECTS, type PeerNodeHealth } from './peer-node-health-table.ts'

/** A node with a ready endpoint, which `externalTrafficPolicy: Local` needs. */
export interface FloatingIpCandidateNode {
  readonly name: string
  readonly health: PeerNodeHealth
  readonly isCordoned: boolean
}

/** The node that should hold an address. */
export interface FloatingIpHolderChoice {
  readonly holder: string | undefined
  /** The nodes that would come first if they were trusted. */
  readonly passed: readonly FloatingIpCandidateNode[]
}

/** By rendezvous hashing, nodes with one view agree, and few addresses move when endpoints do. */
export function chooseHolder(
  address: string,
  candidates: readonly FloatingIpCandidateNode[],
): FloatingIpHolderChoice {
  const hashOf = (name: string): number =>
    createHash('sha256').update(`${address} ${name}`).digest().readUint32BE()
  const ranked = candidates
    .map((one) => ({ ...one, order: Number(one.isCordoned) * 2 ** 32 + hashOf(one.name) }))
    .toSorted((a, b) => a.order - b.order || compareText(a.name, b.name))
  const ranks: number[] = ranked.map(({ health }) => PEER_HEALTH_EFFECTS[health].rank)
  const at = ranks.indexOf(Math.min(...ranks))
  return { holder: ranked[at]?.name, passed: ranked.slice(0, at) }
}

// An agent's first rules come before its first probes. Without this file, they would send traffic
// to the dead nodes that the last agent has avoided.
import { rm, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { unlessThrown } from '../../../base/index.ts'
import { textOrEmpty } from '../../../os/index.ts'
import { parseSubnet } from '../subnets.ts'
import {
  isUnreachable,
  type PeerNodeHealth,
  type PeerNodeHealthTable,
} from './peer-node-health-table.ts'

const FILE = 'silent-peers.json'

interface SavedSilentNode {
  readonly name: string
  /** The file of earlier releases has this name for it. */
  readonly standing: PeerNodeHealth
  readonly hops: readonly { readonly cidr: string; readonly via: string | undefined }[]
}

/**
 * Takes over the peers that the last agent could not reach, and keeps them for the next. After a
 * boot the list is too old. A file that is lost or damaged costs only the second that probes need.
 */
export function rememberSilentPeers(peerHealth: PeerNodeHealthTable, dir: string): void {
  const path = join(dir, FILE)
  if (peerHealth.presence !== 'starting') {
    unlessThrown(() => restore(peerHealth, JSON.parse(textOrEmpty(path)) as SavedSilentNode[]))
  }
  let saved = Promise.resolve()
  const write = (): Promise<void> => {
    const peers = savedPeersOf(peerHealth)
    return peers.length > 0 ? writeFile(path, JSON.stringify(peers)) : rm(path, { force: true })
  }
  const save = (): void => {
    saved = saved.then(write).catch(() => undefined)
  }
  peerHealth.subscribe(save)
  save()
}

function savedPeersOf(peerHealth: PeerNodeHealthTable): readonly SavedSilentNode[] {
  return peerHealth.unreachable.map(({ name, hops }) => ({
    name,
    standing: peerHealth.of(name),
    hops: hops.map(({ subnet, via }) => ({ cidr: subnet.cidr, via })),
  }))
}

function restore(peerHealth: PeerNodeHealthTable, peers: readonly SavedSilentNode[]): void {
  for (const peer of peers.filter(({ standing }) => isUnreachable(standing))) {
    const hops = peer.hops.flatMap(({ cidr, via }) => {
      const subnet = parseSubnet(cidr)
      return subnet ? { subnet, via } : []
    })
    peerHealth.set({ name: peer.name, hops }, peer.standing)
  }
}

/**
 * local-volumes/keeper: what a node does for a VolumePlacement. It reaches its disk, its pods and
 * other nodes only through these interfaces, so the simulator runs the same code.
 */
import type { PlacementSpec, VolumePlacement } from '../../../api/objects/volume-placement.ts'
import type { ClientDeps } from '../../../client/deps.ts'
import type { EventDraft } from '../../../client/events.ts'
import type { Peer, VolumeFiles } from '../engines/volume-files.ts'
import type { Fence } from '../fence/fence.ts'

/** What the keeper of one volume works with. */
export interface KeeperParts extends Omit<ClientDeps, 'client'> {
  readonly nodeName: string
  readonly files: VolumeFiles
  readonly guard: Fence
  readonly peerOf: (placement: VolumePlacement, signal: AbortSignal) => Peer
  readonly read: () => Promise<VolumePlacement | undefined>
  /** Stores the status, unless the object has changed. */
  readonly write: (placement: VolumePlacement) => Promise<VolumePlacement>
  /** Records an Event on the claim. */
  readonly tell: (spec: PlacementSpec, event: EventDraft) => void
}

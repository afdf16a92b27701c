/**
 * local-volumes/keeper: what a node does for a VolumePlacement. It reaches its disk, its pods and
 * other nodes only through these interfaces, so the simulator runs the same code.
 */
import type { Readable, Writable } from 'node:stream'
import type {
  DataRewind,
  NodeReport,
  PlacementSpec,
  VolumePlacement,
} from '../../../api/objects/volume-placement.ts'
import type { ClientDeps } from '../../../client/deps.ts'
import type { EventDraft } from '../../../client/events.ts'
import type { Fence } from '../fence/fence.ts'

/** What a node has of a volume. */
export interface Holdings extends Pick<NodeReport, 'has' | 'aside' | 'isShort' | 'history'> {
  /** The epoch of the files. Those that were provisioned or restored have none yet. */
  readonly stamp?: string | undefined
  /** The newest snapshot. */
  readonly point?: string | undefined
}

/** Files that a failover has displaced. */
export interface Displaced {
  readonly path: string
  /** How long they were written after the snapshot with which the failover went on. */
  readonly seconds: number | undefined
}

/** The two ends of a program that copies bytes. */
export interface Pipes {
  readonly from: Readable
  readonly to: Writable
}

/** A holder's request to its receiver. `renew` is the keeper's, and the others are an engine's. */
export interface PeerRequest {
  readonly verb: string
  /** It comes from another node, so each field must be checked. */
  readonly args?: Readonly<Record<string, unknown>>
}

/** The receiver, as its holder calls it. */
export interface Peer {
  call(request: PeerRequest, timeoutMs?: number): Promise<unknown>
  /** Joins a program here with the one that the request starts there, until that has ended. */
  pipe(request: PeerRequest, pipes: Pipes): Promise<void>
  /** All that {@link pipe} has sent. */
  readonly sentBytes: number
}

/** One volume on one node's disk. Each change is durable when it resolves, and can be repeated. */
export interface VolumeFiles {
  holdings(): Promise<Holdings>
  /** Whether no pod has the files, and none is about to get them. */
  isUnused(): Promise<boolean>
  stamp(epoch: string): Promise<void>
  /** Makes the files of an epoch from the copy, or from a snapshot. Rejects if there is none. */
  adopt(spec: PlacementSpec, rewind: DataRewind | undefined): Promise<void>
  /** Brings the receiver up to date. With `finalFor`, it may begin that epoch with what it has. */
  send(peer: Peer, finalFor: string | undefined, signal: AbortSignal): Promise<void>
  /** Rejects unless this node can receive the volume. */
  prepare(spec: PlacementSpec): Promise<void>
  serve(request: PeerRequest, signal: AbortSignal, pipes?: Pipes): Promise<unknown>
  /** Keeps the present state as that of a time, unless the history has it already. */
  remember?(time: number): Promise<void>
  /** Drops the snapshots that are too old or take too much room, but not that of `pinned`. */
  forget?(pinned: number | undefined): Promise<void>
  removeFiles(): Promise<void>
  /** Takes the files out of use. They are deleted only if they equal the snapshot `point`. */
  setAside(point: string | undefined): Promise<Displaced | undefined>
  removeCopy(): Promise<void>
  removeAside(): Promise<void>
}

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

import type { LoadStep } from './history.ts'
import type { LimitsInForce } from './load-ledger.ts'
import type { LaggingWatchRow } from './watches.ts'

/** The log's latest syncs. */
export interface DiskReport {
  readonly syncs: number
  readonly medianMs: number
  readonly longestMs: number
  readonly stalledMs: number
}

/** Another member, as the reporting one sees it. Only a leader knows how far it is behind. */
export interface PeerReport {
  /** In decimal, since a report travels as JSON. */
  readonly id: string
  readonly isUp: boolean
  readonly roundTripMs: number
  readonly behindEntries: number
  readonly behindMs: number
}

/** What one member knows of its load. Members send it to each other as JSON. */
export interface MemberLoadReport {
  readonly coveredMs: number
  readonly steps: readonly LoadStep[]
  /** The open watches, as a step that has no other measure. */
  readonly watches: LoadStep
  readonly lagging: readonly LaggingWatchRow[]
  readonly isLeader: boolean
  readonly queuedWrites: number
  readonly disk: DiskReport
  readonly peers: readonly PeerReport[]
  readonly dbSizeInUse: number
  readonly quotaBytes: number
  readonly limits: LimitsInForce
}

/** A member of the cluster, and its report or why it gave none. */
export interface MemberLoadAnswer {
  readonly id: bigint
  readonly name: string
  readonly report?: MemberLoadReport
  readonly error?: string
}

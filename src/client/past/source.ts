import type { BackupPlace } from '../../proto/index.ts'
import type { RequestOptions } from '../calls/retrying-caller.ts'
import type { KeyValue } from '../key-value.ts'
import type { KeySpan } from '../keys.ts'
import type { RevisionBatch } from '../revision-batcher.ts'
import type { HistoryPoint } from './point.ts'

/** The changes of one revision, each with the key's previous value. */
export interface StampedRevision extends RevisionBatch {
  /** In Unix milliseconds. Undefined if etcd or a Keelson before 0.6.0 wrote the revision. */
  readonly time: number | undefined
  /** Undefined without auth, and for the deletes of a lease that expired. */
  readonly user: string | undefined
}

/** The history of one span of keys, in the store or in a copy of it. */
export interface KeyHistorySource {
  /** The oldest revision that can be read. */
  readonly first: number
  /** The newest one. */
  readonly last: number
  /** The keys at a revision, in key order and in pages that are not empty. */
  keysAt(revision: number): AsyncIterable<readonly KeyValue[]>
  /** The changes after one revision and up to another, the oldest first. */
  changes(after: number, until: number): AsyncIterable<StampedRevision>
  /** When a revision was written. */
  timeOf(revision: number): Promise<number | undefined>
}

/** A part of an archive that has every revision from `first` to `last`. */
export interface ArchivedKeys extends KeyHistorySource {
  /**
   * The revision up to which this is the store's own history, and 0 for that of another store.
   * Default: all of it is the store's.
   */
  readonly sharedUntil?: number
  /** The last revision at or before a time, or else the first later point that is known. */
  revisionAt(time: number): number | HistoryPoint | undefined
  close(): Promise<void>
}

/** A time in Unix milliseconds, or a revision. */
export type ArchivePoint = { readonly time: number } | { readonly revision: number }

/** History that is kept outside the store, such as in its backups. */
export interface KeyArchive {
  /**
   * Opens the history from one point to another. The part may begin later, where the archive
   * begins, and may end earlier, at a gap. A call from that end gives the part after the gap.
   */
  open(span: KeySpan, from: ArchivePoint, to: ArchivePoint): Promise<ArchivedKeys>
}

/** Where a store saves its backups, and its cluster id. */
export type StoreBackups = BackupPlace & { readonly clusterId: bigint }

/**
 * Finds the archive for a point. `backups` is undefined unless the store saves any, has compacted
 * anything, and the user is root.
 */
export type KeyArchiveFinder = (
  backups: StoreBackups | undefined,
  from: ArchivePoint,
) => Promise<KeyArchive | undefined>

/** Options of the calls that read the past. `timeoutMs` limits each request, not the whole call. */
export interface PastOptions extends RequestOptions {
  /** Supplies the history that the store lacks, and by default is called only then. */
  readonly archive?: KeyArchiveFinder | undefined
  /** Reads `archive` even if the store has the point. Set it for an archive that the user names. */
  readonly isArchiveNamed?: boolean | undefined
}

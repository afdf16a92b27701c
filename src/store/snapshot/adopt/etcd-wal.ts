import {
  codec,
  EntryType,
  type Entry,
  type Metadata,
  type WalSnapshot,
} from '../../../proto/index.ts'
import { unreadable } from './errors.ts'
import { RecordType, walRecords } from './wal-records.ts'

const entryCodec = codec('raftpb.Entry')

/** A place where etcd went back in its log and overwrote the entries from `index` on. */
interface EtcdWalOverwrite {
  /** How many entry records precede it. */
  readonly after: number
  readonly index: number
}

/** What one pass over etcd's WAL finds. It holds no entries but the membership changes. */
export interface EtcdWalSummary {
  readonly segments: readonly string[]
  readonly identity: Metadata
  /** The highest term that the member has seen. */
  readonly term: number
  readonly lastIndex: number
  /** The Raft snapshots that the WAL mentions, oldest first. */
  readonly snapshots: readonly WalSnapshot[]
  /** The membership changes that were not overwritten, in log order. */
  readonly confChanges: readonly Entry[]
  readonly overwrites: readonly EtcdWalOverwrite[]
  /** The offset after the last record of the last segment. */
  readonly end: number
}

/** Reads and checks all of a WAL. Throws `unreadable`. */
export function scanWal(
  segments: readonly string[],
  onIndex: (index: number) => void,
): EtcdWalSummary {
  let identity: Metadata | undefined
  let term = 0
  let lastIndex = 0
  let entries = 0
  let end = 0
  let confChanges: Entry[] = []
  const snapshots: WalSnapshot[] = []
  const overwrites: EtcdWalOverwrite[] = []
  const overwrite = (index: number): void => {
    overwrites.push({ after: entries, index })
    confChanges = confChanges.filter(({ Index }) => Index < index)
  }
  for (const record of walRecords(segments)) {
    end = record.end
    switch (record.type) {
      case RecordType.entry: {
        const entry = entryCodec.decode(record.data)
        if (entry.Index <= lastIndex) overwrite(entry.Index)
        if (entry.Type !== EntryType.EntryNormal) confChanges.push(entry)
        entries += 1
        lastIndex = entry.Index
        term = Math.max(term, entry.Term)
        onIndex(lastIndex)
        break
      }
      case RecordType.hardState:
        term = Math.max(term, codec('raftpb.HardState').decode(record.data).term)
        break
      case RecordType.metadata:
        identity = codec('etcdserverpb.Metadata').decode(record.data)
        break
      case RecordType.snapshot:
        snapshots.push(codec('walpb.WalSnapshot').decode(record.data))
        break
      case RecordType.crc:
        break
      default:
        throw unreadable(`its WAL has a record of the unknown type ${record.type}`)
    }
  }
  if (identity === undefined) throw unreadable('its WAL does not name its member')
  return { segments, identity, term, lastIndex, snapshots, confChanges, overwrites, end }
}

/**
 * The log after index `applied`, without the entries that were overwritten. Throws `unreadable`
 * where an entry is missing.
 */
export function* entriesAfter(wal: EtcdWalSummary, applied: number): Generator<Entry, void, void> {
  if (wal.lastIndex <= applied) return
  const snapshot = wal.snapshots.at(-1)
  let next = applied + 1
  let seen = 0
  for (const { type, data } of walRecords(wal.segments)) {
    if (type !== RecordType.entry) continue
    seen += 1
    const entry = entryCodec.decode(data)
    if (entry.Index <= applied) continue
    if (wal.overwrites.some(({ after, index }) => after >= seen && index <= entry.Index)) continue
    // A snapshot from a later leader discards the follower's log, but leaves it in the file.
    if (snapshot !== undefined && entry.Index > snapshot.index && entry.Term < snapshot.term)
      continue
    if (entry.Index !== next)
      throw unreadable(`entry ${next} is in neither its database nor its WAL`)
    next += 1
    yield entry
  }
}

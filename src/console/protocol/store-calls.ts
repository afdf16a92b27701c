/** Bytes as a string of one character per byte. Such strings sort as the store sorts keys. */
export type ByteString = string

/** A member's or a lease's id in hexadecimal digits, as etcdctl prints it. */
export type HexId = string

/** An alarm that is raised. */
export interface ConsoleStoreAlarm {
  readonly member: HexId
  readonly type: 'NOSPACE' | 'CORRUPT'
}

/** What a member says about itself. */
export interface ConsoleMemberStatus {
  /** Missing while the member knows no leader. */
  readonly leader?: HexId | undefined
  readonly term: number
  readonly version: string
  readonly revision: number
  readonly appliedIndex: number
  /** The size that counts toward the quota. */
  readonly sizeBytes: number
  readonly quotaBytes?: number | undefined
}

/** A member's work between its last two readings of `/metrics`. Latencies are 99th percentiles. */
export interface MemberRates {
  readonly requestsPerSecond?: number | undefined
  readonly syncMs?: number | undefined
  readonly requestMs?: number | undefined
}

/** A member at one moment. It has a `report`, or else the `problem` that prevents one. */
export interface ConsoleMemberSample {
  readonly id: HexId
  /** Empty until the member has started once. */
  readonly name: string
  readonly url?: string | undefined
  readonly isLearner: boolean
  readonly report?: ConsoleMemberStatus | undefined
  readonly problem?: string | undefined
  readonly rates?: MemberRates | undefined
}

/** The `Finding` of kube/health on the wire. The protocol imports nothing. */
export interface ConsoleHealthFinding {
  readonly check: string
  readonly level: 'ok' | 'warning' | 'failure'
  readonly code: string
  readonly message: string
  readonly remedy?: string
}

/** A voting member, and whether it answers and has a leader. */
export interface VotingMemberHealth {
  readonly name: string
  readonly isUp: boolean
}

/** All members at one moment. Times are milliseconds since the epoch. */
export interface AllMembersSample {
  readonly time: number
  /** When the members' `rates` were last renewed; 0 before that. */
  readonly ratesTime: number
  readonly members: readonly ConsoleMemberSample[]
  readonly alarms: readonly ConsoleStoreAlarm[]
}

/** A key, or with a `count` the folder of all keys that begin with `key`, which ends in `/`. */
export interface KeyTreeEntry {
  readonly key: ByteString
  readonly count?: number
}

/** The part of the keys with a prefix that lies in `[from, until)`. */
export interface KeyFolderSpan {
  readonly prefix: ByteString
  readonly from: ByteString
  readonly until?: ByteString | undefined
}

/** The first entries of a {@link KeyFolderSpan}. The rest begins at `next`. */
export interface KeyFolderPage {
  readonly entries: readonly KeyTreeEntry[]
  readonly next?: ByteString | undefined
}

/** One version of a key. */
export interface ConsoleKeyVersion {
  readonly createRevision: number
  readonly modRevision: number
  readonly version: number
  readonly lease?: HexId | undefined
  /** A revision to read this version at. Its `modRevision` may be compacted already. */
  readonly readAt: number
  /** In base64, if it was asked for. */
  readonly value?: string | undefined
}

/** Versions of a key, the newest first, and what lies before the last one. */
export interface KeyHistory {
  readonly versions: readonly ConsoleKeyVersion[]
  readonly end: 'created' | 'compacted' | 'more'
}

/** A lease. Times are in seconds. */
export interface ConsoleStoreLeaseInfo {
  readonly ttl: number
  readonly grantedTtl: number
  /** The first attached keys, and the number of all, if they were asked for. */
  readonly keys: readonly ByteString[]
  readonly keyCount: number
  /** Names the set of all attached keys to `store.revoke`. */
  readonly keysDigest: string
}

/** Keys that a user may read. `end` is as in etcd: empty for one key, a zero byte for no end. */
export interface ReadableKeyRange {
  readonly key: ByteString
  readonly end: ByteString
}

interface KeyCallParams {
  readonly key: ByteString
}

/** A write happens only if the key's `modRevision` is this one; 0 means that it must not exist. */
interface CompareAndSwapParams extends KeyCallParams {
  readonly modRevision: number
}

/** The calls that go to the store, other than those for the past of a prefix and for load. */
export interface ConsolePresentStoreCalls {
  /** A sample about every second, and rarely once no such call has started for a minute. */
  'store.members': { params: null; item: AllMembersSample }
  'store.votes': { params: null; item: readonly VotingMemberHealth[] }
  'store.findings': { params: null; item: readonly ConsoleHealthFinding[] }
  'store.disarm': { params: ConsoleStoreAlarm; item: null }

  /** At a revision, or by default at the newest. */
  'store.folder': {
    params: KeyFolderSpan & { readonly revision?: number | undefined }
    item: KeyFolderPage
  }
  /** Batches of the keys that were created or deleted. Null, as at first, stands for any key. */
  'store.changes': { params: { readonly prefix: ByteString }; item: readonly ByteString[] | null }
  /** The ranges that a user's roles allow it to read. Null for a user with the role `root`. */
  'store.readable': { params: { readonly user: string }; item: readonly ReadableKeyRange[] | null }

  /** A key, at once and after changes; or once, at a revision. Null while it does not exist. */
  'store.key': {
    params: KeyCallParams & { readonly withValue: boolean; readonly revision?: number | undefined }
    item: ConsoleKeyVersion | null
  }
  /** The versions from the one at `revision` backward, without values. */
  'store.history': { params: KeyCallParams & { readonly revision: number }; item: KeyHistory }
  /** The value at a revision, in base64. */
  'store.value': { params: KeyCallParams & { readonly revision: number }; item: string }
  /** Whether the value, given in base64, was written. The key keeps its lease. */
  'store.put': { params: CompareAndSwapParams & { readonly value: string }; item: boolean }
  /** Whether the key was deleted. */
  'store.delete': { params: CompareAndSwapParams; item: boolean }

  /** All leases, sorted. */
  'store.leases': { params: null; item: readonly HexId[] }
  /** Null if there is no such lease. */
  'store.lease': {
    params: { readonly id: HexId; readonly withKeys: boolean }
    item: ConsoleStoreLeaseInfo | null
  }
  /** Whether the lease was revoked. It is not if its keys are no longer those of the digest. */
  'store.revoke': { params: { readonly id: HexId; readonly keysDigest: string }; item: boolean }
}

import type { ByteString } from './store-calls.ts'

/** The revision at a time. All times are Unix milliseconds, by the store's clock. */
export interface StoreRevisionAtTime {
  readonly revision: number
  /** It is later than `asked` if the store cannot tell the revision at that time. */
  readonly time: number
  readonly asked: number
  readonly oldest: number
  readonly now: number
}

/** What a revision or a rewind does to one key. */
export interface KeyDifference {
  readonly type: 'create' | 'update' | 'delete'
  /** Only its start if `isKeyCut`. */
  readonly key: ByteString
  readonly isKeyCut: boolean
  /** The values around the first byte that differs. Absent for a secret, and for no value. */
  readonly before?: ValueExcerpt | undefined
  readonly after?: ValueExcerpt | undefined
}

/** A part of a value, and whether more comes before or after it. */
export interface ValueExcerpt {
  readonly bytes: ByteString
  readonly isStartCut: boolean
  readonly isEndCut: boolean
}

/** One revision's changes under a prefix. */
export interface RevisionOfKeys {
  readonly revision: number
  readonly time: number | undefined
  readonly user: string | undefined
  /** The first of `count`. */
  readonly keys: readonly KeyDifference[]
  readonly count: number
}

/** Revisions, the newest first, and what lies before the last one. */
export interface RevisionsOfKeys {
  readonly revisions: readonly RevisionOfKeys[]
  readonly end: 'start' | 'compacted' | 'more'
}

/** The plan of a rewind of keys. Its lists have only the first keys. */
export interface KeyRewindPlan {
  /** The revision that the plan starts from. A rewind to it undoes this one. */
  readonly plannedAt: number
  readonly counts: Readonly<Record<KeyDifference['type'] | 'leaseEnded', number>>
  readonly transactions: number
  readonly keys: readonly KeyDifference[]
  /** Keys that are left out, because their lease has ended. */
  readonly leaseEnded: readonly ByteString[]
}

/** What a rewind of keys has done. */
export interface KeyRewindOutcome {
  readonly rewound: number
  /** The first of `skippedCount` keys that the plan meant to write. */
  readonly skipped: readonly {
    readonly key: ByteString
    readonly reason: 'changed' | 'leaseEnded' | 'tooLarge'
  }[]
  readonly skippedCount: number
}

/** The keys to rewind, and the revision to go back to. */
export interface KeyRewindParams {
  readonly prefix: ByteString
  readonly revision: number
}

/** The calls that read the past of keys, and bring it back. */
export interface ConsoleKeyPastCalls {
  'store.revisionAt': {
    params: { readonly time: number } | { readonly agoMs: number }
    item: StoreRevisionAtTime
  }
  /** The last revisions that changed a prefix, after `since` and up to `until`. 0 is no limit. */
  'store.revisions': {
    params: { readonly prefix: ByteString; readonly since: number; readonly until: number }
    item: RevisionsOfKeys
  }
  'store.rewindPlan': { params: KeyRewindParams; item: KeyRewindPlan }
}

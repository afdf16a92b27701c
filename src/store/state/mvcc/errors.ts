import { KeelsonError } from '../../../base/index.ts'

/**
 * Why the store rejects a request. `damaged` means a corrupt record on disk; the other codes are
 * the caller's fault and change nothing. `server/` maps each to etcd's text.
 */
export type MvccErrorCode =
  | 'emptyKey'
  | 'keyNotFound'
  | 'valueProvided'
  | 'leaseProvided'
  | 'tooManyOps'
  | 'duplicateKey'
  | 'invalidSortOption'
  | 'compacted'
  | 'futureRevision'
  | 'leaseNotFound'
  | 'damaged'

const sentences: Readonly<Record<MvccErrorCode, string>> = {
  emptyKey: 'a key is empty',
  keyNotFound: 'the key whose value or lease is to be kept does not exist',
  valueProvided: 'a value is given together with ignore_value',
  leaseProvided: 'a lease is given together with ignore_lease',
  tooManyOps: 'the transaction has too many operations',
  duplicateKey: 'the transaction writes a key twice',
  invalidSortOption: 'the sort order or target is unknown',
  compacted: 'the revision is compacted',
  futureRevision: 'the revision is in the future',
  leaseNotFound: 'the lease does not exist',
  damaged: 'a stored record is damaged',
}

/** An error of the store. Its message never contains a key or a value. */
export class MvccError extends KeelsonError<MvccErrorCode> {
  constructor(code: MvccErrorCode, detail?: string) {
    super(code, detail === undefined ? sentences[code] : `${sentences[code]}: ${detail}`)
  }
}

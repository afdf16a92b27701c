import { partOf } from '../../api/json.ts'
import type { LeaderElectionTerm } from '../../client/transport.ts'
import { ApiError } from '../api-error.ts'
import type { ObjectReadWriter, ConditionalWriteResult } from './etcd-object-store.ts'
import type { StoredObject } from './stored-object.ts'

/** The storage path of Leases. */
export const LEASES = 'leases/'

/**
 * Makes the writes of a leader conditional on its Lease. Each transaction compares the revision of
 * the Lease itself, so a new holder fences the old one without knowing of fences.
 */
export class LeaderWriteFences {
  readonly #leases: ObjectReadWriter
  /** The last known version of each Lease that fences. A wrong one only costs another attempt. */
  readonly #known = new Map<string, Promise<StoredObject | undefined>>()

  /** `leases` is the store that holds the Leases. */
  constructor(leases: ObjectReadWriter) {
    this.#leases = leases
  }

  /** A store whose writes reject with a 503 unless the term lasts when they are applied. */
  during(term: LeaderElectionTerm, store: ObjectReadWriter): ObjectReadWriter {
    return {
      read: (path) => store.read(path),
      list: (below) => store.list(below),
      write: (path, seen, text, within = [], attachment) =>
        this.#guarded(term, (lease) =>
          store.write(path, seen, text, [...within, lease], attachment),
        ),
      remove: (path, seen, within = []) =>
        this.#guarded(term, (lease) => store.remove(path, seen, [...within, lease])),
    }
  }

  /**
   * A store for requests about Leases. Fenced writes wait for a renewal in flight, and then compare
   * its revision. On a slow store they would otherwise lose against one renewal after another.
   */
  noting(store: ObjectReadWriter): ObjectReadWriter {
    return {
      ...store,
      write: (path, ...change) => {
        const writing = store.write(path, ...change)
        if (this.#known.has(path)) {
          this.#known.set(
            path,
            writing.then(
              ({ stored }) => stored,
              () => undefined,
            ),
          )
        }
        return writing
      },
    }
  }

  async #guarded(
    term: LeaderElectionTerm,
    attempt: (lease: StoredObject) => Promise<ConditionalWriteResult>,
  ): Promise<ConditionalWriteResult> {
    const path = `${LEASES}kube-system/${term.lease}`
    for (;;) {
      const known = await this.#known.get(path)
      const lease = isIn(term, known) ? known : await this.#confirm(term, path)
      const result = await attempt(lease)
      if (result.type === 'done') return result
      if ((await this.#confirm(term, path)).revision === lease.revision) return result
    }
  }

  /** Reads the Lease, and rejects if the term is over. */
  async #confirm(term: LeaderElectionTerm, path: string): Promise<StoredObject> {
    const before = this.#known.get(path)
    const lease = await this.#leases.read(path)
    if (this.#known.get(path) === before) this.#known.set(path, Promise.resolve(lease))
    if (isIn(term, lease)) return lease
    // Not a conflict: after a create, clients take that to mean that the object exists.
    throw new ApiError('ServiceUnavailable', `${term.holder} has lost the Lease ${term.lease}`)
  }
}

function isIn(term: LeaderElectionTerm, lease: StoredObject | undefined): lease is StoredObject {
  if (lease === undefined) return false
  const { holderIdentity, acquireTime } = partOf(lease.keep(), 'spec')
  return holderIdentity === term.holder && acquireTime === term.acquireTime
}

import type { StoreIdentity } from '../../base/index.ts'
import type { ResponseHeader } from '../../proto/index.ts'
import { ClientError } from '../error.ts'
import type { ClientEndpoint } from './endpoint-selector.ts'
import { continuedBy, isKnownCluster, type Continuity, type KnownStore } from './known-store.ts'

/**
 * Ties the calls of one watch, lease, lock or copy to the store that answers the first of them,
 * which must be made alone. Once another store has answered, the bond is broken for good: each call
 * then throws ClientError `storeReplaced`.
 */
export class StoreBond {
  readonly #needed: Continuity
  readonly #breaking = new AbortController()
  /** Undefined until the first reply. */
  #known: KnownStore | undefined

  constructor(needed: Continuity) {
    this.#needed = needed
  }

  /** Aborts with the ClientError when the bond breaks. */
  get broken(): AbortSignal {
    return this.#breaking.signal
  }

  /** What a call that is sent now expects of the store. */
  expectation(endpoint: ClientEndpoint): KnownStore {
    this.broken.throwIfAborted()
    return this.#known ?? { identity: endpoint.store, clusterId: 0n, revision: 0 }
  }

  /** Takes the store that a member's refusal names. Returns if the bond goes on with that store. */
  refusedBy(found: StoreIdentity): void {
    if (this.#known === undefined) return
    const { identity } = this.#known
    const before = identity === undefined ? 'one without an identity' : identity.id
    this.#known =
      continuedBy(this.#known, found, this.#needed) ??
      this.#break(`it is now ${found.id}, which was ${found.origin}, and no longer ${before}`)
  }

  /** Takes the header of a reply to a call that was sent with `expected`. */
  answered(expected: KnownStore, header: ResponseHeader | undefined): void {
    const known = this.#known ?? expected
    const { clusterId = 0n, revision = 0 } = header ?? {}
    if (!isKnownCluster(known, clusterId)) {
      const ids = `${clusterId.toString(16)}, and no longer ${known.clusterId.toString(16)}`
      this.#break(`its cluster id is now ${ids}`)
    }
    this.#known = {
      identity: known.identity,
      clusterId: clusterId || known.clusterId,
      revision: Math.max(revision, known.revision),
    }
  }

  /**
   * Like `answered`, for a reply that the quorum has confirmed. Even a member that lags gives such
   * a reply every revision that was seen before the call.
   */
  confirmed(expected: KnownStore, header: ResponseHeader | undefined): void {
    this.answered(expected, header)
    if (!isBehind(header, expected)) return
    this.#break(`its revision has gone back from ${expected.revision} to ${header?.revision}`)
  }

  #break(why: string): never {
    this.#breaking.abort(new ClientError('storeReplaced', `the store was replaced: ${why}`))
    throw this.broken.reason
  }
}

/** Whether a reply has a revision, and a lower one than an earlier reply. */
export function isBehind(header: ResponseHeader | undefined, expected: KnownStore): boolean {
  const revision = header?.revision ?? 0
  return revision > 0 && revision < expected.revision
}

import { ROOT, type AuthStore, type RequestAuthor } from '../../state/auth/index.ts'
import type { Caller } from '../api.ts'

/** The caller of a request that the member itself makes with root permissions. */
export class RootCaller implements Caller {
  readonly author: RequestAuthor
  readonly #signal: AbortSignal

  constructor(signal: AbortSignal, auth: AuthStore) {
    this.#signal = signal
    this.author = { username: ROOT, authRevision: auth.revision }
  }

  get aborted(): boolean {
    return this.#signal.aborted
  }
}

/** The caller of the member's own background requests, which end only by timeout. */
export const BACKGROUND_CALLER: Caller = { aborted: false }

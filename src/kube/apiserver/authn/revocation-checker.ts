import { partOf } from '../../api/json.ts'
import { isRevoked, REVOCATIONS, type RevocationData } from '../../api/objects/revocations.ts'
import type { ConnectionAccessMonitor, ApiCallerConnectionInfo } from '../http/message.ts'
import type { WatchCacheContents } from '../storage/watch-cache-contents.ts'
import type { StoredObject } from '../storage/stored-object.ts'
import type { TokenAuthenticator } from './service-account-token-issuer.ts'

const PATH = `configmaps/${REVOCATIONS.namespace}/${REVOCATIONS.name}`

/** Knows which clients have lost their access, for new requests and for open connections. */
export class RevocationChecker implements ConnectionAccessMonitor {
  readonly #cache: Pick<WatchCacheContents, 'index' | 'listen'>
  readonly #readToken: TokenAuthenticator
  /** The token of each user's latest watch or stream on a connection. */
  readonly #tokens = new WeakMap<ApiCallerConnectionInfo, Map<string, string>>()
  #parsed: { readonly from: StoredObject; readonly data: RevocationData } | undefined

  /** `cache` holds the ConfigMaps. */
  constructor(cache: Pick<WatchCacheContents, 'index' | 'listen'>, readToken: TokenAuthenticator) {
    this.#cache = cache
    this.#readToken = readToken
  }

  /** Whether the client shows a revoked certificate. */
  refuses(peer: ApiCallerConnectionInfo): boolean {
    if (peer.type !== 'identified' || peer.certificate === undefined) return false
    const from = this.#cache.index.get(PATH)?.stored
    if (from === undefined) return false
    if (this.#parsed?.from !== from) this.#parsed = { from, data: partOf(from.read(), 'data') }
    return isRevoked(peer.certificate, this.#parsed.data)
  }

  /** Remembers that a watch or a stream rests on a token. */
  noteToken(peer: ApiCallerConnectionInfo, user: string, token: string): void {
    this.#tokens.getOrInsertComputed(peer, () => new Map<string, string>()).set(user, token)
  }

  async hasEnded(peer: ApiCallerConnectionInfo): Promise<boolean> {
    if (this.refuses(peer)) return true
    const tokens = [...(this.#tokens.get(peer)?.values() ?? [])]
    const users = await Promise.allSettled(tokens.map(this.#readToken))
    return users.some((user) => user.status === 'fulfilled' && user.value === undefined)
  }

  onChange(listener: () => void): () => void {
    return this.#cache.listen(PATH, listener)
  }
}

import { unlessAborted } from '../../base/index.ts'
import { method } from '../../proto/index.ts'
import { RpcError, type RpcCallOptions, type RpcChannel } from '../../rpc/calls/index.ts'

const authenticateMethod = method('etcdserverpb.Auth', 'Authenticate')

/** A user and password, which the client exchanges for tokens, or a ready-made token. */
export type Login =
  { readonly user: string; readonly password: string } | { readonly token: string }

type AuthTokenMetadata = ReadonlyMap<string, string>

const NOBODY: AuthTokenMetadata = new Map()

/** Users or roles changed between the two permission checks of a call. */
const OVERTAKEN = 'etcdserver: revision of auth store is old'
/** Errors that a new token can resolve. */
const OUTDATED = ['etcdserver: invalid auth token', OVERTAKEN, 'etcdserver: user name is empty']

/**
 * Whether a refused call may be retried unchanged, even by a client that cannot get a new token.
 */
export function isOvertaken(refusal: string): boolean {
  return refusal.includes(OVERTAKEN)
}

/** Obtains and caches the auth token that is sent with each call. */
export class Credentials {
  readonly #login: Login
  #metadata: Promise<AuthTokenMetadata> | undefined

  constructor(login: Login) {
    this.#login = login
  }

  /** Whether the client has logged in, or is doing so, and can do so again. */
  get hasOwnToken(): boolean {
    return this.#metadata !== undefined && !('token' in this.#login)
  }

  /** Resolves with the call metadata. Rejects with an RpcError if the login fails. */
  metadata(
    channel: RpcChannel,
    { signal, ...options }: RpcCallOptions,
  ): Promise<AuthTokenMetadata> {
    if (this.#metadata === undefined) {
      // Other calls wait for the same login, so this call's signal must not end it.
      const asked = this.#authenticate(channel, options)
      this.#metadata = asked
      asked.catch(() => {
        if (this.#metadata === asked) this.#metadata = undefined
      })
    }
    if (signal === undefined) return this.#metadata
    return unlessAborted(this.#metadata, signal).catch((error: unknown) => {
      throw signal.aborted ? new RpcError('Canceled', 'context canceled') : error
    })
  }

  /** Whether the call may be retried with a new token. If so, drops the cached token. */
  renews(error: unknown): boolean {
    if (!(error instanceof RpcError) || !this.mayRenew(error.message)) return false
    this.forget()
    return true
  }

  /** Whether a new token may resolve the error whose text contains `refusal`. */
  mayRenew(refusal: string): boolean {
    return !('token' in this.#login) && OUTDATED.some((text) => refusal.includes(text))
  }

  /** Drops the cached token, so that the next call logs in again. */
  forget(): void {
    this.#metadata = undefined
  }

  async #authenticate(channel: RpcChannel, options: RpcCallOptions): Promise<AuthTokenMetadata> {
    if ('token' in this.#login) return new Map([['token', this.#login.token]])
    const { user: name, password } = this.#login
    try {
      const { token } = await channel.unary(authenticateMethod, { name, password }, options)
      return new Map([['token', token]])
    } catch (error) {
      // With authentication disabled, calls need no token.
      const off =
        error instanceof RpcError && error.message.includes('authentication is not enabled')
      if (off) return NOBODY
      throw error
    }
  }
}

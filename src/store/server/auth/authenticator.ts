import { AuthError, NOBODY, ROOT, type RequestAuthor } from '../../state/auth/index.ts'
import type { Caller, Member } from '../../member/index.ts'
import type { RpcCallContext } from '../../../rpc/index.ts'

/** Self-contained auth tokens (JWT). */
export interface JwtTokenProvider {
  /** Rejects if this member has no signing key. */
  sign(author: RequestAuthor): Promise<string>
  /** Undefined for an invalid or expired token. Returns a promise unless the token is cached. */
  verify(token: string): RequestAuthor | undefined | Promise<RequestAuthor | undefined>
}

/** How a member authenticates callers. */
export interface CallerAuthOptions {
  /** Undefined for simple tokens, which are replicated through the Raft log. */
  readonly signedTokens: JwtTokenProvider | undefined
  /**
   * Whether a client certificate names the user of a call without a token (`--client-cert-auth`).
   */
  readonly certificateNames: boolean
}

type OptionalRequestAuthor = RequestAuthor | undefined
type AuthorLookupResult = OptionalRequestAuthor | Promise<OptionalRequestAuthor>

/** Identifies the user of a call. Used only while auth is enabled. */
export class Authenticator {
  readonly #member: Pick<Member, 'auth' | 'linearizable' | 'status'>
  readonly #options: CallerAuthOptions

  constructor(
    member: Pick<Member, 'auth' | 'linearizable' | 'status'>,
    options: CallerAuthOptions,
  ) {
    this.#member = member
    this.#options = options
  }

  /** Returns undefined for an anonymous call. Throws, or rejects with, `invalidToken`. */
  identify(call: RpcCallContext): AuthorLookupResult {
    const token = tokenOf(call.metadata)
    // In-process clients, such as the Kubernetes API, authorize their own users.
    if (token === undefined && call.isTrusted === true) return this.#author(ROOT)
    if (token === undefined) return this.#byCertificate(call)
    const { signedTokens } = this.#options
    if (signedTokens === undefined) return this.#bySimpleToken(token)
    const found = signedTokens.verify(token)
    return found instanceof Promise ? found.then(valid) : valid(found)
  }

  #byCertificate({ commonName, metadata }: RpcCallContext): OptionalRequestAuthor {
    // As in etcd, a gateway's certificate does not identify the clients that it calls for.
    if (!this.#options.certificateNames || metadata.has('grpcgateway-accept')) return undefined
    return commonName === undefined ? undefined : this.#author(commonName)
  }

  #bySimpleToken(token: string): AuthorLookupResult {
    const username = this.#member.auth.logins.userOf(token)
    if (username !== undefined) return this.#author(username)
    // This member may not have applied the login yet. The token holds its log index.
    const index = Number(/^[A-Za-z.]+\.(\d{1,16})$/.exec(token)?.[1] ?? 0)
    if (index <= this.#member.status().raft.applied) throw new AuthError('invalidToken')
    return this.#waitFor(token)
  }

  async #waitFor(token: string): Promise<OptionalRequestAuthor> {
    await this.#member.linearizable()
    const username = this.#member.auth.logins.userOf(token)
    return valid(username === undefined ? undefined : this.#author(username))
  }

  #author(username: string): RequestAuthor {
    return { username, authRevision: this.#member.auth.revision }
  }
}

/** The user of an authorized call. */
export function authorOf(call: Caller): RequestAuthor {
  return call.author ?? NOBODY
}

/** Whether a caller has the role root, or needs none. */
export function isRoot({ auth }: Pick<Member, 'auth'>, { author }: Caller): boolean {
  return !auth.enabled || auth.user(author?.username ?? '')?.roles.includes(ROOT) === true
}

function valid(author: OptionalRequestAuthor): RequestAuthor {
  if (author === undefined) throw new AuthError('invalidToken')
  return author
}

/** As in etcd, the first value counts. The gateway uses `authorization`. */
function tokenOf(metadata: ReadonlyMap<string, string>): string | undefined {
  const value = metadata.get('token') ?? metadata.get('authorization')
  return value?.split(',')[0]?.replace(/^Bearer /, '')
}

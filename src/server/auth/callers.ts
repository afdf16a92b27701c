import { AuthError, NOBODY, ROOT, type Author } from '../../state/auth/index.ts'
import type { Caller, Member } from '../../member/index.ts'
import type { CallContext } from '../../rpc/index.ts'

/** Tokens that say themselves whose they are: JWT. */
export interface SignedTokens {
  /** Rejects where this member has no key to sign with. */
  sign(author: Author): Promise<string>
  /** Undefined for a token that is none, or over; a promise where that is still to be found out. */
  verify(token: string): Author | undefined | Promise<Author | undefined>
}

/** How members tell callers apart. */
export interface CallerOptions {
  /** Undefined: tokens are simple ones, which members learn from the log. */
  readonly signedTokens: SignedTokens | undefined
  /** Who brings no token is the user that his certificate names (`--client-cert-auth`). */
  readonly certificateNames: boolean
}

type Known = Author | undefined
type Found = Known | Promise<Known>

/** Finds out who calls; asked while auth is enabled. */
export class Callers {
  readonly #member: Pick<Member, 'auth' | 'linearizable' | 'status'>
  readonly #options: CallerOptions

  constructor(member: Pick<Member, 'auth' | 'linearizable' | 'status'>, options: CallerOptions) {
    this.#member = member
    this.#options = options
  }

  /** Undefined: the caller does not say. Throws, or rejects with, `invalidToken`. */
  identify(call: CallContext): Found {
    const token = tokenOf(call.metadata)
    // Who may use what a member builds upon its own store is decided there.
    if (token === undefined && call.isTrusted === true) return this.#author(ROOT)
    if (token === undefined) return this.#byCertificate(call)
    const { signedTokens } = this.#options
    if (signedTokens === undefined) return this.#bySimpleToken(token)
    const found = signedTokens.verify(token)
    return found instanceof Promise ? found.then(valid) : valid(found)
  }

  #byCertificate({ commonName, metadata }: CallContext): Known {
    // A gateway calls with a certificate of its own, in the name of others (etcd).
    if (!this.#options.certificateNames || metadata.has('grpcgateway-accept')) return undefined
    return commonName === undefined ? undefined : this.#author(commonName)
  }

  #bySimpleToken(token: string): Found {
    const username = this.#member.auth.logins.userOf(token)
    if (username !== undefined) return this.#author(username)
    // It may be of a login that this member has not applied yet: the index is in the token.
    const index = Number(/^[A-Za-z]+\.(\d{1,16})$/.exec(token)?.[1] ?? 0)
    if (index <= this.#member.status().raft.applied) throw new AuthError('invalidToken')
    return this.#waitFor(token)
  }

  async #waitFor(token: string): Promise<Known> {
    await this.#member.linearizable()
    const username = this.#member.auth.logins.userOf(token)
    return valid(username === undefined ? undefined : this.#author(username))
  }

  #author(username: string): Author {
    return { username, authRevision: this.#member.auth.revision }
  }
}

/** Who an admitted call is from. */
export function authorOf(call: Caller): Author {
  return call.author ?? NOBODY
}

function valid(author: Known): Author {
  if (author === undefined) throw new AuthError('invalidToken')
  return author
}

/** The first value counts, as in etcd; the second name is the gateway's. */
function tokenOf(metadata: ReadonlyMap<string, string>): string | undefined {
  const value = metadata.get('token') ?? metadata.get('authorization')
  return value?.split(',')[0]?.replace(/^Bearer /, '')
}

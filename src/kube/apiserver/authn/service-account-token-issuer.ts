import type { Clock } from '../../../base/index.ts'
import type { JsonObject } from '../../../proto/index.ts'
import { textIn, textsOf } from '../../api/json.ts'
import type { ApiStorageBackend } from '../storage/object-storage.ts'
import type { StoredObject } from '../storage/stored-object.ts'
import {
  holderOf,
  ISSUER,
  requestedClaims,
  SECRET_ISSUER,
  secretClaims,
  timeProblem,
  userOf,
  type RequestedTokenClaims,
  type TokenObjectReference,
} from './token-claims.ts'
import {
  requestedDependencies,
  secretDependencies,
  tokenDependencyState,
  type TokenBoundObjectCheck,
  type TokenBoundObjectState,
} from './token-dependencies.ts'
import { TokenSigningKey } from './token-key.ts'
import type { ApiUser } from './user.ts'

export { ISSUER }

/** The user of a valid token, and the requested audiences that the token has. */
export interface AuthenticatedTokenUser {
  readonly user: ApiUser
  readonly audiences: readonly string[]
}

/** Why a token is refused. The problem is empty if this cluster has not signed the token. */
export interface TokenRefusal {
  readonly user?: undefined
  readonly problem: string
}

/** Resolves with undefined for an invalid token. */
export type TokenAuthenticator = (token: string) => Promise<ApiUser | undefined>

/** What a signed token says, worked out once for all its requests. */
interface ParsedServiceAccountToken {
  readonly user: ApiUser
  readonly audiences: readonly string[]
  readonly dependencies: readonly TokenBoundObjectCheck[]
}

/** Issues and checks service account tokens. A valid one is checked without a read of the store. */
export class ServiceAccountTokenIssuer {
  #key: TokenSigningKey
  readonly #clock: Clock
  readonly #storage: Pick<ApiStorageBackend, 'store' | 'registry'>
  readonly #meanings = new WeakMap<JsonObject, ParsedServiceAccountToken>()
  readonly #dependencyStates = new WeakMap<StoredObject, TokenBoundObjectState>()

  /**
   * `key` is an RSA or ECDSA private key as PEM. All API servers of a cluster need the same one.
   */
  constructor(key: string, clock: Clock, storage: Pick<ApiStorageBackend, 'store' | 'registry'>) {
    this.#key = new TokenSigningKey(key)
    this.#clock = clock
    this.#storage = storage
  }

  /** Signs with the first key of `pem` from now on, and accepts the tokens of all. */
  replaceKeys(pem: string): void {
    this.#key = new TokenSigningKey(pem)
  }

  /** The token of a TokenRequest. */
  issue(grant: RequestedTokenClaims): string {
    return this.#key.sign(requestedClaims(grant, this.#clock.wallTime()))
  }

  /** A token that is valid for as long as the Secret `secret` holds it. */
  issueForSecret(namespace: string, account: TokenObjectReference, secret: string): string {
    return this.#key.sign(secretClaims(namespace, account, secret))
  }

  /** Checks a token's signature, its times, that it has one of `audiences`, and its objects. */
  async check(
    token: string,
    audiences: readonly string[],
  ): Promise<AuthenticatedTokenUser | TokenRefusal> {
    const claims = this.#key.verify(token)
    const isOurs = claims?.['iss'] === ISSUER || claims?.['iss'] === SECRET_ISSUER
    if (claims === undefined || !isOurs) return { problem: '' }
    const meaning = this.#meanings.getOrInsertComputed(claims, () => meaningOf(claims, token))
    const shared = meaning.audiences.filter((one) => audiences.includes(one))
    if (shared.length === 0) {
      const has = `token audiences ${quoted(meaning.audiences)}`
      return { problem: `${has} is invalid for the target audiences ${quoted(audiences)}` }
    }
    const now = this.#clock.wallTime()
    const problem = timeProblem(claims, now) ?? (await this.#objectProblem(meaning, now))
    return problem === undefined ? { user: meaning.user, audiences: shared } : { problem }
  }

  /** The JSON Web Key Set with which other services verify tokens. */
  keySet(): JsonObject {
    return { keys: this.#key.jwks }
  }

  /** The algorithms of the keys, by their names in JWS. */
  algorithms(): readonly string[] {
    return [...new Set(this.#key.jwks.map(({ alg }) => alg))].toSorted()
  }

  /** The cache may lack an object that is newer than it, so only the store can refuse a token. */
  async #objectProblem(
    { dependencies }: ParsedServiceAccountToken,
    now: number,
  ): Promise<string | undefined> {
    const { registry, store } = this.#storage
    for (const { path, problem } of dependencies) {
      if (problem(this.#dependencyState(registry.index.get(path)?.stored), now) === undefined)
        continue
      const confirmed = problem(this.#dependencyState(await store.read(path)), now)
      if (confirmed !== undefined) return confirmed
    }
    return undefined
  }

  #dependencyState(stored: StoredObject | undefined): TokenBoundObjectState | undefined {
    if (stored === undefined) return undefined
    return this.#dependencyStates.getOrInsertComputed(stored, () =>
      tokenDependencyState(stored.read()),
    )
  }
}

function meaningOf(claims: JsonObject, token: string): ParsedServiceAccountToken {
  const holder = holderOf(claims)
  const user = userOf(holder, textIn(claims, 'jti'))
  if (claims['iss'] === SECRET_ISSUER) {
    return { user, audiences: [ISSUER], dependencies: secretDependencies(holder, token) }
  }
  const audiences = textsOf([claims['aud'] ?? []].flat())
  return { user, audiences, dependencies: requestedDependencies(holder) }
}

/** A list as Go's `%q` prints it. */
function quoted(texts: readonly string[]): string {
  return `[${texts.map((text) => JSON.stringify(text)).join(' ')}]`
}

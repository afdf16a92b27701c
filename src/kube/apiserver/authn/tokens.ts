import { createPrivateKey, createPublicKey, type KeyObject } from 'node:crypto'
import { calculateJwkThumbprint, errors, exportJWK, jwtVerify, SignJWT, type JWK } from 'jose'
import type { Clock } from '../../../base/index.ts'
import type { JsonObject } from '../../../proto/index.ts'
import { uidOf } from '../../api/metadata.ts'
import { isObject, partOf, textIn } from '../../api/json.ts'
import type { ObjectAccess } from '../storage/object-store.ts'
import { accountGroups, AUTHENTICATED, type User } from './user.ts'

/** The issuer of tokens, and their default audience. */
export const ISSUER = 'https://kubernetes.default.svc.cluster.local'
const ALGORITHM = 'ES256'
/** Kubernetes' allowance for clock skew between API servers. */
const TOLERANCE_S = 60

/** An object that a token is bound to. Deleting the object invalidates the token. */
export interface BoundObject {
  readonly kind: 'Pod' | 'Secret' | 'Node'
  readonly name: string
  readonly uid: string
}

/** The claims of a new token. */
export interface TokenClaims {
  readonly namespace: string
  readonly name: string
  readonly uid: string
  readonly audiences: readonly string[]
  readonly seconds: number
  readonly id: string
  readonly bound: BoundObject | undefined
}

/** The user of a valid token, and the requested audiences that the token has. */
export interface TokenUser {
  readonly user: User
  readonly audiences: readonly string[]
}

/** Resolves with undefined for an invalid token. */
export type TokenReader = (token: string) => Promise<User | undefined>

/** The storage prefixes of the kinds that a token depends on. */
const PLACES = {
  ServiceAccount: 'serviceaccounts',
  Pod: 'pods',
  Secret: 'secrets',
  Node: 'minions',
}

/** Signs and verifies service account tokens. */
export class ServiceAccountTokens {
  readonly #key: KeyObject
  readonly #publicKey: KeyObject
  readonly #clock: Clock
  readonly #store: ObjectAccess

  /** `key` is a P-256 private key as PEM. All API servers of a cluster need the same one. */
  constructor(key: string, clock: Clock, store: ObjectAccess) {
    this.#key = createPrivateKey(key)
    this.#publicKey = createPublicKey(this.#key)
    this.#clock = clock
    this.#store = store
  }

  async issue(claims: TokenClaims): Promise<string> {
    const { namespace, name, uid, audiences, seconds, id, bound } = claims
    const now = Math.floor(this.#clock.wallTime() / 1000)
    const own = {
      namespace,
      ...(bound === undefined
        ? {}
        : { [bound.kind.toLowerCase()]: { name: bound.name, uid: bound.uid } }),
      serviceaccount: { name, uid },
    }
    const { kid = '' } = await this.#jwk()
    return new SignJWT({ 'kubernetes.io': own })
      .setProtectedHeader({ alg: ALGORITHM, kid })
      .setIssuer(ISSUER)
      .setSubject(`system:serviceaccount:${namespace}:${name}`)
      .setAudience([...audiences])
      .setIssuedAt(now)
      .setNotBefore(now)
      .setExpirationTime(now + seconds)
      .setJti(id)
      .sign(this.#key)
  }

  /**
   * Verifies a token for one of `audiences`. Undefined if its signature is wrong, it has expired,
   * or its service account or bound object is gone.
   */
  async read(token: string, audiences: readonly string[]): Promise<TokenUser | undefined> {
    const options = {
      issuer: ISSUER,
      algorithms: [ALGORITHM],
      audience: [...audiences],
      currentDate: new Date(this.#clock.wallTime()),
      clockTolerance: TOLERANCE_S,
    }
    try {
      const { payload } = await jwtVerify(token, this.#publicKey, options)
      const own = payload['kubernetes.io'] as JsonObject | undefined
      const user = await this.#userOf(isObject(own) ? own : {}, payload.jti ?? '')
      const taken = [payload.aud ?? []].flat().filter((one) => audiences.includes(one))
      return user === undefined ? undefined : { user, audiences: taken }
    } catch (error) {
      if (error instanceof errors.JOSEError) return undefined
      throw error
    }
  }

  /** The JSON Web Key Set with which other services verify tokens. */
  async keySet(): Promise<JsonObject> {
    return { keys: [{ ...(await this.#jwk()) }] }
  }

  async #userOf(own: JsonObject, id: string): Promise<User | undefined> {
    const namespace = textIn(own, 'namespace')
    const account = partOf(own, 'serviceaccount')
    const name = textIn(account, 'name')
    if (!(await this.#isThere('ServiceAccount', namespace, name, textIn(account, 'uid'))))
      return undefined
    const extra: Record<string, readonly string[]> = {
      'authentication.kubernetes.io/credential-id': [`JTI=${id}`],
    }
    for (const kind of ['Pod', 'Secret', 'Node'] as const) {
      const bound = own[kind.toLowerCase()]
      if (!isObject(bound)) continue
      const boundName = textIn(bound, 'name')
      const uid = textIn(bound, 'uid')
      if (!(await this.#isThere(kind, namespace, boundName, uid))) return undefined
      const place = `authentication.kubernetes.io/${kind.toLowerCase()}`
      extra[`${place}-name`] = [boundName]
      extra[`${place}-uid`] = [uid]
    }
    return {
      name: `system:serviceaccount:${namespace}:${name}`,
      uid: textIn(account, 'uid'),
      groups: [...accountGroups(namespace), AUTHENTICATED],
      extra,
    }
  }

  /** Whether the object exists and still has the uid in the token. */
  async #isThere(
    kind: keyof typeof PLACES,
    namespace: string,
    name: string,
    uid: string,
  ): Promise<boolean> {
    const stored = await this.#store.read(boundPath(kind, namespace, name))
    return stored !== undefined && uidOf(stored.read()) === uid
  }

  async #jwk(): Promise<JWK> {
    const jwk = await exportJWK(this.#publicKey)
    return { ...jwk, use: 'sig', alg: ALGORITHM, kid: await calculateJwkThumbprint(jwk) }
  }
}

/** The storage path of an object that a token depends on. */
export function boundPath(kind: keyof typeof PLACES, namespace: string, name: string): string {
  return `${PLACES[kind]}/${kind === 'Node' ? name : `${namespace}/${name}`}`
}

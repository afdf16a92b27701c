import {
  createHash,
  createPrivateKey,
  createPublicKey,
  sign,
  verify,
  type KeyObject,
} from 'node:crypto'
import type { JsonObject, JsonValue } from '../../../proto/index.ts'
import { isObject } from '../../api/json.ts'

const ALGORITHM = 'ES256'
/** JWS writes a signature as two plain numbers, not as DER. */
const ENCODING = 'ieee-p1363'
const COMPACT = /^([\w-]+\.([\w-]+))\.([\w-]{86})$/
/** Verifying a signature costs about as much CPU as a whole get, so the result is kept. */
const VERIFIED_MAX = 4096

/** Signs and verifies JSON Web Tokens with the cluster's key. It knows nothing of their claims. */
export class TokenKey {
  /** The public keys, with which other services verify tokens. The signing one is first. */
  readonly jwks: readonly JsonObject[]
  readonly #key: KeyObject
  readonly #publicKeys: readonly KeyObject[]
  readonly #header: string
  readonly #verified = new Map<string, JsonObject>()

  /** `pem` has P-256 private keys. The first signs, and the others still verify. */
  constructor(pem: string) {
    this.#key = createPrivateKey(pem)
    this.#publicKeys = privateKeysIn(pem).map((key) => createPublicKey(key))
    this.jwks = this.#publicKeys.map(jwkOf)
    this.#header = encoded({ alg: ALGORITHM, kid: this.id })
  }

  /** The ID of the signing key. */
  get id(): string {
    return jwkOf(createPublicKey(this.#key)).kid
  }

  sign(claims: JsonObject): string {
    const signed = `${this.#header}.${encoded(claims)}`
    const signature = sign('sha256', Buffer.from(signed), { key: this.#key, dsaEncoding: ENCODING })
    return `${signed}.${signature.toString('base64url')}`
  }

  /** The claims of a token that one of the keys has signed. The token's header chooses nothing. */
  verify(token: string): JsonObject | undefined {
    const known = this.#verified.get(token)
    if (known !== undefined) return known
    const [, signed, payload = '', signature = ''] = COMPACT.exec(token) ?? []
    if (signed === undefined) return undefined
    const bytes = Buffer.from(signature, 'base64url')
    const isSigner = (key: KeyObject): boolean =>
      verify('sha256', Buffer.from(signed), { key, dsaEncoding: ENCODING }, bytes)
    if (!this.#publicKeys.some(isSigner)) return undefined
    const claims = JSON.parse(Buffer.from(payload, 'base64url').toString()) as JsonValue
    if (!isObject(claims)) return undefined
    if (this.#verified.size >= VERIFIED_MAX) this.#verified.clear()
    this.#verified.set(token, claims)
    return claims
  }
}

/** The private keys of a PEM text. */
export function privateKeysIn(pem: string): readonly string[] {
  return pem.match(/-----BEGIN [A-Z ]+KEY-----[^-]+-----END [A-Z ]+KEY-----/g) ?? []
}

function jwkOf(key: KeyObject): JsonObject & { readonly kid: string } {
  const { crv = '', kty = '', x = '', y = '' } = key.export({ format: 'jwk' })
  // The thumbprint of RFC 7638, which fixes the order of these members.
  const members = { crv, kty, x, y }
  const kid = createHash('sha256').update(JSON.stringify(members)).digest('base64url')
  return { use: 'sig', kid, alg: ALGORITHM, ...members }
}

function encoded(part: JsonObject): string {
  return Buffer.from(JSON.stringify(part)).toString('base64url')
}

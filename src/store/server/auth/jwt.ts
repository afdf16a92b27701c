import { createPrivateKey, createPublicKey, createSecretKey, type KeyObject } from 'node:crypto'
import type { RequestAuthor } from '../../state/auth/index.ts'
import { RpcError } from '../../../rpc/index.ts'
import type { JwtTokenProvider } from './authenticator.ts'

/** The JWT settings. Keys are PEM, or raw bytes for the HS* methods. */
export interface JwtOptions {
  readonly method: string
  /** Without it, tokens can be verified but not issued. */
  readonly privateKey: Uint8Array | undefined
  readonly publicKey: Uint8Array | undefined
  readonly ttlMs: number
}

/** The key type that each signing method requires. */
const KEY_OF: Readonly<Record<string, { readonly type: string; readonly curve?: string }>> = {
  HS256: { type: 'secret' },
  HS384: { type: 'secret' },
  HS512: { type: 'secret' },
  RS256: { type: 'rsa' },
  RS384: { type: 'rsa' },
  RS512: { type: 'rsa' },
  PS256: { type: 'rsa' },
  PS384: { type: 'rsa' },
  PS512: { type: 'rsa' },
  ES256: { type: 'ec', curve: 'prime256v1' },
  ES384: { type: 'ec', curve: 'secp384r1' },
  ES512: { type: 'ec', curve: 'secp521r1' },
  EdDSA: { type: 'ed25519' },
}

/** Required by RFC 7518, section 3.3, and enforced by the library. */
const RSA_BITS_MIN = 2048

/** The size of the cache of verified tokens. */
const VERIFIED_MAX = 4096

interface VerifiedJwt {
  readonly author: RequestAuthor
  /** The expiry, in Unix milliseconds. */
  readonly endMs: number
}

/** etcd's JWT tokens, with the claims `username`, `revision` and `exp`. Rejects unsuitable keys. */
export async function jwtTokens(
  options: JwtOptions,
  now: () => number = Date.now,
): Promise<JwtTokenProvider> {
  const { method, ttlMs } = options
  // Loaded only when JWT tokens are configured.
  const { jwtVerify, SignJWT } = await import('jose')
  const { signKey, verifyKey } = readKeys(options)
  const verified = new Map<string, VerifiedJwt>()

  const verify = async (token: string): Promise<RequestAuthor | undefined> => {
    const found = await jwtVerify(token, verifyKey, {
      algorithms: [method],
      currentDate: new Date(now()),
    }).catch(() => undefined)
    if (found === undefined) return undefined
    const { username, revision, exp = Infinity } = found.payload
    if (typeof username !== 'string' || typeof revision !== 'number') return undefined
    const author = { username, authRevision: Math.floor(revision) }
    const [oldest = ''] = verified.keys()
    if (verified.size >= VERIFIED_MAX) verified.delete(oldest)
    verified.set(token, { author, endMs: exp * 1000 })
    return author
  }
  return {
    sign: async ({ username, authRevision }) => {
      if (signKey === undefined) {
        throw new RpcError('Unknown', 'auth: token signing attempted with verify-only key')
      }
      return new SignJWT({ username, revision: authRevision })
        .setProtectedHeader({ alg: method, typ: 'JWT' })
        .setExpirationTime(Math.floor((now() + ttlMs) / 1000))
        .sign(signKey)
    },
    verify: (token) => {
      const known = verified.get(token)
      return known !== undefined && now() < known.endMs ? known.author : verify(token)
    },
  }
}

/** As in etcd, an empty file is not a key: an empty secret would let anyone sign tokens. */
function keyIn(file: Uint8Array | undefined): Uint8Array | undefined {
  return file?.length === 0 ? undefined : file
}

function readKeys({ method, privateKey, publicKey }: JwtOptions): {
  readonly signKey: KeyObject | undefined
  readonly verifyKey: KeyObject
} {
  const privatePem = keyIn(privateKey)
  const publicPem = keyIn(publicKey)
  const wanted = KEY_OF[method]
  if (wanted === undefined) {
    throw new Error(`sign-method must be one of ${Object.keys(KEY_OF).join(', ')}`)
  }
  if (wanted.type === 'secret') {
    if (privatePem === undefined) throw new Error(`${method} needs priv-key`)
    const secret = createSecretKey(privatePem)
    return { signKey: secret, verifyKey: secret }
  }
  const signKey = privatePem && createPrivateKey(Buffer.from(privatePem))
  const given = publicPem && createPublicKey(Buffer.from(publicPem))
  const verifyKey = signKey === undefined ? given : createPublicKey(signKey)
  if (verifyKey === undefined)
    throw new Error(`${method} needs priv-key, or pub-key to verify only`)
  if (given !== undefined && !given.equals(verifyKey)) {
    throw new Error('pub-key does not match priv-key')
  }
  const { asymmetricKeyType, asymmetricKeyDetails } = verifyKey
  const fits = wanted.curve === undefined || asymmetricKeyDetails?.namedCurve === wanted.curve
  if (asymmetricKeyType !== wanted.type || !fits) {
    throw new Error(`${method} needs a key of type ${wanted.curve ?? wanted.type}`)
  }
  if ((asymmetricKeyDetails?.modulusLength ?? RSA_BITS_MIN) < RSA_BITS_MIN) {
    throw new Error(`${method} needs a key of ${RSA_BITS_MIN} bits or more`)
  }
  return { signKey, verifyKey }
}

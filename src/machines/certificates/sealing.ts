// Encrypts JSON: under a shared key, or for the holder of an X25519 key.
import {
  createCipheriv,
  createDecipheriv,
  createPrivateKey,
  createPublicKey,
  diffieHellman,
  generateKeyPairSync,
  hkdfSync,
  randomBytes,
  type KeyObject,
} from 'node:crypto'

const CIPHER = 'aes-256-gcm'
const NONCE_BYTES = 12
const TAG_BYTES = 16

/** Encrypts a value under a key of 32 bytes. The result is in base64. */
export function seal(value: object, key: Uint8Array): string {
  const nonce = randomBytes(NONCE_BYTES)
  const cipher = createCipheriv(CIPHER, key, nonce)
  const parts = [nonce, cipher.update(JSON.stringify(value)), cipher.final(), cipher.getAuthTag()]
  return Buffer.concat(parts).toString('base64')
}

/** Throws if the key is wrong, or if the text was changed. */
export function unseal(sealed: string, key: Uint8Array): unknown {
  const bytes = Buffer.from(sealed, 'base64')
  const nonce = bytes.subarray(0, NONCE_BYTES)
  const cipher = createDecipheriv(CIPHER, key, nonce, { authTagLength: TAG_BYTES })
  cipher.setAuthTag(bytes.subarray(-TAG_BYTES))
  const parts = [cipher.update(bytes.subarray(NONCE_BYTES, -TAG_BYTES)), cipher.final()]
  return JSON.parse(Buffer.concat(parts).toString())
}

/** A new private key for {@link unsealWith}, as PEM. */
export function newSealingKey(): string {
  const { privateKey } = generateKeyPairSync('x25519')
  return privateKey.export({ type: 'pkcs8', format: 'pem' })
}

/** The public half of a sealing key, in base64url. */
export function recipientOf(sealingKey: string): string {
  return createPublicKey(sealingKey).export({ format: 'jwk' }).x ?? ''
}

/** Encrypts a value so that only the recipient's sealing key opens it. */
export function sealFor(value: object, recipient: string): string {
  const own = newSealingKey()
  return `${recipientOf(own)}.${seal(value, sharedKey(own, recipient))}`
}

/** Throws if the value was sealed for another key. */
export function unsealWith(sealed: string, sealingKey: string): unknown {
  const [sender = '', text = ''] = sealed.split('.')
  return unseal(text, sharedKey(sealingKey, sender))
}

function sharedKey(own: string, other: string): Uint8Array {
  const secret = diffieHellman({ privateKey: createPrivateKey(own), publicKey: publicKeyOf(other) })
  const salt = [recipientOf(own), other].toSorted().join()
  return new Uint8Array(hkdfSync('sha256', secret, salt, 'keelson rotation', 32))
}

function publicKeyOf(x: string): KeyObject {
  return createPublicKey({ key: { kty: 'OKP', crv: 'X25519', x }, format: 'jwk' })
}

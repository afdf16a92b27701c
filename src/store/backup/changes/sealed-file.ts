// A file of a chain is a line of JSON, a body, and the SHA-256 of both. An encrypted body is a
// nonce, the ciphertext and the tag of AES-256-GCM, which also authenticates the line.
import { createCipheriv, createDecipheriv, createHash, randomBytes } from 'node:crypto'
import { decodeJson, unlessThrown } from '../../../base/index.ts'
import { SUM_BYTES } from '../../snapshot/snapshot-file-reader.ts'

const CIPHER = 'aes-256-gcm'
const NONCE_BYTES = 12
const TAG_BYTES = 16
const ID_BYTES = 6
const NEWLINE = 0x0a

/** The format of all files of a chain. */
export const CHAIN_FORMAT = 1

/** A file whose checksum is right. */
export interface SealedFile {
  readonly id: string
  readonly head: Readonly<Record<string, unknown>>
  /** Undefined if the key does not open it. */
  body(key: Buffer | undefined): Uint8Array | undefined
}

/** Makes a file. With a key, its body is encrypted. */
export function seal(
  head: object,
  body: readonly Uint8Array[] = [],
  key?: Buffer,
): { readonly id: string; readonly pieces: readonly Uint8Array[] } {
  const line = Buffer.from(`${JSON.stringify({ format: CHAIN_FORMAT, ...head })}\n`)
  const parts = [line, ...(key === undefined ? body : encrypt(body, line, key))]
  const hash = createHash('sha256')
  for (const part of parts) hash.update(part)
  const sum = hash.digest()
  return { id: sum.toString('hex', 0, ID_BYTES), pieces: [...parts, sum] }
}

/** Undefined if the file is damaged. */
export function unseal(bytes: Buffer): SealedFile | undefined {
  const content = bytes.subarray(0, -SUM_BYTES)
  const sum = createHash('sha256').update(content).digest()
  if (!sum.equals(bytes.subarray(-SUM_BYTES))) return undefined
  const line = content.subarray(0, content.indexOf(NEWLINE) + 1)
  const head = decodeJson(line)
  const body = content.subarray(line.length)
  return (
    head && {
      id: sum.toString('hex', 0, ID_BYTES),
      head,
      body: (key) => (key === undefined ? body : unlessThrown(() => decrypt(body, line, key))),
    }
  )
}

function encrypt(body: readonly Uint8Array[], line: Buffer, key: Buffer): readonly Buffer[] {
  const nonce = randomBytes(NONCE_BYTES)
  const cipher = createCipheriv(CIPHER, key, nonce).setAAD(line)
  return [nonce, ...body.map((piece) => cipher.update(piece)), cipher.final(), cipher.getAuthTag()]
}

function decrypt(body: Buffer, line: Buffer, key: Buffer): Buffer {
  const nonce = body.subarray(0, NONCE_BYTES)
  const cipher = createDecipheriv(CIPHER, key, nonce, { authTagLength: TAG_BYTES })
  cipher.setAAD(line).setAuthTag(body.subarray(-TAG_BYTES))
  const plain = cipher.update(body.subarray(NONCE_BYTES, -TAG_BYTES))
  cipher.final()
  return plain
}

// Encrypts files in the format of `openssl enc -aes-256-cbc -pbkdf2 -iter N`. An encrypted snapshot
// is followed by its SHA-256, so that damage is found without the password.
import { createCipheriv, createDecipheriv, createHash, pbkdf2, randomBytes } from 'node:crypto'
import { readFile } from 'node:fs/promises'
import { promisify } from 'node:util'
import {
  errorText,
  passwordBytes,
  passwordIn,
  passwordReadings,
  unlessThrown,
} from '../../../base/index.ts'
import { ENCRYPTED_MARK, SUM_BYTES } from '../../snapshot/snapshot-file-reader.ts'
import { BackupError } from '../../snapshot/errors.ts'
import { SnapshotFileHasher } from './checksum.ts'
import {
  ArchiveError,
  readAll,
  readIfPresent,
  type BackupFileChunks,
  type BackupStorage,
} from './place.ts'

const CIPHER = 'aes-256-cbc'
const ITERATIONS = 600_000
const HEAD_BYTES = 16
/** The first bytes of the content show whether a password is right. */
const BLOCK_BYTES = 512
const BOLT_MAGIC = Buffer.from('edda0ced', 'hex')

/** The start of the file with the key of a chain. */
export const CHAIN_KEY_MARK: Buffer = Buffer.from('keelson chain key'.padEnd(BLOCK_BYTES))

/** See `passwordIn`. Throws `noCredentials`. */
export async function readPassword(file: string): Promise<string> {
  const bytes = await readFile(file).catch((error: unknown) => {
    throw new ArchiveError('noCredentials', `cannot read the password: ${errorText(error)}`)
  })
  const password = passwordIn(bytes)
  if (password) return password
  throw new ArchiveError('noCredentials', `the first line of ${file} holds no password`)
}

/** Encrypts with a new salt. */
export function encrypt(plain: Buffer, password: string): Promise<Buffer> {
  return readAll(encryptPieces([plain], password))
}

/** Whether a file, or its start, needs a password. */
export function isEncrypted(file: Buffer): boolean {
  return file.subarray(0, ENCRYPTED_MARK.length).equals(ENCRYPTED_MARK)
}

/** As much of a file as `isEncrypted` and `fitsPassword` need. Undefined if there is no file. */
export async function readStart(place: BackupStorage, name: string): Promise<Buffer | undefined> {
  const part = await place.readPart(name, 0, HEAD_BYTES + BLOCK_BYTES)
  return part && readAll(part.stream)
}

/** Where a file was read. */
interface StoredFile {
  readonly place: BackupStorage
  readonly name: string
}

/**
 * Ends the name of a small file's copy under the new password, while the password is changed. So
 * whichever password opens a snapshot also opens all that goes with it.
 */
export const NEW_PASSWORD_SUFFIX = '.new-password'

/** A plain archive is returned as it is. Throws `noCredentials` without the right password. */
export async function decryptKeys(
  archive: Buffer,
  passwordFile: string,
  source?: StoredFile,
): Promise<Buffer> {
  if (!isEncrypted(archive)) return archive
  if (passwordFile === '') {
    const advice = 'pass its --backup-password-file'
    throw new ArchiveError('noCredentials', `the backup's keys are encrypted; ${advice}`)
  }
  const plain = await tryDecrypt(archive, await readPassword(passwordFile), source)
  if (plain !== undefined) return plain
  const causes = `the password in ${passwordFile} is wrong, or the archive is damaged`
  throw new ArchiveError('noCredentials', `cannot decrypt the backup's keys: ${causes}`)
}

/**
 * Undefined if the password is wrong, or the encrypted file is damaged. With its `source`, the
 * file's copy under a new password is tried too.
 */
export async function tryDecrypt(
  file: Buffer,
  password: string,
  source?: StoredFile,
): Promise<Buffer | undefined> {
  for (const reading of passwordReadings(password)) {
    const cipher = createDecipheriv(CIPHER, ...(await keyAndIv(reading, file)))
    const plain = unlessThrown(() => {
      return Buffer.concat([cipher.update(file.subarray(HEAD_BYTES)), cipher.final()])
    })
    // One wrong password in 256 gives valid padding.
    if (plain && isKnownContent(plain)) return plain
  }
  const copy = source && (await readIfPresent(source.place, source.name + NEW_PASSWORD_SUFFIX))
  return copy && tryDecrypt(copy, password)
}

/**
 * Whether a password opens the start of an encrypted file, whatever damage follows. Undefined if
 * the file is too short to tell.
 */
export async function fitsPassword(file: Buffer, password: string): Promise<boolean | undefined> {
  if (file.length < HEAD_BYTES + BLOCK_BYTES) return undefined
  return (await fittingKey(file, password)) !== undefined
}

async function fittingKey(file: Buffer, password: string): Promise<[Buffer, Buffer] | undefined> {
  const block = file.subarray(HEAD_BYTES, HEAD_BYTES + BLOCK_BYTES)
  for (const reading of passwordReadings(password)) {
    const key = await keyAndIv(reading, file)
    const cipher = createDecipheriv(CIPHER, ...key).setAutoPadding(false)
    if (isKnownContent(cipher.update(block))) return key
  }
  return undefined
}

/** Encrypts a snapshot file. If `plain` throws, the result gets no checksum. */
export async function* encryptSnapshot(
  plain: BackupFileChunks,
  password: string,
): AsyncGenerator<Uint8Array, void, void> {
  const sum = createHash('sha256')
  for await (const piece of encryptPieces(plain, password)) {
    sum.update(piece)
    yield piece
  }
  yield sum.digest()
}

/** Reads an encrypted snapshot. Throws `noCredentials`, and `damaged` before the last piece. */
export async function* decryptSnapshot(
  place: BackupStorage,
  name: string,
  password: string,
): AsyncGenerator<Uint8Array, void, void> {
  const damaged = new BackupError('damaged', `${place.locate(name)} is damaged or truncated`)
  const start = (await readStart(place, name)) ?? Buffer.alloc(0)
  if (start.length < HEAD_BYTES + BLOCK_BYTES) throw damaged
  const key = await fittingKey(start, password)
  if (key === undefined) {
    const text = `cannot decrypt ${place.locate(name)}: the password is wrong, or the file is damaged`
    throw new ArchiveError('noCredentials', text)
  }
  const cipher = createDecipheriv(CIPHER, ...key)
  const content = new SnapshotFileHasher()
  let held: Buffer = Buffer.alloc(0)
  let skipped = 0
  for await (const piece of place.read(name)) {
    const head = Math.min(HEAD_BYTES - skipped, piece.length)
    skipped += head
    const bytes = Buffer.concat([held, piece.subarray(head)])
    held = bytes.subarray(-SUM_BYTES)
    const plain = cipher.update(bytes.subarray(0, -SUM_BYTES))
    content.add(plain)
    yield plain
  }
  const last = unlessThrown(() => cipher.final()) ?? Buffer.alloc(0)
  content.add(last)
  if (content.sum === undefined) throw damaged
  yield last
}

async function* encryptPieces(
  plain: BackupFileChunks,
  password: string,
): AsyncGenerator<Uint8Array, void, void> {
  const head = Buffer.concat([ENCRYPTED_MARK, randomBytes(HEAD_BYTES - ENCRYPTED_MARK.length)])
  const cipher = createCipheriv(CIPHER, ...(await keyAndIv(passwordBytes(password), head)))
  yield head
  for await (const piece of plain) yield cipher.update(piece)
  yield cipher.final()
}

/** Whether it begins as a tar archive, a snapshot or the key of a chain does. */
function isKnownContent(plain: Buffer): boolean {
  const block = plain.subarray(0, BLOCK_BYTES)
  const isSnapshot = block.subarray(16, 20).equals(BOLT_MAGIC)
  return isSnapshot || block.includes('ustar') || block.equals(CHAIN_KEY_MARK)
}

async function keyAndIv(password: Uint8Array, file: Buffer): Promise<[Buffer, Buffer]> {
  const salt = file.subarray(ENCRYPTED_MARK.length, HEAD_BYTES)
  const bytes = await promisify(pbkdf2)(password, salt, ITERATIONS, 48, 'sha256')
  return [bytes.subarray(0, 32), bytes.subarray(32)]
}

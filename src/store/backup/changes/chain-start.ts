// The two files that begin a chain.
import { randomBytes } from 'node:crypto'
import type { ChainPosition } from '../../../proto/index.ts'
import {
  ArchiveError,
  CHAIN_KEY_MARK,
  chainKeyName,
  encrypt,
  tryDecrypt,
} from '../archive/index.ts'
import { readIfPresent, writeChecked, type BackupStorage } from '../archive/index.ts'
import { BackupError } from '../../snapshot/errors.ts'
import { chainStartName } from './names.ts'
import { CHAIN_FORMAT, seal, unseal } from './sealed-file.ts'

const KEY_BYTES = 32

/** The state in a chain's snapshot. */
export interface ChainOrigin {
  readonly snapshot: string
  readonly start: ChainPosition
  /** The snapshot's applied index, which shows that it is the right file. */
  readonly appliedIndex: number
}

/** The content of a chain's first file. */
export interface ChainStart extends ChainOrigin {
  readonly id: string
  readonly isEncrypted: boolean
}

/**
 * Begins a chain. Its files get a key of their own, so that a change of the password rewrites only
 * that key.
 */
export async function writeChainStart(
  place: BackupStorage,
  origin: ChainOrigin,
  password: string | undefined,
): Promise<ChainStart> {
  const name = chainStartName(origin.snapshot)
  if ((await readIfPresent(place, name)) !== undefined) {
    throw new BackupError('busy', `another member has just begun ${place.locate(origin.snapshot)}`)
  }
  const isEncrypted = password !== undefined
  const { id, pieces } = seal({ ...origin, isEncrypted })
  // This file comes first, because it leads the pruning to the others.
  await writeChecked(place, name, pieces)
  if (isEncrypted) {
    const key = Buffer.concat([CHAIN_KEY_MARK, randomBytes(KEY_BYTES)])
    await writeChecked(place, chainKeyName(origin.snapshot), [await encrypt(key, password)])
  }
  return { ...origin, id, isEncrypted }
}

/** Undefined if the snapshot has no chain. Throws `brokenChain`. */
export async function readChainStart(
  place: BackupStorage,
  snapshot: string,
): Promise<ChainStart | undefined> {
  const name = chainStartName(snapshot)
  const bytes = await readIfPresent(place, name)
  if (bytes === undefined) return undefined
  const file = unseal(bytes)
  if (file === undefined) throw withoutChanges(place, snapshot, name, 'is damaged')
  if (file.head['format'] !== CHAIN_FORMAT) {
    throw withoutChanges(place, snapshot, name, 'needs a newer Keelson')
  }
  if (file.head['snapshot'] !== snapshot) {
    throw withoutChanges(place, snapshot, name, 'belongs to another backup')
  }
  return { ...(file.head as unknown as ChainStart), id: file.id }
}

/** The key of a chain's files; undefined if they are plain. Throws `noCredentials`. */
export async function readChainKey(
  place: BackupStorage,
  { snapshot, isEncrypted }: ChainStart,
  password: string | undefined,
): Promise<Buffer | undefined> {
  if (!isEncrypted) return undefined
  if (password === undefined) {
    const text = `the changes after ${place.locate(snapshot)} are encrypted`
    throw new ArchiveError('noCredentials', `${text}; pass --password-file`)
  }
  const name = chainKeyName(snapshot)
  const stored = await readIfPresent(place, name)
  if (stored === undefined) throw withoutChanges(place, snapshot, name, 'is missing')
  const plain = await tryDecrypt(stored, password, { place, name })
  if (plain?.subarray(0, -KEY_BYTES).equals(CHAIN_KEY_MARK)) return plain.subarray(-KEY_BYTES)
  const causes = 'the password is wrong, or the file is damaged'
  throw new ArchiveError('noCredentials', `cannot decrypt ${place.locate(name)}: ${causes}`)
}

/** The error for a fault that makes a whole chain unreadable. */
export function withoutChanges(
  place: BackupStorage,
  snapshot: string,
  name: string,
  fault: string,
): BackupError {
  const way = `to restore that snapshot without them, name its file, ${place.locate(snapshot)}`
  const text = `${place.locate(name)} ${fault}, so the changes after its snapshot cannot be read`
  return new BackupError('brokenChain', `${text}; ${way}`)
}

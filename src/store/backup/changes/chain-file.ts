import { codec, type ChangeBatch, type ChainPosition } from '../../../proto/index.ts'
import { chainFileText, type ChainFileName } from './names.ts'
import { seal, unseal, type SealedFile } from './sealed-file.ts'

const batchCodec = codec('keelson.changes.ChangeBatch')

/** The end of a chain, at which the next file begins. */
export interface ChainTail {
  readonly snapshot: string
  readonly chainId: string
  /** Of the last file; before the first one, 0 and the chain's id. */
  readonly number: number
  readonly id: string
  readonly position: ChainPosition
}

/** Changes that continue a chain. */
export interface ChainExtension {
  readonly tail: ChainTail
  readonly to: ChainPosition
  /** An encoded `ChangeBatch`. */
  readonly batch: readonly Uint8Array[]
  /** Differs between members and attempts, so that no two of them write a file of the same name. */
  readonly attempt: string
}

/** The file that continues a chain, and the tail after it. */
export function makeChainFile(
  { tail, to, batch, attempt }: ChainExtension,
  key: Buffer | undefined,
): { readonly name: string; readonly pieces: readonly Uint8Array[]; readonly tail: ChainTail } {
  const link = { number: tail.number + 1, parent: tail.id, to }
  const { id, pieces } = seal({ chain: tail.chainId, ...link, attempt }, batch, key)
  const name = chainFileText({ ...link, id })
  return { name, pieces, tail: { ...tail, number: link.number, id, position: to } }
}

/** What is wrong with a file, as far as that shows without its key. */
export function faultOfSealed(
  chainId: string,
  name: ChainFileName,
  bytes: Buffer | undefined,
): string | undefined {
  const file = checked(chainId, name, bytes)
  return typeof file === 'string' ? file : undefined
}

/** The content of a file, or what is wrong with it. */
export function openChainFile(
  chainId: string,
  name: ChainFileName,
  bytes: Buffer | undefined,
  key: Buffer | undefined,
): { readonly batch: ChangeBatch } | { readonly fault: string } {
  const file = checked(chainId, name, bytes)
  if (typeof file === 'string') return { fault: file }
  const body = file.body(key)
  if (body === undefined) return { fault: "is not encrypted with its backup's key" }
  return { batch: batchCodec.decodeShared(body) }
}

function checked(
  chainId: string,
  name: ChainFileName,
  bytes: Buffer | undefined,
): SealedFile | string {
  if (bytes === undefined) return 'is missing'
  const file = unseal(bytes)
  if (file === undefined) return 'is damaged'
  if (file.head['chain'] !== chainId) return 'belongs to another backup'
  const own = chainFileText({ ...(file.head as unknown as ChainFileName), id: file.id })
  return own === chainFileText(name) ? file : 'holds other changes than its name says'
}

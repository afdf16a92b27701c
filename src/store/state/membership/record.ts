import {
  bytesToLatin1,
  crc32c,
  encodeJson,
  escapeUnit,
  isTexts,
  latin1ToBytes,
} from '../../../base/index.ts'
import type { MemberSet, StoredMemberRecord } from './change.ts'
import { MembershipError } from './errors.ts'

/** First byte of a member's backend key: `m`, then the id in 8 bytes, big endian. */
export const MEMBER_PREFIX = 0x6d

/** First byte of a removed member's backend key: `M`, then the id in 8 bytes, big endian. */
export const REMOVED_PREFIX = 0x4d

/** First and only byte of the cluster version's backend key: `v`. */
export const VERSION_PREFIX = 0x76

const KEY_BYTES = 9

/** The backend key for a member, or for a removed one. */
export function memberKey(prefix: number, id: bigint): Uint8Array {
  const key = new Uint8Array(KEY_BYTES)
  key[0] = prefix
  new DataView(key.buffer).setBigUint64(1, id)
  return key
}

/** The id in a key of {@link memberKey}. Throws `damaged`. */
export function parseMemberKey(key: Uint8Array): bigint {
  if (key.length !== KEY_BYTES) throw damaged('key')
  return new DataView(key.buffer, key.byteOffset).getBigUint64(1)
}

/** Encodes a member as ASCII JSON. The id is in the key. */
export function encodeMember(member: StoredMemberRecord): Uint8Array {
  const { name, peerURLs, clientURLs, isLearner, joining } = member
  const text = JSON.stringify({ name, peerURLs, clientURLs, isLearner, joining })
  return latin1ToBytes(text.replace(/[^ -~]/g, escapeUnit))
}

/** The inverse of {@link encodeMember}. Throws `damaged`. */
export function decodeMember(id: bigint, value: Uint8Array): StoredMemberRecord {
  const { name, peerURLs, clientURLs, isLearner, joining } = parseObject(bytesToLatin1(value))
  if (typeof name !== 'string' || typeof isLearner !== 'boolean') throw damaged('value')
  if (!isTexts(peerURLs) || !isTexts(clientURLs)) throw damaged('list of URLs')
  const member = { ID: id, name, peerURLs, clientURLs, isLearner }
  return joining === true ? { ...member, joining } : member
}

/** An order-independent checksum of the records, for comparison between members. */
export function sumOfMembers({ members, removed }: MemberSet): number {
  const lines = [...[...members.values()].map(comparedOf), ...[...removed].map(String)]
  return lines.reduce((sum, line) => (sum + crc32c(encodeJson(line))) >>> 0, 0)
}

/**
 * Each initial member writes the first records from its own flags, which need to agree only in what
 * determines the ids. So the order of peer URLs is ignored, and so is a name until its member has
 * published it.
 */
function comparedOf(member: StoredMemberRecord): readonly unknown[] {
  const { ID, name, peerURLs, clientURLs, isLearner, joining } = member
  const told = clientURLs.length > 0 ? [name, clientURLs] : []
  return [String(ID), peerURLs.toSorted(), isLearner, joining === true, ...told]
}

/** The error for a corrupt stored record, named by `part`. */
export function damaged(part: string): MembershipError {
  return new MembershipError('damaged', `the ${part} of a stored member is damaged`)
}

function parseObject(text: string): Partial<Record<keyof StoredMemberRecord, unknown>> {
  let value: unknown
  try {
    value = JSON.parse(text)
  } catch {
    throw damaged('value')
  }
  if (typeof value !== 'object' || value === null) throw damaged('value')
  return value
}

import {
  bytesToLatin1,
  concatBytes,
  crc32c,
  decodeJson,
  encodeJson,
  isTexts,
  latin1ToBytes,
  textToBytes,
} from '../../../base/index.ts'
import type { Permission } from '../../../proto/generated/messages.ts'
import { AuthError } from './errors.ts'

/** The first byte of auth's backend keys: `A`, then a {@link RecordKind}, then a name. */
export const AUTH_PREFIX = 0x41

/** The second byte of a key: `r`, `s` or `u`. */
export const RecordKind = { role: 0x72, state: 0x73, user: 0x75 } as const

/** A user, as it is stored. */
export interface AuthUser {
  readonly name: string
  /** The bcrypt hash in base64. If it is empty, no password matches. */
  readonly passwordHash: string
  /** The user was created without a password, and can authenticate only by certificate. */
  readonly noPassword: boolean
  /** In byte order. */
  readonly roles: readonly string[]
}

/** A role, as it is stored. */
export interface AuthRole {
  readonly name: string
  /** In byte order of their keys. */
  readonly permissions: readonly Permission[]
}

/** The operator's limits for users and prefixes, as `decodeLoadLimits` reads them. */
export interface StoredLimits {
  readonly json: string
  readonly revision: number
}

/** Whether auth is enabled, the auth revision, and the limits, which only root writes either. */
export interface AuthState {
  readonly enabled: boolean
  readonly revision: number
  readonly limits?: StoredLimits | undefined
}

/** The backend key of a record; the state has no name. */
export function recordKey(kind: number, name = ''): Uint8Array {
  return concatBytes([Uint8Array.of(AUTH_PREFIX, kind), textToBytes(name)])
}

/** A role as bytes; a user and the state are plain JSON. */
export function encodeRole({ name, permissions }: AuthRole): Uint8Array {
  const list = permissions.map(({ permType, key, rangeEnd }) => [
    permType,
    bytesToLatin1(key),
    bytesToLatin1(rangeEnd),
  ])
  return encodeJson({ name, permissions: list })
}

/** The inverse of {@link encodeRole}. Throws `damaged`. */
export function decodeRole(value: Uint8Array): AuthRole {
  const { name, permissions } = decodeJson(value) ?? {}
  if (typeof name !== 'string' || !Array.isArray(permissions)) throw damaged('role')
  return { name, permissions: permissions.map(decodePermission) }
}

function decodePermission(item: unknown): Permission {
  const [permType, key, rangeEnd] = Array.isArray(item) ? (item as readonly unknown[]) : []
  if (typeof permType !== 'number') throw damaged('role')
  if (typeof key !== 'string' || typeof rangeEnd !== 'string') throw damaged('role')
  return { permType, key: latin1ToBytes(key), rangeEnd: latin1ToBytes(rangeEnd) }
}

/** Reads a stored user. Throws `damaged`. */
export function decodeUser(value: Uint8Array): AuthUser {
  const { name, passwordHash, noPassword, roles } = decodeJson(value) ?? {}
  if (typeof name !== 'string' || typeof passwordHash !== 'string') throw damaged('user')
  if (typeof noPassword !== 'boolean' || !isTexts(roles)) throw damaged('user')
  return { name, passwordHash, noPassword, roles }
}

/** Reads the stored state. Throws `damaged`. */
export function decodeState(value: Uint8Array): AuthState {
  const { enabled, revision, limits } = decodeJson(value) ?? {}
  if (typeof enabled !== 'boolean' || typeof revision !== 'number') throw damaged('state')
  return limits === undefined
    ? { enabled, revision }
    : { enabled, revision, limits: asLimits(limits) }
}

/** Throws `damaged` unless the JSON is that of {@link StoredLimits}. */
export function asLimits(stored: unknown): StoredLimits {
  const { json, revision }: Partial<Record<string, unknown>> = Object(stored)
  if (typeof json !== 'string' || typeof revision !== 'number') throw damaged('limits')
  return { json, revision }
}

/** A user's checksum, for comparison between members. */
export function sumOfUser({ name, passwordHash, noPassword, roles }: AuthUser): number {
  return crc32c(encodeJson([name, passwordHash, noPassword, roles]))
}

/** A role's checksum, for comparison between members. */
export function sumOfRole(role: AuthRole): number {
  return crc32c(encodeRole(role))
}

/** The error for a corrupt stored record, named by `part`. */
export function damaged(part: string): AuthError {
  return new AuthError('damaged', part)
}

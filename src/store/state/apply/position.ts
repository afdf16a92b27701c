import { concatBytes, decodeJson, encodeJson, latin1ToBytes } from '../../../base/index.ts'
import type { TermStart } from '../../../base/index.ts'
import type { StoredHistoryChecksum, HistoryChecksumMark } from '../mvcc/index.ts'
import type { ConfState } from '../../../proto/generated/messages.ts'
import { ApplyError } from './errors.ts'

/** The first byte of this module's backend keys: `a`, then a name. */
export const APPLY_PREFIX = 0x61

/** Where the position is stored. */
export const POSITION_KEY = apply('position')

/**
 * The key of Raft's configuration, the history checksum and the {@link AppliedMoment}. A member of
 * the last release rejects a state with an unknown key, but not an unknown field of this record.
 */
export const CONF_KEY = apply('conf')

/** Where the record of a move from another etcd is stored. */
export const MOVE_KEY = apply('move')

/** The last entry that the state holds; all zero for a state without entries. */
export interface AppliedPosition {
  readonly index: number
  readonly term: number
}

/** Where the state is in time. A state of Keelson 0.5 or earlier lacks this. */
export interface AppliedMoment {
  readonly revision: number
  /** The latest time in the log, and the term of the leader that put it there; or else 0. */
  readonly time: number
  readonly timeTerm: number
  /** The last entry that changed a lease, a user or a role. */
  readonly changedIndex: number
  /** The latest terms whose first entry was applied. */
  readonly terms?: readonly TermStart[]
}

/** A configuration without members. */
export const EMPTY_CONF: ConfState = {
  voters: [],
  learners: [],
  votersOutgoing: [],
  learnersNext: [],
  autoLeave: false,
}

/** A position as bytes: index and term, 8 bytes each, big endian. */
export function encodePosition({ index, term }: AppliedPosition): Uint8Array {
  const value = new Uint8Array(16)
  const view = new DataView(value.buffer)
  view.setBigUint64(0, BigInt(index))
  view.setBigUint64(8, BigInt(term))
  return value
}

/** The inverse of {@link encodePosition}. Throws `damaged`. */
export function decodePosition(value: Uint8Array): AppliedPosition {
  if (value.length !== 16) throw damaged('applied index')
  const view = new DataView(value.buffer, value.byteOffset)
  const index = Number(view.getBigUint64(0))
  const term = Number(view.getBigUint64(8))
  if (!Number.isSafeInteger(index) || !Number.isSafeInteger(term)) throw damaged('applied index')
  return { index, term }
}

type StoredConfStateJson = { readonly [Name in keyof ConfState | 'history' | 'moment']?: unknown }

/** Encodes a configuration as JSON with decimal ids, with the history checksum if it is known. */
export function encodeConf(
  conf: ConfState,
  trail: StoredHistoryChecksum | undefined,
  moment?: AppliedMoment,
): Uint8Array {
  const { autoLeave } = conf
  const lists = {
    voters: conf.voters.map(String),
    learners: conf.learners.map(String),
    votersOutgoing: conf.votersOutgoing.map(String),
    learnersNext: conf.learnersNext.map(String),
  }
  const marks = trail && [...trail.ends, trail.end]
  const history = marks?.map(({ revision, sum }) => [revision, sum])
  return encodeJson({ ...lists, autoLeave, history, moment })
}

/** The moment stored with a configuration; undefined if an older Keelson wrote it. */
export function decodeMoment(value: Uint8Array): AppliedMoment | undefined {
  const { moment }: StoredConfStateJson = decodeJson(value) ?? {}
  return moment as AppliedMoment | undefined
}

/** The history checksum stored with a configuration; undefined if an older Keelson wrote it. */
export function decodeTrail(value: Uint8Array): StoredHistoryChecksum | undefined {
  const { history }: StoredConfStateJson = decodeJson(value) ?? {}
  if (!Array.isArray(history)) return undefined
  const marks = history.map((mark: readonly unknown[]): HistoryChecksumMark => {
    const [revision, sum] = mark
    return { revision: Number(revision), sum: Number(sum) }
  })
  const end = marks.pop()
  return end && { end, ends: marks }
}

/** The inverse of {@link encodeConf}. Throws `damaged`. */
export function decodeConf(value: Uint8Array): ConfState {
  const conf: StoredConfStateJson | undefined = decodeJson(value)
  if (conf === undefined) throw damaged('configuration')
  return {
    voters: parseIds(conf.voters),
    learners: parseIds(conf.learners),
    votersOutgoing: parseIds(conf.votersOutgoing),
    learnersNext: parseIds(conf.learnersNext),
    autoLeave: conf.autoLeave === true,
  }
}

/** The error for a corrupt stored record, named by `part`. */
export function damaged(part: string): ApplyError {
  return new ApplyError('damaged', `the stored ${part} is damaged`)
}

function parseIds(list: unknown): readonly bigint[] {
  if (!Array.isArray(list)) throw damaged('configuration')
  return list.map((item: unknown) => {
    if (typeof item !== 'string' || !/^\d{1,20}$/.test(item)) throw damaged('configuration')
    return BigInt(item)
  })
}

function apply(name: string): Uint8Array {
  return concatBytes([Uint8Array.of(APPLY_PREFIX), latin1ToBytes(name)])
}

import type { ConfState } from '../../../proto/generated/messages.ts'
import { APPLY_PREFIX, CONF_KEY, decodeConf, decodeMoment, decodePosition } from './position.ts'
import { EMPTY_CONF, POSITION_KEY, type AppliedMoment } from './position.ts'

/** The range of all records that the functions here read. */
export const STATE_META_KEYS = {
  gte: Uint8Array.of(APPLY_PREFIX),
  lt: Uint8Array.of(APPLY_PREFIX + 1),
}

/** The log position and Raft configuration of a stored state. */
export interface StoredStatePosition {
  readonly index: number
  readonly term: number
  readonly conf: ConfState
}

/** The moment of a stored state; undefined if an older Keelson applied its last entry. */
export function readStateMoment(
  get: (key: Uint8Array) => Uint8Array | undefined,
): AppliedMoment | undefined {
  const conf = get(CONF_KEY)
  return conf && decodeMoment(conf)
}

/** Reads the position without loading the state, as from a pinned store. Throws `damaged`. */
export function readStateMeta(
  get: (key: Uint8Array) => Uint8Array | undefined,
): StoredStatePosition {
  const position = get(POSITION_KEY)
  const conf = get(CONF_KEY)
  return {
    ...(position === undefined ? { index: 0, term: 0 } : decodePosition(position)),
    conf: conf === undefined ? EMPTY_CONF : decodeConf(conf),
  }
}

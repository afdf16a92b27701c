import { DiskError, KeelsonError, parseDuration } from '../../../base/index.ts'

/** The failpoint names, which are etcd's. */
export const CRASH_POINTS = [
  'raftBeforeSave',
  'raftAfterSave',
  'raftBeforeLeaderSend',
  'raftBeforeFollowerSend',
  'raftBeforeSaveSnap',
  'raftAfterSaveSnap',
  'applyBeforeOpenSnapshot',
  'applyAfterOpenSnapshot',
  'raftBeforeApplySnap',
  'raftAfterApplySnap',
  'raftAfterWALRelease',
  'beforeCommit',
  'afterCommit',
  'beforeApplyOneConfChange',
  'compactBeforeCommitScheduledCompact',
  'compactAfterCommitScheduledCompact',
  'compactBeforeSetFinishedCompact',
  'compactAfterSetFinishedCompact',
  'compactBeforeCommitBatch',
  'compactAfterCommitBatch',
  'beforeSendWatchResponse',
  'beforeSyncWatchers',
  'beforeMoveVictims',
  'beforeProgressIfSync',
] as const

/** The failpoints that can return a disk error. */
const REFUSING: readonly string[] = ['raftBeforeSave', 'raftBeforeSaveSnap', 'beforeCommit']

export type FailpointName = (typeof CRASH_POINTS)[number]

/** An unknown failpoint name or an invalid payload. */
export class PointError extends KeelsonError<'unknownPoint' | 'badPayload'> {}

const ACTS = ['panic', 'sleep', 'return', 'off'] as const

/** A failpoint's action, and how many more times it applies. */
interface FailpointTerm {
  readonly act: (typeof ACTS)[number]
  readonly sleepMs: number
  left: number
}

interface ActiveFailpoint {
  readonly payload: string
  readonly terms: readonly FailpointTerm[]
}

/**
 * The active failpoints. A payload is `panic`, `sleep("1s")`, `sleep(1000)` (milliseconds),
 * `return` (fail the write, only at points before a write) or `off`. The prefix `3*` limits an
 * action to three times, and `->` chains the next action.
 */
export class FailpointRegistry {
  readonly #die: (point: FailpointName) => void
  readonly #active = new Map<FailpointName, ActiveFailpoint>()

  /** `die` must end the process immediately. */
  constructor(die: (point: FailpointName) => void) {
    this.#die = die
  }

  /** Sets a failpoint. Throws PointError. */
  set(name: string, payload: string): void {
    const point = readName(name)
    const terms = payload.split('->').map(readTerm)
    if (terms.some(({ act }) => act === 'return') && !REFUSING.includes(point)) {
      throw new PointError('badPayload', `only ${REFUSING.join(', ')} can return an error`)
    }
    this.#active.set(point, { payload, terms })
  }

  clear(name: string): void {
    this.#active.delete(readName(name))
  }

  /** All failpoints with their payloads, which are empty for inactive ones. */
  get list(): ReadonlyMap<FailpointName, string> {
    return new Map(CRASH_POINTS.map((name) => [name, this.#active.get(name)?.payload ?? '']))
  }

  /**
   * Evaluates a failpoint. Returns undefined to continue at once, or a promise that resolves after
   * a sleep or rejects with a DiskError. `return` has no effect if `written` is false.
   */
  reach(name: FailpointName, written = true): Promise<void> | undefined {
    const term = this.#active.get(name)?.terms.find(({ left }) => left > 0)
    if (term === undefined || (term.act === 'return' && !written)) return undefined
    term.left -= 1
    if (term.act === 'panic') this.#die(name)
    if (term.act === 'return') {
      return Promise.reject(new DiskError('io', `disk error injected by failpoint ${name}`))
    }
    if (term.act !== 'sleep') return undefined
    return new Promise((resolve) => void setTimeout(resolve, term.sleepMs))
  }
}

function readName(text: string): FailpointName {
  const found = CRASH_POINTS.find((name) => name === text)
  if (found !== undefined) return found
  throw new PointError('unknownPoint', `unknown failpoint ${text}: GET / lists all`)
}

function readTerm(text: string): FailpointTerm {
  const [, count, name, given = ''] =
    /^\s*(?:(\d+)\*)?(\w+)(?:\(\s*"?([^")]*)"?\s*\))?\s*$/.exec(text) ?? []
  const act = ACTS.find((known) => known === name)
  const sleepMs = /^\d+$/.test(given) ? Number(given) : (parseDuration(given) ?? NaN)
  if (act !== undefined && (act !== 'sleep' || sleepMs >= 0)) {
    return { act, sleepMs, left: Number(count ?? Infinity) }
  }
  const known = 'panic, sleep("1s"), return or off'
  throw new PointError('badPayload', `${text}: want ${known}, optionally after a count such as 3*`)
}

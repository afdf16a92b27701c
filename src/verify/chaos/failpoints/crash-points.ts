import { DiskError, KeelsonError, parseDuration } from '../../../base/index.ts'

/** The places that have a name, which are etcd's. */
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

/** Where a disk can refuse, rather than the process die. */
const REFUSING: readonly string[] = ['raftBeforeSave', 'raftBeforeSaveSnap', 'beforeCommit']

export type CrashPoint = (typeof CRASH_POINTS)[number]

/** A name that is none, or a payload that does not read. */
export class PointError extends KeelsonError<'unknownPoint' | 'badPayload'> {}

const ACTS = ['panic', 'sleep', 'return', 'off'] as const

/** What happens at a point, and for how many times more. */
interface Term {
  readonly act: (typeof ACTS)[number]
  readonly sleepMs: number
  left: number
}

interface Active {
  readonly payload: string
  readonly terms: readonly Term[]
}

/**
 * What shall happen at which point. A payload is `panic`, `sleep("1s")`, `sleep(1000)` (ms),
 * `return` (the disk refuses what comes next, at the points before a write) or `off`; `3*` before
 * one is three times, and `->` leads to the next.
 */
export class CrashPoints {
  readonly #die: (point: CrashPoint) => void
  readonly #active = new Map<CrashPoint, Active>()

  /** `die` ends the process, at once. */
  constructor(die: (point: CrashPoint) => void) {
    this.#die = die
  }

  /** Throws PointError. */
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

  /** All points with their payloads, empty where nothing shall happen. */
  get list(): ReadonlyMap<CrashPoint, string> {
    return new Map(CRASH_POINTS.map((name) => [name, this.#active.get(name)?.payload ?? '']))
  }

  /**
   * The process is at that point: undefined, or for how long it shall stand still there. Rejects
   * with a DiskError where the disk shall refuse, unless nothing is `written`.
   */
  reach(name: CrashPoint, written = true): Promise<void> | undefined {
    const term = this.#active.get(name)?.terms.find(({ left }) => left > 0)
    if (term === undefined || (term.act === 'return' && !written)) return undefined
    term.left -= 1
    if (term.act === 'panic') this.#die(name)
    if (term.act === 'return') {
      return Promise.reject(new DiskError('io', `the disk refuses at ${name}, as it was told to`))
    }
    if (term.act !== 'sleep') return undefined
    return new Promise((resolve) => void setTimeout(resolve, term.sleepMs))
  }
}

function readName(text: string): CrashPoint {
  const found = CRASH_POINTS.find((name) => name === text)
  if (found !== undefined) return found
  throw new PointError('unknownPoint', `there is no point ${text}: GET / lists all`)
}

function readTerm(text: string): Term {
  const [, count, name, given = ''] =
    /^\s*(?:(\d+)\*)?(\w+)(?:\(\s*"?([^")]*)"?\s*\))?\s*$/.exec(text) ?? []
  const act = ACTS.find((known) => known === name)
  const sleepMs = /^\d+$/.test(given) ? Number(given) : (parseDuration(given) ?? NaN)
  if (act !== undefined && (act !== 'sleep' || sleepMs >= 0)) {
    return { act, sleepMs, left: Number(count ?? Infinity) }
  }
  const known = 'panic, sleep("1s"), return or off'
  throw new PointError('badPayload', `${text}: want ${known}, with 3* before it`)
}

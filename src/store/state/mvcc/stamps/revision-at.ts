import type { Point } from '../../../../proto/generated/messages.ts'
import type { RevisionStamps } from './revision-stamps.ts'
import type { StampRun } from './stamp-page.ts'

/** Two right clocks differ by less than this. */
export const CLOCK_TOLERANCE_MS = 1000

/** A store, or a backup of one. */
export interface StampedHistory {
  readonly stamps: RevisionStamps
  readonly revision: number
  readonly compactRevision: number
}

/** The revision at a time. If the history cannot tell it, the first later point that it can. */
export type RevisionAtTime =
  | { readonly revision: number }
  | { readonly revision?: undefined; readonly next: Point | undefined }

/** The last revision that was written at or before `time`. */
export function revisionAt(history: StampedHistory, time: number, now: number): RevisionAtTime {
  const oldest = oldestPoint(history)
  if (oldest === undefined || time < oldest.time) return { next: oldest }
  const { stamps } = history
  const later = stamps.firstAfter(time)
  const revision = later === undefined ? history.revision : later.first - 1
  // A revision without a time, or with one from a wrong clock, may be from before or after `time`.
  const isLaterSure =
    later === undefined || (!later.isUpperBound && later.time <= now + CLOCK_TOLERANCE_MS)
  if (isLaterSure && stamps.runOf(revision) !== undefined) return { revision }
  return { next: later && pointOf(later) }
}

/** The first point that can be read and has a time. */
export function oldestPoint({ stamps, compactRevision }: StampedHistory): Point | undefined {
  const run = stamps.firstFrom(compactRevision)
  return run && pointOf(run)
}

function pointOf({ last, time }: StampRun): Point {
  return { revision: last, time }
}

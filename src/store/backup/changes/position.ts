import type { PastTimeSelector } from '../../../base/index.ts'
import type { ChainPosition } from '../../../proto/index.ts'

/** A moment that a user names: Unix milliseconds, or a revision. */
export type BackupPoint = { readonly time: number } | { readonly revision: number }

/** Fixes a user's choice at the time `now`. */
export function pointAt(when: PastTimeSelector, now: number): BackupPoint {
  if (when.type === 'revision') return { revision: when.revision }
  return { time: when.type === 'ago' ? now - when.milliseconds : Math.floor(when.time) }
}

/** What the name of a file says of the state that it leads to. */
export type NamedPosition = Omit<ChainPosition, 'revisionTime'>

/** Orders two states of one store. */
export function comparePositions(
  a: Pick<ChainPosition, 'revision' | 'index'>,
  b: Pick<ChainPosition, 'revision' | 'index'>,
): number {
  return a.revision - b.revision || a.index - b.index
}

/** Negative for a state or a change before the point, and positive for one after it. */
export function compareToPoint(
  { revision, time }: Pick<ChainPosition, 'revision' | 'time'>,
  point: BackupPoint,
): number {
  return 'time' in point ? time - point.time : revision - point.revision
}

/** A point, or a state with both its time and its revision, in a form that `--to` takes. */
export function pointText(point: BackupPoint): string {
  if (!('time' in point)) return `revision ${point.revision}`
  const time = new Date(point.time).toISOString().replace('.000', '')
  return 'revision' in point ? `${time} (revision ${String(point.revision)})` : time
}

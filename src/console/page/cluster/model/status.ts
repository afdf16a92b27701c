import type { ColorTone } from '../../kit/tone.ts'

/** How an object is doing, in a word or two. */
export interface DisplayStatus {
  readonly text: string
  readonly tone: ColorTone
}

/** A status, and the number of objects that have it. */
export interface DisplayStatusCount extends DisplayStatus {
  readonly count: number
}

const URGENCY: Readonly<Record<ColorTone, number>> = { bad: 4, warn: 3, info: 2, good: 1, muted: 0 }

/** Orders statuses from the most urgent to the least. */
export function urgentFirst(a: DisplayStatus, b: DisplayStatus): number {
  return URGENCY[b.tone] - URGENCY[a.tone]
}

/** Counts equal statuses, the most urgent first. */
export function tally(statuses: readonly DisplayStatus[]): readonly DisplayStatusCount[] {
  return [...Map.groupBy(statuses, ({ text }) => text)]
    .map(([text, group]) => ({ text, tone: group[0]?.tone ?? 'muted', count: group.length }))
    .sort(urgentFirst)
}

/** At most `limit` items in their given order. The least urgent ones are left out. */
export function mostUrgent<Item>(
  items: readonly Item[],
  limit: number,
  statusOf: (item: Item) => DisplayStatus,
): readonly Item[] {
  if (items.length <= limit) return items
  const ranked = items.toSorted((a, b) => urgentFirst(statusOf(a), statusOf(b)))
  const kept = new Set(ranked.slice(0, limit))
  return items.filter((item) => kept.has(item))
}

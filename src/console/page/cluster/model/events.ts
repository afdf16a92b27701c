import type { Event } from '../../../../kube/api/generated/core.ts'
import type { KubeObject } from '../../../../kube/api/objects/resource.ts'
import { memoized } from './collections.ts'

/** The field selector that lists only warnings. */
export const WARNINGS = 'type=Warning'

/** When an event last happened. The two Event APIs keep that in different fields. */
export function lastSeen({ series, lastTimestamp, eventTime, metadata }: Event): string {
  return series?.lastObservedTime ?? lastTimestamp ?? eventTime ?? metadata.creationTimestamp
}

/** How often an event has happened. */
export function timesSeen({ series, count }: Event): number {
  return series?.count ?? count ?? 1
}

const secondOf = memoized((event: Event) => Math.floor(Date.parse(lastSeen(event)) / 1000))

/** Events from the newest to the oldest, and within a second in the order of their writes. */
export const newestFirst: (events: readonly Event[]) => readonly Event[] = memoized((events) =>
  events
    .map((event) => ({ event, at: secondOf(event), write: Number(event.metadata.resourceVersion) }))
    .sort((a, b) => b.at - a.at || b.write - a.write)
    .map(({ event }) => event),
)

/** The field selector for the events of all objects that have had this kind and name. */
export function eventSelectorOf({ kind, metadata: { name } }: KubeObject): string {
  return `involvedObject.kind=${kind},involvedObject.name=${name.replace(/[\\,=]/g, '\\$&')}`
}

/** Whether an event is about this object, and not about an earlier one of its name. */
export function isAbout({ involvedObject: { uid } }: Event, { metadata }: KubeObject): boolean {
  // A kubelet gives its node's name as the uid.
  return uid === undefined || uid === metadata.uid || uid === metadata.name
}

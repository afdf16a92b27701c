import { Event, type Pod } from '../../api/generated/core.ts'
import { timeOfEvent } from '../../api/objects/events.ts'
import type { KubeObject, ObjectName, Resource } from '../../api/objects/resource.ts'
import type { PodObservations } from '../../api/observations.ts'
import type { InformerCacheReader } from '../../client/cache/view.ts'
import type { ApiDiscoveryResult } from '../../client/discovery.ts'

/**
 * A cluster as a diagnosis sees it. A read that the server refuses throws, so "absent" never
 * stands for "forbidden". Only `ifReadable` and `ifAllowed` may catch what a read throws.
 */
export interface DiagnosisClusterView extends InformerCacheReader {
  /** In Unix ms. */
  readonly now: number
  readonly discover: () => ApiDiscoveryResult
  /** The end of the log of a container's current or previous run. Empty if it cannot be read. */
  readonly logOf: (pod: Pod, container: string, isPrevious: boolean) => readonly string[]
  /** What the pod's node has seen. Only Keelson tells. */
  readonly observe: (pod: Pod) => PodObservations | undefined
  /** A deleted pod as it last was, if the history has it. `logOf` takes it too. */
  readonly deletedPod: (at: ObjectName) => Pod | undefined
  /** Notes for the report what was not checked. */
  readonly skip: (what: string) => undefined
  /** Like `ifReadable`, for a check that a finding can do without. "Healthy" needs all checks. */
  readonly ifAllowed: <Value>(check: () => Value) => Value | undefined
  /** The result of a check, or undefined if it needs what the user may not read. */
  readonly ifReadable: <Value>(check: () => Value) => Value | undefined
}

/** The first result of some checks. One that needs what the user may not read is skipped. */
export function firstOf<Value>(
  evidence: DiagnosisClusterView,
  checks: readonly (() => Value | undefined)[],
): Value | undefined {
  for (const check of checks) {
    const value = evidence.ifReadable(check)
    if (value !== undefined) return value
  }
  return undefined
}

/** Whether an object is known not to exist. */
export function isAbsent(
  evidence: DiagnosisClusterView,
  resource: Resource,
  at: ObjectName,
): boolean {
  return evidence.ifReadable(() => evidence.get(resource, at) === undefined) === true
}

/** A function of a list that runs once for each. A survey asks about one list for many objects. */
export function oncePerList<Item, Value>(
  derive: (list: readonly Item[]) => Value,
): (list: readonly Item[]) => Value {
  const known = new WeakMap<object, Value>()
  return (list) => {
    return known.getOrInsertComputed(list, () => derive(list))
  }
}

const BY_SUBJECT = oncePerList((all: readonly Event[]) => {
  return Map.groupBy(all, ({ involvedObject }) => involvedObject.uid)
})

const NEWEST_FIRST = oncePerList((events: readonly Event[]) =>
  events
    .map((event) => ({
      event,
      time: timeOfEvent(event),
      version: Number(event.metadata.resourceVersion),
    }))
    .toSorted((a, b) => b.time - a.time || b.version - a.version)
    .map(({ event }) => event),
)

/** The Events about an object, the newest first. */
export function eventsOf(
  evidence: DiagnosisClusterView,
  { metadata }: KubeObject,
): readonly Event[] {
  const all = evidence.ifReadable(() => evidence.list(Event, metadata.namespace ?? 'default')) ?? []
  const own = BY_SUBJECT(all).get(metadata.uid)
  return own === undefined ? [] : NEWEST_FIRST(own)
}

import { Node } from '../../api/generated/core.ts'
import type { KubeObject } from '../../api/objects/resource.ts'
import { areAllSimulated } from '../../api/objects/simulated.ts'
import { normal, type KubeEventDraft } from '../../client/event-recorder.ts'
import type { InformerCacheReader } from '../../client/cache/view.ts'
import type { ReconcilePlan } from '../../client/runner/controller.ts'

/** The Events of a key's last plan. */
export type ReportedIngressEvents = ReadonlySet<string>

/** The part of a plan that reports a lasting state once, and not at every change of a pod. */
export function reportOnce(
  events: readonly KubeEventDraft[],
  before: ReportedIngressEvents | undefined,
): Pick<ReconcilePlan<ReportedIngressEvents>, 'events' | 'memory'> {
  const byKey = new Map(events.map((one) => [`${one.about?.metadata.uid} ${one.message}`, one]))
  return {
    events: [...byKey].filter(([key]) => before?.has(key) !== true).map(([, event]) => event),
    memory: byKey.size > 0 ? new Set(byKey.keys()) : undefined,
  }
}

/** Tells the users of a cluster without real nodes why their address does not answer. */
export function simulationEvents(
  view: InformerCacheReader,
  objects: readonly KubeObject[],
): readonly KubeEventDraft[] {
  if (!areAllSimulated(view.list(Node))) return []
  const event = normal('Simulated', 'the nodes are simulated, so the proxy answers no request')
  return objects.map((about) => ({ ...event, about }))
}

// All checks that need only the objects of a cluster. Pure.
import type { Lease } from '../api/generated/coordination.ts'
import type { ConfigMap, Event, Node } from '../api/generated/core.ts'
import type { PersistentVolume, PersistentVolumeClaim } from '../api/generated/core.ts'
import { manifestsFinding } from './manifests.ts'
import {
  judgeNodes,
  judgeRepairs,
  lastProbes,
  type NodeLivenessEvidence,
  type HealthCheckTime,
} from './nodes.ts'
import { judgeVolumes } from './volumes.ts'
import type { HealthFinding } from '../../base/health/finding.ts'

/** The namespace of the nodes' Leases. */
export const NODE_LEASES = 'kube-node-lease'

/** Selects the Events about nodes. */
export const NODE_EVENTS = { namespace: 'default', fieldSelector: 'involvedObject.kind=Node' }

/** What the checks read. A list that a view cannot have is empty. */
export interface HealthCheckObjects {
  readonly nodes: readonly Node[]
  /** Those of {@link NODE_LEASES}. */
  readonly leases: readonly Lease[]
  /** At least those about nodes. */
  readonly events: readonly Event[]
  readonly claims: readonly PersistentVolumeClaim[]
  readonly volumes: readonly PersistentVolume[]
  /** At least the inventories of `--manifests`. */
  readonly configMaps: readonly ConfigMap[]
}

/** Only what is wrong. */
export function judgeCluster(
  objects: HealthCheckObjects,
  present: HealthCheckTime,
): HealthFinding[] {
  const { nodes, events, claims, volumes, configMaps } = objects
  return [
    ...judgeNodes(nodes, signsIn(objects, present)),
    ...judgeRepairs(events, present.now),
    ...judgeVolumes(claims, volumes, nodes),
    ...configMaps.flatMap((one) => manifestsFinding(one) ?? []),
  ]
}

/** The signs of dead nodes among these objects. */
export function signsIn(
  { leases, events }: Pick<HealthCheckObjects, 'leases' | 'events'>,
  present: HealthCheckTime,
): NodeLivenessEvidence {
  const byName = new Map(leases.map((lease) => [lease.metadata.name, lease]))
  return { leases: byName, probes: lastProbes(events), ...present }
}

import type { PersistentVolume, PersistentVolumeClaim } from '../../api/generated/core.ts'
import { CSINode, type StorageClass } from '../../api/generated/storage.ts'
import { driverEntry } from '../../api/objects/csi.ts'
import { keyOf } from '../../api/objects/resource.ts'
import { nodeSelectorMatches } from '../../api/objects/selectors.ts'
import { allowsNode, claimNamesOf, SELECTED_NODE } from '../../api/objects/volumes.ts'
import type { InformerIndex } from '../../client/cache/informer-cache.ts'
import type { InformerCacheReader } from '../../client/cache/view.ts'
import {
  crowded,
  unsuitable,
  type SchedulingAttempt,
  type SchedulerFilterPlugin,
} from './attempt.ts'
import type { SchedulerNodeInfo, SchedulerPodQuery } from './node-state.ts'
import { claimsOf, type DelayedBindingClaim } from './pod-claims.ts'
import { exceedsVolumeLimit } from './volume-limits.ts'

/** How a claim gets its volume on the chosen node. Without `volume`, one is provisioned. */
export interface PvcBindingChoice {
  readonly claim: PersistentVolumeClaim
  readonly volume?: PersistentVolume | undefined
}

const IN_USE = crowded(
  'node(s) unavailable due to PersistentVolumeClaim with ReadWriteOncePod access mode ' +
    'already in-use by another pod',
  'room',
)
const TOO_MANY = crowded('node(s) exceed max volume count', 'room')
const OUT_OF_REACH = "node(s) didn't match PersistentVolume's node affinity"
const NO_VOLUME = "node(s) didn't find available persistent volumes to bind"
const MISSING = 'node(s) unavailable due to one or more pvc(s) bound to non-existent pv(s)'
const NO_PROVISIONER = 'kubernetes.io/no-provisioner'

const NODES_BY_DRIVER: InformerIndex<CSINode> = {
  resource: CSINode,
  termsOf: ({ spec }) => (spec.drivers ?? []).map(({ name }) => name),
}

/** The pod's claims are free to use, and each has or can get a volume that the node reaches. */
export const volumeFilter: SchedulerFilterPlugin = (attempt) => {
  const claims = claimsOf(attempt)
  if (typeof claims === 'string') return unsuitable(claims, 'storage')
  const { all, bound, delayed } = claims
  if (all.length === 0) return undefined
  const isInUse = exclusiveUse(all, attempt.nodes)
  return (node) => {
    if (isInUse(node)) return IN_USE
    if (exceedsVolumeLimit(all, node, attempt.view)) return TOO_MANY
    const reasons = [
      bound.some((volume) => volume !== undefined && !reaches(node, volume)) && OUT_OF_REACH,
      choose(delayed, node, attempt.view) === undefined && NO_VOLUME,
      bound.includes(undefined) && MISSING,
    ].filter((reason) => reason !== false)
    return reasons.length === 0 ? undefined : { reasons, waitsFor: 'storage', isPreemptible: false }
  }
}

/** The choices for the claims that must be bound before the pod is, on a node that fits. */
export function volumeChoices(
  attempt: SchedulingAttempt,
  node: SchedulerNodeInfo,
): readonly PvcBindingChoice[] {
  const claims = claimsOf(attempt)
  return typeof claims === 'string' ? [] : (choose(claims.delayed, node, attempt.view) ?? [])
}

/** Whether a pod uses any of the `ReadWriteOncePod` claims. A trial copy replaces its original. */
function exclusiveUse(
  claims: readonly PersistentVolumeClaim[],
  nodes: readonly SchedulerNodeInfo[],
): (node: SchedulerNodeInfo) => boolean {
  const keys = claims
    .filter(({ spec }) => spec.accessModes?.includes('ReadWriteOncePod'))
    .map(({ metadata }) => keyOf(metadata))
  if (keys.length === 0) return () => false
  const query: SchedulerPodQuery = {
    key: `claims ${keys.join()}`,
    tags: [],
    matches: (pod) =>
      claimNamesOf(pod).some((name) => keys.includes(keyOf({ ...pod.metadata, name }))),
  }
  const hosts = nodes.filter((node) => node.count(query) > 0)
  return (node) => node.count(query) > 0 || hosts.some(({ name }) => name !== node.name)
}

function choose(
  delayed: readonly DelayedBindingClaim[],
  node: SchedulerNodeInfo,
  view: InformerCacheReader,
): readonly PvcBindingChoice[] | undefined {
  const choices: PvcBindingChoice[] = []
  for (const { claim, storageClass, volumes } of delayed) {
    const selected = claim.metadata.annotations?.[SELECTED_NODE]
    if (selected !== undefined && selected !== node.name) return undefined
    // Once provisioning has begun, the claim waits for that volume.
    const volume = (selected === undefined ? volumes : []).find((one) => {
      return reaches(node, one) && choices.every((choice) => choice.volume !== one)
    })
    const isReserved = selected === undefined && volumes[0]?.spec.claimRef !== undefined
    if (volume === undefined && (isReserved || !canProvision(storageClass, node, view)))
      return undefined
    choices.push({ claim, volume })
  }
  return choices
}

function reaches({ node }: SchedulerNodeInfo, { spec }: PersistentVolume): boolean {
  const required = spec.nodeAffinity?.required
  return required === undefined || nodeSelectorMatches(required, node)
}

/** A node without a CSINode is simulated, and a provisioner that no node lists is no CSI driver. */
function canProvision(
  storageClass: StorageClass,
  { node }: SchedulerNodeInfo,
  view: InformerCacheReader,
): boolean {
  const { provisioner } = storageClass
  if (provisioner === NO_PROVISIONER || !allowsNode(storageClass, node)) return false
  const own = view.get(CSINode, node.metadata)
  if (own === undefined || driverEntry(own, provisioner) !== undefined) return true
  return view.find(NODES_BY_DRIVER, provisioner).length === 0
}

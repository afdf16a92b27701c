// What Keelson's own volumes report: kills by the fence, a claim's conditions, and full volumes.
import {
  Node,
  PersistentVolume,
  PersistentVolumeClaim,
  type ContainerStateTerminated,
  type Event,
  type Pod,
} from '../../../api/generated/core.ts'
import { conditionOf } from '../../../api/objects/conditions.ts'
import { timeOfEvent } from '../../../api/objects/events.ts'
import {
  CLAIM_CONDITIONS,
  FENCED,
  isReplicated,
  nodeOfVolume,
} from '../../../api/objects/local-volumes.ts'
import { fullVolumesOf } from '../../../api/objects/reports/disk-space.ts'
import type { KubeObject } from '../../../api/objects/resource.ts'
import { claimNamesOf } from '../../../api/objects/volumes.ts'
import { lostPoolOf } from '../../../health/nodes.ts'
import { fullnessOf, holdOf, lostWritesOf } from '../../../health/volumes.ts'
import { on } from '../commands.ts'
import { eventsOf, type DiagnosisClusterView } from '../evidence.ts'
import { findingOf, nameOf, via, worstOf, type TracedFinding } from '../finding.ts'
import type { HealthFinding } from '../../../../base/health/finding.ts'

const KILLED = 137
/** The API has both times in whole seconds. */
const ROUNDING_MS = 2000
/** For this long, a kill by the fence is the answer for a pod that runs again. */
const RECENT_MS = 600_000

/** The fence as the cause of a container's end. */
export function fenceFinding(
  pod: Pod,
  { exitCode, startedAt, finishedAt }: ContainerStateTerminated,
  evidence: DiagnosisClusterView,
): TracedFinding | undefined {
  const isDuringRun = (time: number): boolean =>
    time >= Date.parse(startedAt ?? '') && time <= Date.parse(finishedAt ?? '') + ROUNDING_MS
  const kill = killsOf(pod, evidence).find((event) => isDuringRun(timeOfEvent(event)))
  return exitCode === KILLED && kill !== undefined ? killFinding(pod, kill) : undefined
}

/** A recent kill of a pod, or of a claim's pod, that has run again since. */
export function recentKill(
  object: KubeObject,
  evidence: DiagnosisClusterView,
): TracedFinding | undefined {
  const [kill] = killsOf(object, evidence)
  if (kill === undefined || evidence.now - timeOfEvent(kill) > RECENT_MS) return undefined
  return killFinding(object, kill)
}

/** Why a claim's volume opens for no pod, until the user or a node has answered. */
export function holdFinding(claim: PersistentVolumeClaim): TracedFinding | undefined {
  const finding = holdOf(claim)
  const { copy, work } = CLAIM_CONDITIONS
  // A question has the reason of its condition as its code.
  const isQuestion = conditionOf(claim.status.conditions, copy)?.reason === finding?.code
  return finding && byCondition(claim, finding, isQuestion ? copy : work)
}

/** What is wrong with a volume that pods have mounted. */
export function volumeTrouble(
  claim: PersistentVolumeClaim,
  evidence: DiagnosisClusterView,
): TracedFinding | undefined {
  const hold = holdFinding(claim)
  if (hold?.code === 'VolumeFilesMissing') return hold
  const lost = lostWritesOf(claim)
  if (lost !== undefined) return byCondition(claim, lost, CLAIM_CONDITIONS.loss)
  return lostPoolFinding(claim, evidence) ?? fullnessFinding(claim, evidence)
}

/** A volume that takes no more writes, which explains a pod that fails. */
export function fullFinding(
  claim: PersistentVolumeClaim,
  evidence: DiagnosisClusterView,
): TracedFinding | undefined {
  const finding = fullnessFinding(claim, evidence)
  return finding?.code === 'VolumeFull' ? finding : undefined
}

/** The first finding among the claims of a pod. */
export function inClaims(
  pod: Pod,
  evidence: DiagnosisClusterView,
  check: (
    claim: PersistentVolumeClaim,
    evidence: DiagnosisClusterView,
  ) => TracedFinding | undefined,
): TracedFinding | undefined {
  const { namespace } = pod.metadata
  return worstOf(claimNamesOf(pod), (name) => {
    const claim = evidence.ifAllowed(() => evidence.get(PersistentVolumeClaim, { namespace, name }))
    return claim && via(`${nameOf(pod)} uses ${nameOf(claim)}`, check(claim, evidence))
  })
}

/** A user who may not read Nodes learns of it by the Events of the pods. */
function fullnessFinding(
  claim: PersistentVolumeClaim,
  evidence: DiagnosisClusterView,
): TracedFinding | undefined {
  const found = volumeOnNode(claim, evidence)
  const fullness = found && fullVolumesOf(found.node).get(found.volume.metadata.name)
  if (fullness === undefined) return undefined
  return fullnessOf(claim.metadata, fullness)
}

function lostPoolFinding(
  claim: PersistentVolumeClaim,
  evidence: DiagnosisClusterView,
): TracedFinding | undefined {
  const found = volumeOnNode(claim, evidence)
  if (found === undefined || !isReplicated(found.volume)) return undefined
  return lostPoolOf(found.node)
}

function volumeOnNode(
  { spec: { volumeName } }: PersistentVolumeClaim,
  evidence: DiagnosisClusterView,
): { readonly volume: PersistentVolume; readonly node: Node } | undefined {
  if (!volumeName) return undefined
  return evidence.ifAllowed(() => {
    const volume = evidence.get(PersistentVolume, { name: volumeName })
    const name = volume && nodeOfVolume(volume)
    const node = name === undefined ? undefined : evidence.get(Node, { name })
    return volume && node && { volume, node }
  })
}

function killsOf(object: KubeObject, evidence: DiagnosisClusterView): readonly Event[] {
  return eventsOf(evidence, object).filter(({ reason }) => reason === FENCED)
}

function killFinding(object: KubeObject, { message = '', lastTimestamp }: Event): TracedFinding {
  const chain = [`${nameOf(object)} got the Event ${FENCED} at ${lastTimestamp}`]
  return findingOf(FENCED, message, { chain, look: on(object, 'describe') })
}

function byCondition(
  claim: PersistentVolumeClaim,
  finding: HealthFinding,
  type: string,
): TracedFinding {
  const { status, reason, lastTransitionTime } = conditionOf(claim.status.conditions, type) ?? {}
  return {
    ...finding,
    chain: [`${nameOf(claim)} has ${type}=${status}, with the reason ${reason}`],
    look: on(claim, 'describe'),
    since: lastTransitionTime,
  }
}

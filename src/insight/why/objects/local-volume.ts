// What Keelson's own volumes report: kills by the fence, a claim's conditions, and full volumes.
import {
  Node,
  PersistentVolume,
  PersistentVolumeClaim,
  type ContainerStateTerminated,
  type Event,
  type Pod,
} from '../../../kube/api/generated/core.ts'
import {
  fullnessCode,
  fullnessText,
  fullVolumesOf,
  lostPoolText,
  roomierSize,
} from '../../../kube/api/objects/reports/disk-space.ts'
import {
  ANY_NODE,
  CLAIM_CONDITIONS,
  FENCED,
  isReplicated,
  nodeOfVolume,
  VOLUME_MARKS,
} from '../../../kube/api/objects/local-volumes.ts'
import type { KubeObject } from '../../../kube/api/objects/resource.ts'
import { claimNamesOf } from '../../../kube/api/objects/volumes.ts'
import { on, patch } from '../commands.ts'
import { eventsOf, timeOf, type Evidence } from '../evidence.ts'
import { nameOf, via, worstOf, type Finding } from '../finding.ts'

type Claim = PersistentVolumeClaim

const KILLED = 137
/** The API has both times in whole seconds. */
const ROUNDING_MS = 2000
/** For this long, a kill by the fence is the answer for a pod that runs again. */
const RECENT_MS = 600_000

/** The conditions under which a volume waits, by the code of their finding. */
const HOLDS = [
  { code: 'BackupIsNewer', type: CLAIM_CONDITIONS.copy, reason: 'BackupIsNewer' },
  { code: 'NewerCopyIsAway', type: CLAIM_CONDITIONS.copy, reason: 'NewerCopyIsAway' },
  { code: 'VolumeRecovering', type: CLAIM_CONDITIONS.work, reason: 'Recovering' },
  { code: 'VolumeFilesMissing', type: CLAIM_CONDITIONS.work, reason: 'FilesMissing' },
]

/** The fence as the cause of a container's end. */
export function fenceFinding(
  pod: Pod,
  { exitCode, startedAt, finishedAt }: ContainerStateTerminated,
  evidence: Evidence,
): Finding | undefined {
  const isDuringRun = (time: number): boolean =>
    time >= Date.parse(startedAt ?? '') && time <= Date.parse(finishedAt ?? '') + ROUNDING_MS
  const kill = killsOf(pod, evidence).find((event) => isDuringRun(timeOf(event)))
  return exitCode === KILLED && kill !== undefined ? killFinding(pod, kill) : undefined
}

/** A recent kill of a pod, or of a claim's pod, that has run again since. */
export function recentKill(object: KubeObject, evidence: Evidence): Finding | undefined {
  const [kill] = killsOf(object, evidence)
  if (kill === undefined || evidence.now - timeOf(kill) > RECENT_MS) return undefined
  return killFinding(object, kill)
}

/** Why a claim's volume opens for no pod, until the user or a node has answered. */
export function holdFinding(claim: Claim): Finding | undefined {
  return worstOf(HOLDS, ({ code, type, reason }) => {
    const found = claim.status.conditions?.find((one) => one.type === type)
    return found?.reason === reason ? conditionFinding(claim, code, found) : undefined
  })
}

/** What is wrong with a volume that pods have mounted. */
export function volumeTrouble(claim: Claim, evidence: Evidence): Finding | undefined {
  const hold = holdFinding(claim)
  if (hold?.code === 'VolumeFilesMissing') return hold
  const lost = claim.status.conditions?.find(({ type }) => type === CLAIM_CONDITIONS.loss)
  if (lost?.status === 'True') return conditionFinding(claim, 'WritesLost', lost)
  return lostPoolFinding(claim, evidence) ?? fullnessFinding(claim, evidence)
}

/** A volume that takes no more writes, which explains a pod that fails. */
export function fullFinding(claim: Claim, evidence: Evidence): Finding | undefined {
  const finding = fullnessFinding(claim, evidence)
  return finding?.code === 'VolumeFull' ? finding : undefined
}

/** The first finding among the claims of a pod. */
export function inClaims(
  pod: Pod,
  evidence: Evidence,
  check: (claim: Claim, evidence: Evidence) => Finding | undefined,
): Finding | undefined {
  const { namespace } = pod.metadata
  return worstOf(claimNamesOf(pod), (name) => {
    const claim = evidence.ifAllowed(() => evidence.get(PersistentVolumeClaim, { namespace, name }))
    return claim && via(`${nameOf(pod)} uses ${nameOf(claim)}`, check(claim, evidence))
  })
}

/** A user who may not read Nodes learns of it by the Events of the pods. */
function fullnessFinding(claim: Claim, evidence: Evidence): Finding | undefined {
  const found = volumeOnNode(claim, evidence)
  const fullness = found && fullVolumesOf(found.node).get(found.volume.metadata.name)
  if (fullness === undefined) return undefined
  return {
    code: fullnessCode(fullness),
    cause: `The volume of the claim ${claim.metadata.name} ${fullnessText(fullness)}.`,
    fix: patch(claim, { spec: { resources: { requests: { storage: roomierSize(fullness) } } } }),
  }
}

function lostPoolFinding(claim: Claim, evidence: Evidence): Finding | undefined {
  const found = volumeOnNode(claim, evidence)
  if (found === undefined || !isReplicated(found.volume)) return undefined
  const cause = lostPoolText(found.node)
  const fix = on(found.volume, 'annotate', `${VOLUME_MARKS.moveTo}=${ANY_NODE}`)
  return cause === undefined ? undefined : { code: 'VolumePoolLost', cause, fix }
}

function volumeOnNode(
  { spec: { volumeName } }: Claim,
  evidence: Evidence,
): { readonly volume: PersistentVolume; readonly node: Node } | undefined {
  if (!volumeName) return undefined
  return evidence.ifAllowed(() => {
    const volume = evidence.get(PersistentVolume, { name: volumeName })
    const name = volume && nodeOfVolume(volume)
    const node = name === undefined ? undefined : evidence.get(Node, { name })
    return volume && node && { volume, node }
  })
}

function killsOf(object: KubeObject, evidence: Evidence): readonly Event[] {
  return eventsOf(evidence, object).filter(({ reason }) => reason === FENCED)
}

function killFinding(object: KubeObject, { message = '', lastTimestamp }: Event): Finding {
  const chain = [`${nameOf(object)} got the Event ${FENCED} at ${lastTimestamp}`]
  return { code: FENCED, cause: message, chain, look: on(object, 'describe') }
}

function conditionFinding(
  claim: Claim,
  code: string,
  condition: NonNullable<Claim['status']['conditions']>[number],
): Finding {
  const { type, status, reason, message, lastTransitionTime } = condition
  return {
    code,
    cause: message ?? code,
    chain: [`${nameOf(claim)} has ${type}=${status}, with the reason ${reason}`],
    look: on(claim, 'describe'),
    since: lastTransitionTime,
  }
}

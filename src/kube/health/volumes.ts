// The checks of local volumes that wait for a user, have lost files or writes, or fill up. Pure.
import type { Node, PersistentVolume, PersistentVolumeClaim } from '../api/generated/core.ts'
import { conditionOf } from '../api/objects/conditions.ts'
import {
  CLAIM_CONDITIONS,
  claimText,
  isDiscarded,
  nodeOfVolume,
  VOLUME_MARKS,
} from '../api/objects/local-volumes.ts'
import { isReady } from '../api/objects/pods.ts'
import {
  fullnessCode,
  fullnessText,
  fullVolumesOf,
  roomierSize,
  type VolumeFullness,
} from '../api/objects/reports/disk-space.ts'
import { keyOf, type ObjectName } from '../api/objects/resource.ts'
import { verdictsOf } from './finding.ts'
import type { HealthFinding } from '../../base/health/finding.ts'

/** The reasons of the condition `Replicated` with which no pod runs until a user has chosen. */
const QUESTIONS = ['BackupIsNewer', 'NewerCopyIsAway'] as const

const { warning, failure } = verdictsOf('volumes')

/** All that is wrong with the local volumes. What a node that is not ready has said is left out. */
export function judgeVolumes(
  claims: readonly PersistentVolumeClaim[],
  volumes: readonly PersistentVolume[],
  nodes: readonly Node[],
): HealthFinding[] {
  const full = new Map(nodes.filter(isReady).map((one) => [one.metadata.name, fullVolumesOf(one)]))
  const fullness = (volume: PersistentVolume): HealthFinding | [] => {
    const found = full.get(nodeOfVolume(volume) ?? '')?.get(volume.metadata.name)
    const { namespace, name } = volume.spec.claimRef ?? {}
    const isBound = volume.status.phase === 'Bound' && name !== undefined
    return found && isBound ? fullnessOf({ namespace, name }, found) : []
  }
  return [
    ...claims.flatMap((claim) => holdOf(claim) ?? []),
    ...claims.flatMap((claim) => lostWritesOf(claim) ?? []),
    ...volumes.flatMap(fullness),
    ...volumes.flatMap(keptFinding),
  ]
}

/** Why a claim's volume opens for no pod, until the user or a node has answered. */
export function holdOf({ metadata, status }: PersistentVolumeClaim): HealthFinding | undefined {
  const claim = keyOf(metadata)
  const copy = conditionOf(status.conditions, CLAIM_CONDITIONS.copy)
  const work = conditionOf(status.conditions, CLAIM_CONDITIONS.work)
  const points = `run keelson volume points ${claim}`
  const question = QUESTIONS.find((reason) => reason === copy?.reason)
  if (question !== undefined) {
    const message = `The claim ${claim} waits for your choice among the copies of its volume. ${copy?.message}`
    return ofClaim(metadata, failure(question, message, points))
  }
  if (work?.reason === 'Recovering') {
    const message = `The claim ${claim} waits for its nodes to report which copies they have. ${work.message}`
    return ofClaim(metadata, warning('VolumeRecovering', message, points))
  }
  if (work?.reason !== 'FilesMissing') return undefined
  const message = `The claim ${claim} has no files. ${work.message}`
  const remedy = `mount the volume's disk again, or run keelson restore claim ${claim}`
  return ofClaim(metadata, failure('VolumeFilesMissing', message, remedy))
}

/** The writes that a failover has left behind, until a user dismisses them. */
export function lostWritesOf({
  metadata,
  status,
}: PersistentVolumeClaim): HealthFinding | undefined {
  const claim = keyOf(metadata)
  const loss = conditionOf(status.conditions, CLAIM_CONDITIONS.loss)
  if (loss?.status !== 'True') return undefined
  const remedy = `run keelson volume points ${claim} to find a copy with the missing writes, and then keelson volume dismiss ${claim}`
  const message = `The claim ${claim} may lack writes. ${loss.message}`
  return ofClaim(metadata, warning('WritesLost', message, remedy))
}

/** A volume that is nearly full, or has outgrown its claim. */
export function fullnessOf(claim: ObjectName, fullness: VolumeFullness): HealthFinding {
  const { namespace, name } = claim
  const patch = JSON.stringify(growth(fullness))
  const finding = verdictsOf('space').warning(
    fullnessCode(fullness),
    `The volume of the claim ${keyOf(claim)} ${fullnessText(fullness)}.`,
    `run kubectl -n ${namespace} patch pvc/${name} -p '${patch}'`,
  )
  return ofClaim(claim, finding)
}

/** The patch of a claim that gives its volume room. */
function growth(fullness: VolumeFullness): object {
  return { spec: { resources: { requests: { storage: roomierSize(fullness) } } } }
}

function keptFinding(volume: PersistentVolume): HealthFinding | [] {
  const { name, annotations } = volume.metadata
  if (!isDiscarded(volume) || annotations?.[VOLUME_MARKS.kept] === undefined) return []
  const claim = claimText(volume)
  const finding = warning(
    'VolumeKept',
    `The restored store lists the volume ${name} of the claim ${claim} as deleted. Keelson has not erased the volume, because its node may have files that are newer than the backup.`,
    `run keelson volume points ${claim} to look for newer files, and then kubectl delete pv ${name}`,
  )
  return { ...finding, subject: { kind: 'PersistentVolume', name } }
}

function ofClaim({ namespace, name }: ObjectName, finding: HealthFinding): HealthFinding {
  return { ...finding, subject: { kind: 'PersistentVolumeClaim', namespace, name } }
}

// What `keelson status` says of volumes that wait for a user, or have lost files or writes.
import {
  PersistentVolume,
  PersistentVolumeClaim,
  type Node,
} from '../../kube/api/generated/core.ts'
import { conditionOf } from '../../kube/api/objects/conditions.ts'
import {
  CLAIM_CONDITIONS,
  isDiscarded,
  VOLUME_MARKS,
} from '../../kube/api/objects/local-volumes.ts'
import { lostPoolText } from '../../kube/api/objects/reports/disk-space.ts'
import { keyOf } from '../../kube/api/objects/resource.ts'
import type { KubeClient } from '../../kube/client/kube-client.ts'
import { verdictsOf, type Finding } from '../../run/finding.ts'
import { claimText } from '../volumes/move.ts'

/** The reasons of the condition `Replicated` with which no pod runs until a user has chosen. */
const QUESTIONS = ['BackupIsNewer', 'NewerCopyIsAway']

export async function checkFailovers(client: KubeClient): Promise<readonly Finding[]> {
  const [claims, volumes] = await Promise.all([
    client.list(PersistentVolumeClaim),
    client.list(PersistentVolume),
  ])
  return [...claims.items.flatMap(judgeClaim), ...volumes.items.flatMap(judgeKept)]
}

export function judgePool(node: Node): Finding | [] {
  const message = lostPoolText(node)
  if (message === undefined) return []
  const remedy = `run keelson backup, move the volumes away with keelson volume move, and only then reboot ${node.metadata.name}`
  return verdictsOf('volumes').failure('VolumePoolLost', message, remedy)
}

function judgeClaim({ metadata, status: { conditions } }: PersistentVolumeClaim): Finding[] {
  const { warning, failure } = verdictsOf('volumes')
  const claim = keyOf(metadata)
  const copy = conditionOf(conditions, CLAIM_CONDITIONS.copy)
  const work = conditionOf(conditions, CLAIM_CONDITIONS.work)
  const loss = conditionOf(conditions, CLAIM_CONDITIONS.loss)
  const points = `run keelson volume points ${claim}`
  const findings: Finding[] = []
  const question = QUESTIONS.find((reason) => reason === copy?.reason)
  if (question !== undefined) {
    findings.push(failure(question, `${claim} waits for your choice. ${copy?.message}`, points))
  }
  if (work?.reason === 'FilesMissing') {
    const remedy = `bring its disk back, or run keelson restore claim ${claim}`
    findings.push(failure('VolumeFilesMissing', `${claim} has no files: ${work.message}`, remedy))
  }
  if (work?.reason === 'Recovering')
    findings.push(warning('VolumeRecovering', `${claim}: ${work.message}`, points))
  if (loss !== undefined) {
    const remedy = `${points} to find them, and then keelson volume dismiss ${claim}`
    findings.push(warning('WritesLost', `${claim}: ${loss.message}`, remedy))
  }
  return findings
}

function judgeKept(volume: PersistentVolume): Finding | [] {
  const { name, annotations } = volume.metadata
  if (!isDiscarded(volume) || annotations?.[VOLUME_MARKS.kept] === undefined) return []
  const claim = claimText(volume)
  return verdictsOf('volumes').warning(
    'VolumeKept',
    `The restored store has ${name}, a volume of ${claim}, as deleted. It is not erased, since its node may have newer files.`,
    `run keelson volume points ${claim} to look for newer files, and then kubectl delete pv ${name}`,
  )
}

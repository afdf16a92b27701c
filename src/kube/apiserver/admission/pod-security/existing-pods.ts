import type { Pod } from '../../../api/generated/core.ts'
import { controllerOf } from '../../../api/objects/owners.ts'
import type { ApiStorageBackend } from '../../storage/object-storage.ts'
import type { StoredObject } from '../../storage/stored-object.ts'
import { standardText, violationsOf, type PodSecurityLevelVersion } from './policy.ts'

const CHECKED_MAX = 3000

/** The warnings about the pods of a namespace that its new level would refuse. */
export async function existingPodWarnings(
  { registry }: ApiStorageBackend,
  namespace: string,
  standard: PodSecurityLevelVersion,
): Promise<readonly string[]> {
  await registry.latest()
  const stored: StoredObject[] = []
  registry.index.visit({ prefix: `pods/${namespace}/` }, (one) => stored.push(one.stored) > 0)
  const pods: Pod[] = []
  for (const one of stored) {
    await registry.turn()
    pods.push(one.read() as unknown as Pod)
  }
  const namesByReasons = new Map<string, string[]>()
  for (const pod of distinctFirst(pods).slice(0, CHECKED_MAX)) {
    await registry.turn()
    const reasons = violationsOf(standard, pod)
      .map(({ reason }) => reason)
      .join(', ')
    if (reasons === '') continue
    const names = namesByReasons.getOrInsert(reasons, [])
    names.push(pod.metadata.name)
  }
  const level = 'new PodSecurity enforce level'
  const warnings = [...namesByReasons]
    .map(([why, names]) => `${podsText(names)}: ${why}`)
    .toSorted()
  if (warnings.length > 0) {
    const text = standardText(standard)
    warnings.unshift(`existing pods in namespace "${namespace}" violate the ${level} "${text}"`)
  }
  if (pods.length <= CHECKED_MAX) return warnings
  const share = `the first ${CHECKED_MAX} of ${pods.length} existing pods`
  return [`${level} only checked against ${share}`, ...warnings]
}

/** Puts one pod of each workload before the other replicas, which would add nothing new. */
function distinctFirst(pods: readonly Pod[]): readonly Pod[] {
  const owners = new Set<string>()
  const first: Pod[] = []
  const rest: Pod[] = []
  for (const pod of pods) {
    const { uid } = controllerOf(pod) ?? pod.metadata
    const group = owners.has(uid) ? rest : first
    group.push(pod)
    owners.add(uid)
  }
  return [...first, ...rest]
}

function podsText(names: readonly string[]): string {
  const [first = '', ...others] = names.toSorted()
  if (others.length === 0) return first
  return `${first} (and ${others.length} other ${others.length === 1 ? 'pod' : 'pods'})`
}

import { ConfigMap, Secret, type Pod } from '../../api/generated/core.ts'
import { referencesOf, type ObjectReferenceField } from '../../api/references/index.ts'
import type { InformerCacheReader } from '../../client/cache/view.ts'
import type { PredictedFinding } from './model/index.ts'

/** Every real namespace gets this ConfigMap, and a new one in the sandbox does not. */
export const ROOT_CA = 'kube-root-ca.crt'

/** The ConfigMaps and Secrets without which a pod does not start. */
export function needsOf(pod: Pod): readonly ObjectReferenceField[] {
  return referencesOf(pod).filter(
    ({ kind, path }) => /^(ConfigMap|Secret)$/.test(kind) && !path.includes('imagePullSecrets'),
  )
}

/** What is missing of a need, in words. The keys of Secrets are not in the copy. */
export function lackOf(need: ObjectReferenceField, view: InformerCacheReader): string | undefined {
  const { kind, name, keys } = need
  const absence = lackText({ kind, name })
  if (kind === Secret.kind) return view.get(Secret, need) ? undefined : absence
  const map = view.get(ConfigMap, need)
  if (map === undefined) return name === ROOT_CA ? undefined : absence
  const key = keys.find((one) => !Object.hasOwn({ ...map.data, ...map.binaryData }, one))
  return key && lackText({ kind, name, part: key })
}

/** Says that an object, or its key `part`, does not exist. */
export function lackText({ kind, name, part }: NonNullable<PredictedFinding['subject']>): string {
  return `the ${kind} ${name} ${part === undefined ? 'does not exist' : `has no key ${part}`}`
}

import type { JsonObject } from '../../../proto/index.ts'
import { objectsOf, partOf, withFields } from '../../api/json.ts'

/** Adds or replaces a pod's condition. It keeps its transition time if its status stays. */
export function withPodCondition(pod: JsonObject, condition: JsonObject, time: string): JsonObject {
  const status = partOf(pod, 'status')
  const all = objectsOf(status['conditions'])
  const old = all.find(({ type }) => type === condition['type'])
  const since = old?.['status'] === condition['status'] ? old?.['lastTransitionTime'] : undefined
  const next = withFields(condition, { lastTransitionTime: since ?? time })
  const conditions = old === undefined ? [...all, next] : all.with(all.indexOf(old), next)
  return { ...pod, status: withFields(status, { conditions }) }
}

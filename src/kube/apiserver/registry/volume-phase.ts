import type { JsonObject } from '../../../proto/index.ts'
import { partOf, withFields } from '../../api/json.ts'
import type { Kind } from '../../api/kinds.ts'

/** Keeps the time of a PersistentVolume's last change of phase, unless the writer sets it. */
export function withPhaseTime(
  kind: Kind,
  next: JsonObject,
  live: JsonObject,
  now: string,
): JsonObject {
  if (kind.kind !== 'PersistentVolume' || kind.group !== '') return next
  const status = partOf(next, 'status')
  const { phase, lastPhaseTransitionTime: last } = partOf(live, 'status')
  const given = status['lastPhaseTransitionTime']
  const time = status['phase'] === phase ? (given ?? last) : given === last ? now : (given ?? now)
  if (time === given) return next
  return { ...next, status: withFields(status, { lastPhaseTransitionTime: time }) }
}

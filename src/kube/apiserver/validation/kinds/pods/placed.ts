import type { JsonObject } from '../../../../../proto/index.ts'
import { objectsOf } from '../../../../api/json.ts'

/** An item of a list, with its path. */
export type Placed = readonly [item: JsonObject, at: string]

/** The items of a list, each with its path. */
export function placed(object: JsonObject, list: string, at: string): readonly Placed[] {
  return objectsOf(object[list]).map((item, index) => [item, `${at}.${list}[${index}]`])
}

/** The containers of all three lists of a pod spec, in the order in which they start. */
export function placedContainers(spec: JsonObject, at: string): readonly Placed[] {
  const lists = ['initContainers', 'containers', 'ephemeralContainers']
  return lists.flatMap((list) => placed(spec, list, at))
}

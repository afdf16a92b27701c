import type { JsonValue } from '../../../../proto/index.ts'
import { fieldText } from './conflicts.ts'
import { allPartsOf, type Topology } from './topology.ts'

/** Returns an error text for each duplicate list entry in an applied configuration. */
export function repeatedItems(
  topology: Topology,
  value: JsonValue,
  path: readonly string[] = [],
): readonly string[] {
  const seen = new Set<string>()
  return (allPartsOf(topology, value) ?? []).flatMap(([step, part]) => {
    const what = `${fieldText(path)}: duplicate entries for key ${fieldText([step])}`
    const own = seen.has(step) ? [what] : []
    seen.add(step)
    return [...own, ...repeatedItems(part.topology, part.value, [...path, step])]
  })
}

import type { JsonObject } from '../../../proto/index.ts'
import { textIn } from '../../api/json.ts'
import { duplicate, type Problem } from './problem.ts'

/** The items whose name another one before them has. */
export function repeatedNames(
  items: readonly JsonObject[],
  at: string,
  taken: ReadonlySet<string> = new Set(),
): readonly Problem[] {
  const names = new Set(taken)
  return items.flatMap((item, index) => {
    const name = textIn(item, 'name')
    if (name !== '' && names.has(name)) return [duplicate(`${at}[${index}].name`, name)]
    names.add(name)
    return []
  })
}

/** The texts that stand in a list once more, and where. */
export function repeats(
  texts: readonly string[],
): readonly (readonly [at: number, text: string])[] {
  const seen = new Set<string>()
  return [...texts.entries()].filter(([, text]) => {
    const isKnown = seen.has(text)
    seen.add(text)
    return isKnown
  })
}

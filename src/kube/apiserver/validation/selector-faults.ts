import { labelKeyProblem, labelValueProblem } from './names.ts'
import { invalidValue } from './problem.ts'

/** A requirement that is a key alone, or compares a key with one value. */
const SIMPLE = /^!?([^\s=!<>]+)(?:\s*(?:==?|!=)\s*([^\s=!<>]*))?$/

/** Names the first invalid key or value of a label selector that could not be parsed. */
export function selectorFault(selector: string): string | undefined {
  // Commas also separate the values of a set, so only the part before the first set is split.
  const [plain = ''] = selector.split('(', 1)
  for (const term of plain.split(',')) {
    const [, key, value = ''] = SIMPLE.exec(term.trim()) ?? []
    if (key === undefined) return undefined
    const inKey = labelKeyProblem(key)
    const why = inKey ?? labelValueProblem(value)
    if (why === undefined) continue
    const [at, text] = inKey === undefined ? [`values[0][${key}]`, value] : ['<nil>', key]
    return `unable to parse requirement: ${at}: ${invalidValue(at, text, why).message}`
  }
  return undefined
}

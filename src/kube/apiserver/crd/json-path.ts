import type { JsonValue } from '../../../proto/index.ts'
import { isObject } from '../../api/json.ts'

/** `.name`, `['name']`, `[0]` or `[*]`, `[?(@.name=="value")]`. */
const STEPS = [
  /\.?([A-Za-z_][-\w]*)/,
  /\['([^']*)'\]/,
  /\[(\d+|\*)\]/,
  /\[\?\(@\.([\w.]+)\s*==\s*["']([^"']*)["']\)\]/,
]
const STEP = new RegExp(`^(?:${STEPS.map(({ source }) => source).join('|')})`)

/** Evaluates the JSONPath subset that CRDs use: `.status.conditions[?(@.type=="Ready")].status`. */
export function valuesAt(value: JsonValue, path: string): readonly JsonValue[] {
  let found: readonly JsonValue[] = [value]
  for (let rest = path.replaceAll('\\.', '\u0000'); rest !== '' && rest !== '.';) {
    const step = STEP.exec(rest)
    if (step === null) return []
    rest = rest.slice(step[0].length)
    const [, field, quoted, place, key, wanted] = step
    const name = field ?? quoted?.replaceAll('\u0000', '.')
    found = found.flatMap((one) => inside(one, name, place, key, wanted))
  }
  return found
}

function inside(
  value: JsonValue,
  name: string | undefined,
  place: string | undefined,
  key: string | undefined,
  wanted: string | undefined,
): readonly JsonValue[] {
  if (name !== undefined) {
    const inner = isObject(value) ? value[name] : undefined
    return inner === undefined ? [] : [inner]
  }
  if (!Array.isArray(value)) return []
  const items = value as readonly JsonValue[]
  if (place === '*') return items
  if (place !== undefined) return items.slice(Number(place), Number(place) + 1)
  return items.filter((item) => valuesAt(item, `.${key ?? ''}`)[0] === wanted)
}

import { isObject, isSameJson, partOf, textIn } from '../../../src/kube/api/json.ts'
import type { JsonObject, JsonValue } from '../../../src/proto/index.ts'

const REMOVED = '<removed>'
/** Marks the delta of a list, whose other keys are indexes. */
const LENGTH = '<length>'

/**
 * Keeps a recording small. An answer is stored as its difference from the previous answer of the
 * same kind in its case, or else from the first answer of that kind in its file.
 */
export class Deltas {
  readonly #first = new Map<string, JsonObject>()

  /** Call it for the cases of a file in their order. */
  encode(answers: readonly JsonObject[]): readonly (readonly [kind: string, delta: JsonValue])[] {
    const latest = new Map<string, JsonObject>()
    return answers.map((answer) => {
      const kind = textIn(partOf(answer, 'body'), 'kind')
      const delta = deltaOf(this.#base(latest, kind), answer)
      this.#keep(latest, kind, answer)
      return [kind, delta]
    })
  }

  /** The inverse of `encode`, in the same order. */
  decode(deltas: ReturnType<Deltas['encode']>): readonly JsonObject[] {
    const latest = new Map<string, JsonObject>()
    return deltas.map(([kind, delta]) => {
      const answer = withDelta(this.#base(latest, kind), delta) as JsonObject
      this.#keep(latest, kind, answer)
      return answer
    })
  }

  #base(latest: ReadonlyMap<string, JsonObject>, kind: string): JsonObject {
    return latest.get(kind) ?? this.#first.get(kind) ?? {}
  }

  #keep(latest: Map<string, JsonObject>, kind: string, answer: JsonObject): void {
    latest.set(kind, answer)
    if (!this.#first.has(kind)) this.#first.set(kind, answer)
  }
}

function deltaOf(base: JsonValue | undefined, value: JsonValue): JsonValue {
  if (Array.isArray(base) && Array.isArray(value)) {
    const kept = (base as readonly JsonValue[]).slice(0, value.length)
    const items = deltaOf(byIndex(kept), byIndex(value)) as JsonObject
    return { [LENGTH]: value.length, ...items }
  }
  if (!isObject(base) || !isObject(value)) return value
  const removed = Object.keys(base).filter((key) => !Object.hasOwn(value, key))
  const changed = Object.entries(value).filter(([key, part]) => !isSameJson(base[key], part))
  return Object.fromEntries([
    ...removed.map((key): [string, JsonValue] => [key, REMOVED]),
    ...changed.map(([key, part]): [string, JsonValue] => [key, deltaOf(base[key], part)]),
  ])
}

function withDelta(base: JsonValue | undefined, delta: JsonValue): JsonValue {
  if (!isObject(delta)) return delta
  if (Array.isArray(base) && LENGTH in delta) {
    const items = withDelta(byIndex(base), delta) as JsonObject
    return Array.from({ length: Number(delta[LENGTH]) }, (_, at) => items[at] ?? null)
  }
  if (!isObject(base)) return delta
  const changed = Object.entries(delta).map(([key, part]) => [key, withDelta(base[key], part)])
  const merged = Object.entries({ ...base, ...(Object.fromEntries(changed) as JsonObject) })
  return Object.fromEntries(merged.filter(([, value]) => value !== REMOVED))
}

function byIndex(items: readonly JsonValue[]): JsonObject {
  return Object.fromEntries(items.entries())
}

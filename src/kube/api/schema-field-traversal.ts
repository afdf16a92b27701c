import type { JsonObject } from '../../proto/index.ts'
import type { ApiFieldSchema } from './schema.ts'

/** What a pass over objects does with one field of their type. */
export interface SchemaFieldTraversalStep {
  readonly field: ApiFieldSchema
  /** Whether there is work even if an object lacks the field. */
  readonly isAlways: boolean
}

/**
 * The steps of one pass over one type. An object has few of its type's fields, and looking up an
 * absent property is slow, so a pass follows the object's keys instead of the type's fields.
 */
export class SchemaFieldTraversal<Step extends SchemaFieldTraversalStep> {
  readonly #steps: readonly Step[]
  /** The positions of the steps that only a present field needs. */
  readonly #positions = new Map<string, number>()
  /** The set of the other steps, one bit for each position. */
  readonly #always: number[] = []

  /** `steps` are in the order of the type's fields. */
  constructor(steps: readonly Step[]) {
    this.#steps = steps
    for (const [position, { field, isAlways }] of steps.entries()) {
      if (position % WORD_BITS === 0) this.#always.push(0)
      if (isAlways) addTo(this.#always, position)
      else this.#positions.set(field.name, position)
    }
  }

  /** The steps that apply to an object, in the order of the type's fields. */
  stepsFor(object: JsonObject): readonly Step[] {
    if (this.#positions.size === 0) return this.#steps
    const due = this.#always.slice()
    for (const name in object) {
      const position = this.#positions.get(name)
      if (position !== undefined) addTo(due, position)
    }
    const found: Step[] = []
    for (let word = 0; word < due.length; word++) {
      for (let bits = due[word] ?? 0; bits !== 0; bits &= bits - 1) {
        const step = this.#steps[word * WORD_BITS + 31 - Math.clz32(bits & -bits)]
        if (step !== undefined) found.push(step)
      }
    }
    return found
  }
}

/** As many bits as V8 stores without allocating a number. */
const WORD_BITS = 30

function addTo(set: number[], position: number): void {
  const word = Math.floor(position / WORD_BITS)
  set[word] = (set[word] ?? 0) | (1 << (position % WORD_BITS))
}

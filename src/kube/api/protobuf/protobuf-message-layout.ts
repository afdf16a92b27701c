import type { ApiFieldSchema, ApiTypeSchema } from '../schema.ts'
import { SHORTCUTS, type ScalarJsonToProtobuf } from './scalar-tokens.ts'
import { wireForms } from './wire-forms.ts'

const LENGTH = 2
const BUCKETS = 128

/** How one field of a message is written. */
export interface ProtobufFieldStep {
  readonly part: undefined
  readonly tag: number
  readonly field: ApiFieldSchema
  /** The wire type of a single value or item. */
  readonly wire: number
  readonly isSingle: boolean
  readonly shortcut: ScalarJsonToProtobuf | undefined
  /** Where the transcoder notes the field's value. */
  readonly slot: number
  /** Go writes a field that is no pointer even when it is zero. */
  readonly isAlwaysWritten: boolean
  /** The encoded zero value with its tag, once it was needed. */
  zero: Uint8Array | undefined
  /** The plan of the field's type, once it was needed. Types are recursive. */
  inner: ProtobufMessageLayout | undefined
}

/** An embedded struct, whose fields lie in the same JSON object. */
interface ProtobufEmbeddedStep {
  readonly part: readonly ProtobufEncodingStep[]
  readonly tag: number
}

/** One field or embedded struct of a message. */
export type ProtobufEncodingStep = ProtobufFieldStep | ProtobufEmbeddedStep

/** A JSON key, in the chain of those with the same hash. */
interface JsonKeyHashEntry {
  readonly name: Uint8Array
  readonly slot: number
  readonly next: JsonKeyHashEntry | undefined
}

const plans = new Map<ApiTypeSchema, ProtobufMessageLayout>()

/** The plan of a type. It is made on first use, so unused types cost nothing. */
export function planOf(type: ApiTypeSchema): ProtobufMessageLayout {
  const plan = plans.get(type) ?? new ProtobufMessageLayout(type)
  plans.set(type, plan)
  return plan
}

/** A type prepared for encoding: its fields in the order of writing, and their JSON keys. */
export class ProtobufMessageLayout {
  /** In descending order of field number, because messages are written back to front. */
  readonly steps: readonly ProtobufEncodingStep[]
  slotCount = 0
  readonly #keys = Array.from<JsonKeyHashEntry | undefined>({ length: BUCKETS })

  constructor(type: ApiTypeSchema) {
    this.steps = this.#stepsOf(type)
  }

  /** The slot of the key at `[start, end)`, or -1 if the type has no such field. */
  slotOf(text: Uint8Array, start: number, end: number): number {
    const length = end - start
    for (let key = this.#keys[hashOf(text, start, end)]; key !== undefined; key = key.next) {
      const { name } = key
      if (name.length !== length) continue
      let at = 0
      while (at < length && name[at] === text[start + at]) at++
      if (at === length) return key.slot
    }
    return -1
  }

  #stepsOf({ parts, fields }: ApiTypeSchema): readonly ProtobufEncodingStep[] {
    const steps: ProtobufEncodingStep[] = fields.map((field) => this.#stepOf(field))
    for (const { number, type } of parts) {
      steps.push({ part: this.#stepsOf(type), tag: (number << 3) | LENGTH })
    }
    return steps.toSorted((a, b) => b.tag - a.tag)
  }

  #stepOf(field: ApiFieldSchema): ProtobufFieldStep {
    const { number, shape, scalar, object, isPointer, isWrapped } = field
    const wire = object === undefined ? (wireForms[scalar ?? 'json']?.wire ?? LENGTH) : LENGTH
    const isBare = shape === 'single' || (shape === 'list' && !isWrapped)
    return {
      part: undefined,
      tag: (number << 3) | (isBare ? wire : LENGTH),
      field,
      wire,
      isSingle: shape === 'single',
      shortcut: scalar && SHORTCUTS[scalar],
      slot: this.#slotFor(Buffer.from(field.name)),
      isAlwaysWritten: shape === 'single' && !isPointer,
      zero: undefined,
      inner: undefined,
    }
  }

  #slotFor(name: Buffer): number {
    const known = this.slotOf(name, 0, name.length)
    if (known >= 0) return known
    const hash = hashOf(name, 0, name.length)
    this.#keys[hash] = { name, slot: this.slotCount, next: this.#keys[hash] }
    return this.slotCount++
  }
}

function hashOf(text: Uint8Array, start: number, end: number): number {
  return ((text[start] ?? 0) * 31 + (text[end - 1] ?? 0) * 7 + end - start) & (BUCKETS - 1)
}

import { MalformedObjectError } from '../malformed-object-error.ts'
import type { ScalarTypeName, ApiTypeSchema } from '../schema.ts'
import { typeSchema } from '../types.ts'
import { BackwardProtobufWriter } from './backward-protobuf-writer.ts'
import { ABSENT, JsonTokens, ROOT, Sign } from '../json-tokens.ts'
import {
  planOf,
  type ProtobufFieldStep,
  type ProtobufMessageLayout,
  type ProtobufEncodingStep,
} from './protobuf-message-layout.ts'
import { writeParsed, writeString } from './scalar-tokens.ts'

const SCHEMA = 'apiextensions.v1.JSONSchemaProps'

const tokens = new JsonTokens()
const writer = new BackwardProtobufWriter()
/** The tokens of the field values of all messages that are being written, outermost first. */
const slots: number[] = []
let slotsUsed = 0

/**
 * Encodes the JSON text of a canonical object as a protobuf message. Objects are stored as JSON,
 * and building one from its text would cost more than all the rest. Throws `MalformedObjectError`.
 */
export function transcode(type: ApiTypeSchema, text: Buffer): Uint8Array {
  try {
    tokens.open(text)
    writeFields(planOf(type), ROOT)
    return writer.take()
  } finally {
    slotsUsed = 0
    writer.clear()
    tokens.close()
  }
}

function writeFields(plan: ProtobufMessageLayout, object: number): void {
  const base = slotsUsed
  slotsUsed += plan.slotCount
  for (let at = base; at < slotsUsed; at++) slots[at] = ABSENT
  const end = contentsEnd(object, Sign.object)
  for (let key = tokens.following(object); key < end;) {
    const value = tokens.following(key)
    const slot = plan.slotOf(tokens.text, tokens.start(key) + 1, tokens.end(key) - 1)
    if (slot >= 0) slots[base + slot] = tokens.sign(value) === Sign.null ? ABSENT : value
    key = tokens.after(value)
  }
  writeSteps(plan.steps, base)
  slotsUsed = base
}

function writeSteps(steps: readonly ProtobufEncodingStep[], base: number): void {
  for (const step of steps) {
    if (step.part !== undefined) {
      const from = writer.size
      writeSteps(step.part, base)
      endMessage(from, step.tag)
      continue
    }
    const value = slots[base + step.slot] ?? ABSENT
    if (value !== ABSENT) writeField(step, value)
    else if (step.isAlwaysWritten) writeZero(step)
  }
}

function writeZero(step: ProtobufFieldStep): void {
  if (step.zero !== undefined) return writer.raw(step.zero, 0, step.zero.length)
  const from = writer.size
  writeField(step, ABSENT)
  step.zero = writer.since(from)
}

function writeField(step: ProtobufFieldStep, value: number): void {
  if (step.isSingle) writeValue(step, value, step.tag)
  else if (step.field.shape !== 'list') writeMap(step, value)
  else if (step.field.isWrapped) writeWrappedList(step, value, step.tag)
  else writeList(step, value, step.tag)
}

function writeValue(step: ProtobufFieldStep, value: number, tag: number): void {
  if (step.shortcut?.(writer, tokens, value) === true) return writer.tag(tag)
  const { object, scalar = 'json' } = step.field
  if (object !== undefined) return writeMessage((step.inner ??= planOf(object())), value, tag)
  if (scalar === 'schemaOrArray' || scalar === 'schemaOrBool' || scalar === 'schemaOrStringArray') {
    return writeSchemaOr(scalar, value, tag)
  }
  writeParsed(writer, tokens.parse(value), scalar)
  writer.tag(tag)
}

function writeMessage(plan: ProtobufMessageLayout, object: number, tag: number): void {
  const from = writer.size
  writeFields(plan, object)
  endMessage(from, tag)
}

function writeList(step: ProtobufFieldStep, list: number, tag: number): void {
  const items = itemsOf(list)
  for (let item = items.pop(); item !== undefined; item = items.pop()) writeValue(step, item, tag)
}

/** Writes a message with the single field `items`. */
function writeWrappedList(step: ProtobufFieldStep, list: number, tag: number): void {
  const from = writer.size
  writeList(step, list, 0x0a)
  endMessage(from, tag)
}

function writeMap(step: ProtobufFieldStep, map: number): void {
  const keys = sortedKeysOf(map)
  for (let key = keys.pop(); key !== undefined; key = keys.pop()) {
    const from = writer.size
    if (step.field.shape === 'map') writeValue(step, tokens.following(key), 0x10 | step.wire)
    else writeWrappedList(step, tokens.following(key), 0x12)
    writeString(writer, tokens, key)
    writer.tag(0x0a)
    endMessage(from, step.tag)
  }
}

/** Writes a CRD schema field that holds a schema, a list, or a boolean. */
function writeSchemaOr(scalar: ScalarTypeName, value: number, tag: number): void {
  const from = writer.size
  const plan = planOf(typeSchema(SCHEMA))
  const sign = tokens.sign(value)
  for (const item of sign === Sign.array ? itemsOf(value).toReversed() : []) {
    if (scalar === 'schemaOrArray') writeMessage(plan, item, 0x12)
    else {
      writeString(writer, tokens, item)
      writer.tag(0x12)
    }
  }
  if (scalar === 'schemaOrBool') {
    if (sign === Sign.object || sign === Sign.null) writeMessage(plan, value, 0x12)
    writer.varint(sign === Sign.false ? 0 : 1)
    writer.tag(0x08)
  } else if (sign !== Sign.array) writeMessage(plan, value, 0x0a)
  endMessage(from, tag)
}

function endMessage(from: number, tag: number): void {
  writer.length(from)
  writer.tag(tag)
}

function itemsOf(list: number): number[] {
  const items: number[] = []
  const end = contentsEnd(list, Sign.array)
  for (let item = tokens.following(list); item < end; item = tokens.after(item)) items.push(item)
  return items
}

/** Canonical maps are sorted, except that JavaScript puts keys such as `80` first. */
function sortedKeysOf(map: number): number[] {
  const keys: number[] = []
  const end = contentsEnd(map, Sign.object)
  for (let key = tokens.following(map); key < end; key = tokens.after(tokens.following(key))) {
    keys.push(key)
  }
  if (keys.every((key, at) => at === 0 || isSurelyBefore(keys[at - 1] ?? key, key))) return keys
  const named = keys.map((key) => ({ key, name: tokens.parse(key) as string }))
  return named.toSorted((a, b) => (a.name < b.name ? -1 : 1)).map(({ key }) => key)
}

/** Compares two strings by their bytes, which decide only in plain ASCII. */
function isSurelyBefore(first: number, second: number): boolean {
  if (tokens.sign(first) !== Sign.plainString || tokens.sign(second) !== Sign.plainString)
    return false
  const { text } = tokens
  const last = tokens.end(first) - 1
  const shift = tokens.start(second) - tokens.start(first)
  let at = tokens.start(first) + 1
  while (at < last && text[at] === text[at + shift]) at++
  if (at === last) return true
  const other = text[at + shift] ?? 0
  return (text[at] ?? 0) < other && other < 0x80 && at + shift < tokens.end(second) - 1
}

/** The token after the contents of an object or array. Null counts as an empty one. */
function contentsEnd(token: number, sign: number): number {
  const found = tokens.sign(token)
  if (found === sign || found === Sign.null) return tokens.after(token)
  throw new MalformedObjectError(`a value is no ${sign === Sign.object ? 'object' : 'array'}`)
}

import { messageSchema } from './message-schema.ts'
import { stringEnd } from './parse-json.ts'
import type { FieldSchema } from './schema.ts'

/** A piece of a JSON text. */
export interface JsonSpan {
  readonly start: number
  readonly end: number
}

/** The location of a field in the JSON text of its message. */
export interface JsonPlace {
  /** The name of the message type that has the field. */
  readonly parent: string
  /** The field, which may be a list that holds the value. Undefined for the top-level message. */
  readonly field: FieldSchema | undefined
  readonly name: JsonSpan
  readonly value: JsonSpan
}

/** Locates the `path` of a `JsonError` in the JSON text of the message `name`. */
export function placeInJson(text: string, name: string, path: string): JsonPlace {
  const start = skipSpace(text, 0)
  let place: JsonPlace = {
    parent: name,
    field: undefined,
    name: { start, end: start },
    value: { start, end: valueEnd(text, start) },
  }
  let message = name
  for (const [, member, index] of path.slice(name.length).matchAll(/\.(\w+)|\[(\d+)\]/g)) {
    if (member === undefined) {
      const value = itemsOf(text, place.value.start)[Number(index)]
      if (value !== undefined) place = { ...place, value }
      continue
    }
    const field = messageSchema(message).fields.find(({ protoName }) => protoName === member)
    if (field === undefined) return place
    place = { parent: message, field, ...spansOfField(text, place, field) }
    message = field.message ?? ''
  }
  return place
}

/** If a field occurs twice, returns the later occurrence, which is the one in error. */
function spansOfField(
  text: string,
  { value }: JsonPlace,
  field: FieldSchema,
): Pick<JsonPlace, 'name' | 'value'> {
  const spans = itemsOf(text, value.start)
  for (let at = spans.length - 2; at >= 0; at -= 2) {
    const name = spans[at]
    const found = spans[at + 1]
    if (name === undefined || found === undefined) continue
    const spelled: unknown = JSON.parse(text.slice(name.start, name.end))
    if (spelled === field.name || spelled === field.protoName) return { name, value: found }
  }
  return { name: value, value }
}

/** The items of the list, or the names and values of the object, that begins at `start`. */
function itemsOf(text: string, start: number): readonly JsonSpan[] {
  const spans: JsonSpan[] = []
  let at = skipSpace(text, start + 1)
  while (at < text.length && !/[\]}]/.test(text.charAt(at))) {
    const end = valueEnd(text, at)
    spans.push({ start: at, end })
    at = skipSpace(text, end)
    if (/[,:]/.test(text.charAt(at))) at = skipSpace(text, at + 1)
  }
  return spans
}

function valueEnd(text: string, start: number): number {
  let depth = 0
  let at = start
  do {
    const char = text.charAt(at)
    if (char === '"') at = stringEnd(text, at)
    else if (/[[{]/.test(char)) {
      depth += 1
      at += 1
    } else if (/[\]}]/.test(char)) {
      depth -= 1
      at += 1
    } else at = afterAll(/[^\s"[\]{},:]+|[\s,:]/y, text, at)
  } while (depth > 0 && at < text.length)
  return at
}

function skipSpace(text: string, at: number): number {
  return afterAll(/\s+/y, text, at)
}

function afterAll(sticky: RegExp, text: string, at: number): number {
  sticky.lastIndex = at
  return at + (sticky.exec(text)?.[0].length ?? 0)
}

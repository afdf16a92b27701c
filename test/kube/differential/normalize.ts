import { parse } from 'yaml'
import { isObject, objectsOf, partOf, textIn, textOf } from '../../../src/kube/api/json.ts'
import { withFields } from '../../../src/kube/api/json.ts'
import type { JsonObject, JsonValue } from '../../../src/proto/index.ts'
import type { Answer } from './caller.ts'
import { fromBigints, parseExact } from '../../../src/kube/api/numbers/exact-json.ts'

/** Text that differs from run to run. It is kept where the case itself sent it. */
const VARIABLE: readonly (readonly [RegExp, string])[] = [
  [/[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}/g, '<uid>'],
  [/\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d(\.\d+)?Z/g, '<time>'],
  [/(?<=kube-api-access-)\w{5}/g, '<suffix>'],
  [/\b10\.0\.0\.\d+\b(?!\/)/g, '<address>'],
  [/(?<=ResourceVersion in (record|the precondition) \()\d+\)/g, '<version>)'],
  [/(?<=resourceVersion\\":\\")\d+/g, '<version>'],
  [/(?<=current: )\d+(?=$|\))/g, '<version>'],
  [/(?<=\()\w+ ago(?=\))/g, '<age> ago'],
  [/^eyJ[\w.-]+$/g, '<token>'],
]
const AGE_COLUMNS = new Set(['Age', 'First Seen', 'Last Seen', 'Last Schedule'])
const PORT_FIELDS = new Set(['nodePort', 'healthCheckNodePort'])

/** Replaces what is variable in the answers of one case: uids, times, versions, allocations. */
export class Normalizer {
  readonly #sent: string
  /** Generated names and allocated ports, with what stands for them. */
  readonly #aliases: Map<string, string>
  /** Versions are numbered as they appear, which shows whether a write changed anything. */
  readonly #versions: string[] = []

  constructor(id: string, sent: string) {
    this.#sent = sent
    this.#aliases = new Map([[id, '$id']])
  }

  normalize(answer: Answer): JsonObject {
    const { code, type, warnings } = answer
    const body = bodyOf(answer)
    this.#learn(body)
    return withFields(
      {},
      {
        code,
        type: type === 'application/json' ? undefined : type,
        warnings: warnings.length === 0 ? undefined : this.#value(warnings.toSorted()),
        body: this.#value(body),
      },
    )
  }

  #learn(value: JsonValue): void {
    if (typeof value !== 'object' || value === null) return
    const { generateName, name, kind, details } = value as JsonObject
    if (typeof generateName === 'string') this.#alias(textOf(name), `${generateName}<suffix>`)
    if (kind === 'Status' && this.#sent.includes('generateName') && isObject(details)) {
      const refused = textIn(details, 'name')
      if (!refused.startsWith('case-')) this.#alias(refused, `${refused.slice(0, -5)}<suffix>`)
    }
    for (const [key, part] of Object.entries(value)) {
      if (PORT_FIELDS.has(key)) this.#alias(textOf(part), '<port>')
      this.#learn(part)
    }
  }

  #alias(text: string, alias: string): void {
    if (text.length >= 5 && !this.#sent.includes(text)) this.#aliases.set(text, alias)
  }

  #value(value: JsonValue): JsonValue {
    if (typeof value === 'string') return this.#text(value)
    if (typeof value === 'number') return this.#aliases.get(String(value)) ?? value
    if (Array.isArray(value)) return value.map((item: JsonValue) => this.#value(item))
    return isObject(value) ? this.#object(value) : value
  }

  #object(given: JsonObject): JsonObject {
    const object = given['kind'] === 'Table' ? withoutAges(given) : given
    const entries = Object.entries(object).map(([key, value]): [string, JsonValue] => {
      if (key === 'resourceVersion') return [key, this.#version(textOf(value), 'uid' in object)]
      // Their order depends on the second in which each was written.
      if (key === 'managedFields') return [key, this.#value(objectsOf(value).toSorted(byManager))]
      return [this.#text(key), this.#value(value)]
    })
    return Object.fromEntries(entries.toSorted(([a], [b]) => (a < b ? -1 : 1)))
  }

  #version(version: string, isOfObject: boolean): string {
    if (version === '') return ''
    if (!isOfObject) return '<version>'
    if (!this.#versions.includes(version)) this.#versions.push(version)
    return `<version ${this.#versions.indexOf(version) + 1}>`
  }

  #text(given: string): string {
    let text = given
    for (const [actual, alias] of [...this.#aliases].toReversed()) {
      text = text.replaceAll(actual, () => alias)
    }
    for (const [pattern, mask] of VARIABLE) {
      text = text.replace(pattern, (found) => (this.#wasSent(found) ? found : mask))
    }
    return text
  }

  #wasSent(text: string): boolean {
    return text.length > 7 && this.#sent.includes(`${text}"`)
  }
}

function bodyOf({ type, body, text }: Answer): JsonValue {
  if (type === 'application/yaml') return fromBigints(parse(text, { intAsBigInt: true }))
  if (type.includes('protobuf')) return '<protobuf>'
  if (Object.keys(body).length > 0 && !('object' in body && 'type' in body)) return body
  if (type !== 'application/json') return text
  // The events of a watch.
  const lines = text.split('\n').filter(Boolean)
  return lines.map((line) => parseExact(line))
}

function byManager(a: JsonObject, b: JsonObject): number {
  const keyOf = (entry: JsonObject): string =>
    ['manager', 'operation', 'subresource', 'apiVersion'].map((key) => textIn(entry, key)).join()
  return keyOf(a) < keyOf(b) ? -1 : 1
}

/** Also drops the descriptions of columns, and all but the name of each row's metadata. */
function withoutAges(table: JsonObject): JsonObject {
  const columns = objectsOf(table['columnDefinitions'])
  const isAge = (at: number): boolean =>
    columns[at]?.['type'] === 'date' || AGE_COLUMNS.has(textOf(columns[at]?.['name']))
  const rows = objectsOf(table['rows']).map((row) => {
    const cells = (row['cells'] as readonly JsonValue[]).map((cell, at) =>
      isAge(at) && /^\d/.test(textOf(cell)) ? '<age>' : cell,
    )
    const object = partOf(row, 'object')
    const name = textIn(partOf(object, 'metadata'), 'name')
    return withFields(row, { cells, object: `${textIn(object, 'kind')} ${name}` })
  })
  const columnDefinitions = columns.map((column) =>
    ['name', 'type', 'format', 'priority'].map((key) => textOf(column[key])).join(),
  )
  return withFields(table, { columnDefinitions, rows })
}

import { errorText } from '../../../base/index.ts'
import { readYamlDocument, sourceText } from '../../../base/yaml/index.ts'
import type { JsonObject, JsonValue } from '../../../proto/index.ts'
import { isObject, partOf, textIn } from '../../api/json.ts'
import { fromBigints } from '../../api/numbers/exact-json.ts'

/** An object to apply. It has an apiVersion, a kind and a name. */
export interface Manifest {
  readonly apiVersion: string
  readonly kind: string
  readonly name: string
  readonly object: JsonObject
  /** The start of an error about it: its file, if it has one. */
  readonly origin: string
}

/** A YAML document, before it is known to be an object of Kubernetes. */
export interface Document {
  readonly value: JsonValue
  readonly origin: string
}

/**
 * The objects of a file. A repeated key is an error, because a forgotten `---` would otherwise hide
 * an object. Throws an error that names the file.
 */
export function parseManifestFile(bytes: Uint8Array, file: string): readonly Manifest[] {
  return parseDocuments(bytes, `${file}: `, true).flatMap(itemsOf).map(checked)
}

/** The documents of a text. Throws an error that starts with `origin` and names the line. */
export function parseDocuments(
  input: string | Uint8Array,
  origin: string,
  isStrict = false,
): readonly Document[] {
  const documents: Document[] = []
  let linesBefore = 0
  try {
    // Files that were joined by `cat` may each start with a byte order mark.
    const text = sourceText(input).replace(/^\uFEFF/gm, '')
    for (const part of text.split(/^(?=---\s)|(?<=^\.\.\. *\n)/m)) {
      const { value, duplicates } = readYamlDocument(part, { exactIntegers: true })
      const key = isStrict ? duplicates[0]?.join('.') : undefined
      if (key !== undefined) throw new Error(`the key ${key} is repeated; is a --- missing?`)
      if (value !== null) documents.push({ value: fromBigints(value), origin })
      linesBefore += part.split('\n').length - 1
    }
  } catch (cause) {
    const inText = (line: string): string => String(Number(line) + linesBefore)
    throw new Error(origin + errorText(cause).replace(/(?<=line )\d+/, inText), { cause })
  }
  return documents
}

/** Unpacks a `List`, as `kubectl get -o yaml` prints one. */
export function itemsOf({ value, origin }: Document): readonly Document[] {
  const items = isObject(value) && textIn(value, 'kind').endsWith('List') && value['items']
  if (!Array.isArray(items)) return [{ value, origin }]
  return items.map((item: JsonValue) => ({ value: item, origin }))
}

/** Throws unless a document has an apiVersion, a kind and a name. */
export function checked({ value: object, origin }: Document): Manifest {
  if (!isObject(object)) throw new Error(`${origin}a manifest must be an object with a kind`)
  const apiVersion = textIn(object, 'apiVersion')
  const kind = textIn(object, 'kind')
  const name = textIn(partOf(object, 'metadata'), 'name')
  const fields = Object.entries({ apiVersion, kind, 'metadata.name': name })
  const missing = fields.filter(([, text]) => text === '').map(([field]) => field)
  if (missing.length === 0) return { apiVersion, kind, name, object, origin }
  const what = `${kind} ${name}`.trim() || 'an object'
  throw new Error(`${origin}${what} has no ${missing.join(' and no ')}`)
}

import { readdirSync, readFileSync, statSync } from 'node:fs'
import { join } from 'node:path'
import { errorText } from '../../base/index.ts'
import { readYaml } from '../../base/yaml/index.ts'
import { isObject, partOf, textIn } from '../../kube/api/json.ts'
import type { JsonObject, JsonValue } from '../../proto/index.ts'
import type { Source } from '../protocol/index.ts'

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
interface Document {
  readonly value: JsonValue
  readonly origin: string
}

/** The objects of a source. Throws an error that names the file and the line. */
export function readManifests(source: Source): readonly Manifest[] {
  const manifests = documentsOf(source).flatMap(itemsOf).map(checked)
  if (manifests.length > 0 || !('path' in source)) return manifests
  throw new Error(`${source.path} holds no object in a .yaml, .yml or .json file`)
}

/** The CRDs in a file or folder. As in envtest, all else is skipped, such as a kustomization. */
export function readDefinitions(path: string): readonly Manifest[] {
  const definitions = documentsOf({ path })
    .flatMap(itemsOf)
    .filter(({ value }) => isObject(value) && value['kind'] === 'CustomResourceDefinition')
  if (definitions.length === 0) throw new Error(`${path} holds no CustomResourceDefinition`)
  return definitions.map(checked)
}

function documentsOf(source: Source): readonly Document[] {
  if ('text' in source) return parseDocuments(source.text, '')
  if (!('path' in source)) return [{ value: source.object as JsonValue, origin: '' }]
  return filesAt(source.path).flatMap((file) => {
    return parseDocuments(readFileSync(file, 'utf8'), `${file}: `)
  })
}

/** The file itself, or a folder's manifests without those of its subfolders, as kubectl does. */
function filesAt(path: string): readonly string[] {
  const found = statSync(path, { throwIfNoEntry: false })
  if (found === undefined) throw new Error(`there is no file or folder ${path}`)
  if (!found.isDirectory()) return [path]
  return readdirSync(path)
    .filter((name) => /\.(ya?ml|json)$/.test(name))
    .toSorted()
    .map((name) => join(path, name))
    .filter((file) => statSync(file).isFile())
}

function parseDocuments(text: string, origin: string): readonly Document[] {
  const documents: Document[] = []
  let linesBefore = 0
  for (const part of text.split(/^(?=---\s)/m)) {
    try {
      const value = readYaml(part) as JsonValue
      if (value !== null) documents.push({ value, origin })
    } catch (cause) {
      const inText = (line: string): string => String(Number(line) + linesBefore)
      throw new Error(origin + errorText(cause).replace(/(?<=line )\d+/, inText), { cause })
    }
    linesBefore += part.split('\n').length - 1
  }
  return documents
}

/** Unpacks a `List`, as `kubectl get -o yaml` prints one. */
function itemsOf({ value, origin }: Document): readonly Document[] {
  const items = isObject(value) && textIn(value, 'kind').endsWith('List') && value['items']
  if (!Array.isArray(items)) return [{ value, origin }]
  return items.map((item: JsonValue) => ({ value: item, origin }))
}

function checked({ value: object, origin }: Document): Manifest {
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

import { readdirSync, readFileSync, statSync } from 'node:fs'
import { join } from 'node:path'
import { isObject } from '../../../kube/api/json.ts'
import {
  checked,
  itemsOf,
  parseDocuments,
  type ManifestDocument,
  type ParsedManifest,
} from '../../../kube/client/manifests/parse.ts'
import type { JsonValue } from '../../../proto/index.ts'
import type { TestManifestSource } from '../protocol/index.ts'

/** The objects of a source. Throws an error that names the file and the line. */
export function readManifests(source: TestManifestSource): readonly ParsedManifest[] {
  const manifests = documentsOf(source).flatMap(itemsOf).map(checked)
  if (manifests.length > 0 || !('path' in source)) return manifests
  throw new Error(`${source.path} holds no object in a .yaml, .yml or .json file`)
}

/** The CRDs in a file or folder. As in envtest, all else is skipped, such as a kustomization. */
export function readDefinitions(path: string): readonly ParsedManifest[] {
  const definitions = documentsOf({ path })
    .flatMap(itemsOf)
    .filter(({ value }) => isObject(value) && value['kind'] === 'CustomResourceDefinition')
  if (definitions.length === 0) throw new Error(`${path} holds no CustomResourceDefinition`)
  return definitions.map(checked)
}

function documentsOf(source: TestManifestSource): readonly ManifestDocument[] {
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

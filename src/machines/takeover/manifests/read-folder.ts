// Finds the objects in a folder such as a user's repository, which has other YAML too.
import { readdir, readFile } from 'node:fs/promises'
import { basename, dirname, join, resolve } from 'node:path'
import { errorText, unlessThrown } from '../../../base/index.ts'
import { readYaml } from '../../../base/yaml/index.ts'
import { isObject, textIn, textsIn } from '../../../kube/api/json.ts'
import {
  checked,
  itemsOf,
  parseDocuments,
  type ParsedManifest,
} from '../../../kube/client/manifests/parse.ts'
import { isWithin, runProgram, textOrEmpty } from '../../../os/index.ts'
import type { JsonObject, JsonValue } from '../../../proto/index.ts'

const HIDDEN = /(^|\/)(\.|node_modules\/)/
const KUSTOMIZATION = /^kustomization\.ya?ml$/
/** A kustomization may name resources on the internet. */
const KUSTOMIZE_MS = 60_000

/** What a folder holds. All paths are relative to it. */
export interface ManifestFolderContents {
  readonly manifests: ParsedManifest[]
  /** The folders of Helm charts, which need values. */
  readonly charts: readonly string[]
  /** The files and kustomizations that could not be read or built. */
  readonly unread: { readonly path: string; readonly cause: string }[]
}

/**
 * Builds each outermost kustomization with kubectl, and reads the files that none of them names.
 */
export async function readFolder(dir: string): Promise<ManifestFolderContents> {
  const paths = (await readdir(dir, { recursive: true }))
    .filter((path) => /\.(ya?ml|json)$/.test(path) && !HIDDEN.test(path))
    .toSorted()
  const charts = paths.filter((path) => basename(path) === 'Chart.yaml').map(dirname)
  const kustomizations = new Map(
    paths
      .filter((path) => KUSTOMIZATION.test(basename(path)))
      .map((path) => [dirname(path), kustomizationAt(join(dir, path))]),
  )
  const named = new Set(
    [...kustomizations].flatMap(([folder, content]) => {
      return textsBelow(content)
        .map((text) => join(folder, text.replace(/^[\w.-]+=/, ''), '.'))
        .filter((path) => path !== folder)
    }),
  )
  const contents: ManifestFolderContents = { manifests: [], charts, unread: [] }
  const seen = new Set<string>()
  const add = async (path: string): Promise<void> => {
    if (seen.has(path)) return
    seen.add(path)
    const kustomization = kustomizations.get(path)
    try {
      const text = await (kustomization ? build(resolve(dir, path)) : readFile(join(dir, path)))
      contents.manifests.push(...objectsIn(text, path))
    } catch (error) {
      contents.unread.push({ path, cause: errorText(error) })
      const parts = textsIn(kustomization ?? {}, 'resources').map((one) => join(path, one, '.'))
      for (const part of parts)
        if (kustomizations.has(part) || paths.includes(part)) await add(part)
    }
  }
  const isInChart = (path: string): boolean =>
    charts.some((chart) => isWithin(resolve(dir, path), resolve(dir, chart, 'templates')))
  const files = paths.filter((path) => !KUSTOMIZATION.test(basename(path)) && !isInChart(path))
  for (const path of [...kustomizations.keys(), ...files]) if (!named.has(path)) await add(path)
  return contents
}

function kustomizationAt(file: string): JsonObject {
  const content = unlessThrown(() => readYaml(textOrEmpty(file)) as JsonValue)
  return isObject(content) ? content : {}
}

function build(folder: string): Promise<string> {
  const line = ['kubectl', 'kustomize', '--load-restrictor=LoadRestrictionsNone', folder]
  return runProgram(line, { signal: AbortSignal.timeout(KUSTOMIZE_MS) })
}

function objectsIn(text: string | Uint8Array, path: string): readonly ParsedManifest[] {
  return parseDocuments(text, `${path}: `)
    .flatMap(itemsOf)
    .filter(({ value }) => {
      return isObject(value) && textIn(value, 'apiVersion') && value['kind'] && value['metadata']
    })
    .map(checked)
}

function textsBelow(value: JsonValue): readonly string[] {
  if (typeof value === 'string') return [value]
  return typeof value === 'object' && value !== null ? Object.values(value).flatMap(textsBelow) : []
}

import {
  isPair,
  isScalar,
  isSeq,
  parseDocument,
  Schema,
  visit,
  type Document,
  type Tags,
} from 'yaml'
import type { JsonValue } from '../../../proto/index.ts'
import { pathText } from '../../api/canonical.ts'
import { MalformedObjectError } from '../../api/errors.ts'
import { textOf } from '../../api/json.ts'
import { checkYamlNesting, checkYamlValue, parseJson } from '../../api/nesting.ts'
import { duplicateKeys } from './duplicate-keys.ts'

/** Aliases that a person writes; more of them, one within another, would fill the memory. */
const ALIASES_MAX = 100

/** Kubernetes reads as YAML 1.1 did that `0400` is octal, `yes` is true, and `<<` merges. */
const OLDER_SCALARS = new Schema({ schema: 'yaml-1.1' }).tags.filter(({ tag, format }) => {
  return tag.endsWith(':bool') || format === 'OCT'
})
const OPTIONS = {
  merge: true,
  uniqueKeys: false,
  customTags: (tags: Tags): Tags => [...OLDER_SCALARS, ...tags],
}

/** What a text says, and the paths of fields that stand twice in it. */
export interface Parsed {
  readonly value: JsonValue
  readonly doubles: readonly string[]
}

/** Reads JSON with what stands twice, of which `JSON.parse` keeps the last in silence. */
export function parseJsonStrictly(text: string): Parsed {
  return { value: parseJson(text), doubles: duplicateKeys(text) }
}

/** Reads YAML. Throws `MalformedObjectError`. */
export function parseYaml(text: string): JsonValue {
  return parseYamlStrictly(text).value
}

/** The same, with what stands twice. */
export function parseYamlStrictly(text: string): Parsed {
  return parsedJson(text) ?? parsedYaml(text)
}

/** JSON is YAML too, and what most clients send: as JSON it is read many times as fast. */
function parsedJson(text: string): Parsed | undefined {
  if (!text.startsWith('{')) return undefined
  try {
    return parseJsonStrictly(text)
  } catch (error) {
    if (error instanceof SyntaxError) return undefined
    throw error
  }
}

function parsedYaml(text: string): Parsed {
  checkYamlNesting(text)
  try {
    const document = parseDocument(text, OPTIONS)
    const [problem] = document.errors
    if (problem !== undefined) throw new MalformedObjectError(`yaml: ${problem.message}`)
    const value = document.toJS({ maxAliasCount: ALIASES_MAX }) as JsonValue
    checkYamlValue(value)
    return { value, doubles: doublesIn(document) }
  } catch (error) {
    // Of aliases; anything else is no fault of the text.
    if (error instanceof ReferenceError) throw new MalformedObjectError(`yaml: ${error.message}`)
    throw error
  }
}

function doublesIn(document: Document): readonly string[] {
  const found: string[] = []
  visit(document, {
    Map: (_, map, ancestors) => {
      const names = new Set<string>()
      for (const { key } of map.items) {
        const name = keyText(key)
        if (names.has(name)) found.push(pathText([...pathOf([...ancestors, map]), name]))
        names.add(name)
      }
    },
  })
  return found
}

/** The steps that lead through these nodes, each within the one before. */
function pathOf(nodes: readonly unknown[]): readonly (string | number)[] {
  return nodes.flatMap((node, at): readonly (string | number)[] => {
    if (isPair(node)) return [keyText(node.key)]
    return isSeq(node) ? [node.items.indexOf(nodes[at + 1])] : []
  })
}

function keyText(key: unknown): string {
  return isScalar(key) ? textOf(key.value as JsonValue) : ''
}

import { readFile } from 'node:fs/promises'
import { parseAllDocuments } from 'yaml'
import { errorText, unlessThrown, UsageError } from '../../base/index.ts'
import { sourceText } from '../../base/yaml/index.ts'
import { ifExists } from '../../os/index.ts'

/** Keys with texts, lists and further mappings. */
export type K3sYamlMapping = Readonly<Record<string, unknown>>

/**
 * Reads a YAML file with `interpret`. Every value is text, so that a password may be `0123`, and as
 * in k3s the last of repeated keys counts. Undefined if the file is missing. Rejects with a
 * `UsageError` that names the file.
 */
export async function readYamlFile<Value>(
  path: string,
  interpret: (mapping: K3sYamlMapping) => Value,
): Promise<Value | undefined> {
  try {
    const bytes = await ifExists(readFile(path))
    return bytes && interpret(mappingIn(sourceText(bytes)))
  } catch (cause) {
    throw new UsageError(`${path}: ${errorText(cause)}`, { cause })
  }
}

export function isMapping(value: unknown): value is K3sYamlMapping {
  return typeof value === 'object' && value !== null && !Array.isArray(value)
}

/** Whether a key has no value. */
export function isBlank(value: unknown): boolean {
  return value === undefined || value === null || ['', '~', 'null'].includes(value as string)
}

/** The truth of a text, in the spellings of YAML 1.1 and of Go's flags. */
export function truthOf(key: string, text: string): boolean {
  if (/^(1|t|true|y|yes|on)$/i.test(text)) return true
  if (/^(0|f|false|n|no|off)$/i.test(text)) return false
  throw new UsageError(`${key}: want true or false`)
}

/** What a copy from a web page brings along, and the parser names only by its consequences. */
function copyingSlipIn(text: string): string | undefined {
  if (/^```/m.test(text)) return 'remove the lines of Markdown that begin with ```'
  return text.includes('\u00a0') ? 'replace its non-breaking spaces with plain ones' : undefined
}

function mappingIn(text: string): K3sYamlMapping {
  const options = { schema: 'failsafe', merge: true, uniqueKeys: false, prettyErrors: false }
  const documents = [...parseAllDocuments(text, options)]
  const [error] = documents.flatMap(({ errors }) => errors)
  if (error !== undefined) {
    const line = text.slice(0, error.pos[0]).split('\n').length
    // The library's message may quote a token.
    const problem = copyingSlipIn(text) ?? error.code.toLowerCase().replaceAll('_', ' ')
    throw new Error(`line ${line} is not valid YAML: ${problem}`)
  }
  const all: unknown[] | undefined = unlessThrown(() => documents.map((one) => one.toJS()))
  if (all === undefined) throw new Error('an alias is not valid; put a leading * in quotes')
  const [first = {}, second] = all.filter((value) => !isBlank(value))
  if (second !== undefined) throw new Error('it has several YAML documents; remove the line ---')
  if (!isMapping(first)) throw new Error('want keys and values, each as "key: value"')
  return first
}

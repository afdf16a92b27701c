// A machine's config file. Its keys are the flags of `init` or `join`.
import { readFile } from 'node:fs/promises'
import { dirname } from 'node:path'
import { isMap, parseDocument, type Document } from 'yaml'
import { errorText, unlessThrown, UsageError } from '../../base/index.ts'
import { ifExists, makeFolder, replaceFile } from '../../os/index.ts'
import {
  readValue,
  type GivenSettingTexts,
  type SettingDeclaration,
  type SettingsTable,
} from '../../base/settings/setting.ts'
import { sourceText } from '../../base/yaml/index.ts'

const BOOL_FORMS = ['', '[bool]']
/** A repeated flag of these forms may replace the earlier one, so a list becomes one text. */
const LIST_FORMS = ['<list>', '<urls>', '<cidrs>']
const YAML_BOOLS: Readonly<Record<string, string>> = {
  yes: 'true',
  on: 'true',
  no: 'false',
  off: 'false',
}

/** The settings in a file, or undefined if it is missing. Rejects with a `UsageError`. */
export async function readMachineConfig(
  path: string,
  table: SettingsTable,
): Promise<GivenSettingTexts | undefined> {
  try {
    const bytes = await ifExists(readFile(path))
    if (bytes === undefined) return undefined
    const entries = Object.entries(valuesOf(documentOf(bytes)))
    return Object.fromEntries(entries.flatMap(([key, value]) => settingOf(table, key, value)))
  } catch (cause) {
    throw new UsageError(`${path}: ${errorText(cause)}`, { cause })
  }
}

/** Sets keys in the file, and keeps its other keys and its comments. */
export async function updateMachineConfig(
  path: string,
  table: SettingsTable,
  given: GivenSettingTexts,
): Promise<void> {
  const document = documentOf((await ifExists(readFile(path))) ?? Buffer.alloc(0))
  if (!isMap(document.contents)) document.contents = document.createNode({})
  for (const [name, { kind, formerly }] of Object.entries(table)) {
    const texts = given[name]?.map((text) => kind.absolute?.(text) ?? text)
    if (texts === undefined) continue
    for (const other of [`no-${name}`, formerly]) document.delete(other)
    const isOneValue = texts.length === 1 || LIST_FORMS.includes(kind.form)
    const value = kind.parse(texts.at(-1) ?? '')
    const whole = texts.reduce<unknown>((earlier, text) => kind.parse(text, earlier), undefined)
    // Where the last text decides alone, the others would only mislead.
    const decides = JSON.stringify(value) === JSON.stringify(whole)
    document.set(name, decides ? texts.at(-1) : isOneValue ? texts.join() : texts)
  }
  await makeFolder(dirname(path))
  await replaceFile(path, Buffer.from(document.toString({ lineWidth: 0 })))
}

/** Every value is read as text, so that a node may be named `no` or `1.10`. */
function documentOf(bytes: Buffer): Document {
  const text = sourceText(bytes)
  const document = parseDocument(text, { schema: 'failsafe', merge: true, prettyErrors: false })
  const [error] = document.errors
  if (error !== undefined) {
    const line = text.slice(0, error.pos[0]).split('\n').length
    // The library's message may quote a token.
    throw new Error(
      `line ${line} is not valid YAML: ${error.code.toLowerCase().replace(/_/g, ' ')}`,
    )
  }
  return document
}

function valuesOf(document: Document): object {
  const values: unknown = unlessThrown(() => document.toJS() || {})
  if (values === undefined) throw new Error('an alias is not valid; put a leading * in quotes')
  if (typeof values === 'object' && values !== null && !Array.isArray(values)) return values
  throw new Error('want keys and values, such as "name: one"')
}

function settingOf(
  table: SettingsTable,
  key: string,
  value: unknown,
): [string, readonly string[]][] {
  const isOff = ([name, row]: [string, SettingDeclaration]): boolean =>
    key === `no-${name}` && !!row.off
  const found = Object.entries(table).find((entry) => {
    return entry[0] === key || entry[1].formerly === key || isOff(entry)
  })
  if (found === undefined) throw new Error(`unknown key ${key}; the keys are the flags in --help`)
  if (value === null || ['', '~', 'null'].includes(value as string)) return []
  const [name, row] = found
  const texts = textsOf(key, row, value)
  const read = readValue(name, row, texts)
  return [[name, isOff(found) ? [`${read !== true}`] : texts]]
}

function textsOf(key: string, { kind }: SettingDeclaration, value: unknown): readonly string[] {
  if (typeof value === 'string') {
    const bool = BOOL_FORMS.includes(kind.form) ? YAML_BOOLS[value.toLowerCase()] : undefined
    return [bool ?? value]
  }
  const pairs = Array.isArray(value) ? undefined : Object.entries(value as object)
  const items: readonly unknown[] = pairs?.map(([, item]) => item) ?? (value as unknown[])
  const takesPairs = kind.form.includes('=')
  if (!items.every((item) => typeof item === 'string') || (pairs && !takesPairs)) {
    throw new Error(`${key}: want a value or a list of values`)
  }
  const texts = pairs?.map((pair) => pair.join('=')) ?? items
  return LIST_FORMS.includes(kind.form) ? [texts.join()] : texts
}

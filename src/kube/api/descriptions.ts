import type { TypeSchema } from './schema.ts'
import { wordsOfOthers } from './other-descriptions.ts'
import { wordsOfPods } from './pod-descriptions.ts'

/**
 * The texts for `kubectl explain`, in this project's own words. Each type has a line `package.Type
 * text`, followed by an indented line per field.
 */
export const allWords = wordsOfPods + wordsOfOthers

/** Fallbacks for fields that mean the same in every type. */
const COMMON: Readonly<Record<string, string>> = {
  apiVersion: 'The group and version that its kind is of, as apps/v1.',
  items: 'The objects.',
  kind: 'What it is, as Deployment.',
  metadata: 'Who it is, and what is noted on it.',
  spec: 'What is wanted of it.',
  status: 'How it stands, as those tell who see to it.',
}

let known: ReadonlyMap<string, string> | undefined

function words(): ReadonlyMap<string, string> {
  if (known !== undefined) return known
  const found = new Map<string, string>()
  let type = ''
  for (const line of allWords.split('\n')) {
    const [, indent = '', name = '', text = ''] = /^( *)(\S+) (.*)$/.exec(line) ?? []
    if (indent === '') type = name
    found.set(indent === '' ? name : `${type}.${name}`, text)
  }
  return (known = found)
}

/** A type's description, or its name split into words if it has none. */
export function describeType(type: TypeSchema): string {
  const name = type.name.split('.').at(-1) ?? type.name
  return words().get(placeOf(type)) ?? name.replaceAll(/([a-z])([A-Z])/g, '$1 $2')
}

/** A field's description, if there is one. */
export function describeField(type: TypeSchema, field: string): string | undefined {
  return words().get(`${placeOf(type)}.${field}`) ?? COMMON[field]
}

/** All versions of a type share their descriptions: `core.Pod` for `core.v1.Pod`. */
function placeOf({ name }: TypeSchema): string {
  return name.replace(/\.v[^.]+\./, '.')
}

import type { TypeSchema } from './schema.ts'
import { wordsOfOthers } from './other-descriptions.ts'
import { wordsOfPods } from './pod-descriptions.ts'

/** All that `kubectl explain` says in our own words: `package.Type words`, then its fields. */
export const allWords = wordsOfPods + wordsOfOthers

/** Fields that mean the same wherever they stand. */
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

/** What a type is. Until it has words of its own, its name is the best there is. */
export function describeType(type: TypeSchema): string {
  const name = type.name.split('.').at(-1) ?? type.name
  return words().get(placeOf(type)) ?? name.replaceAll(/([a-z])([A-Z])/g, '$1 $2')
}

/** What a field of it is, where anything is said of that. */
export function describeField(type: TypeSchema, field: string): string | undefined {
  return words().get(`${placeOf(type)}.${field}`) ?? COMMON[field]
}

/** All versions of a type are told alike: `core.Pod` for `core.v1.Pod`. */
function placeOf({ name }: TypeSchema): string {
  return name.replace(/\.v[^.]+\./, '.')
}

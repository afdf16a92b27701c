import { RESERVED } from '../syntax/parser.ts'

const ESCAPES = new Map([
  ['underscores', '__'],
  ['dot', '.'],
  ['dash', '-'],
  ['slash', '/'],
])

/**
 * The property that a field name in a rule means: `a__dash__b` is `a-b`, and `__namespace__` is
 * `namespace`. A reserved word also means itself.
 */
export function propertyName(field: string): string {
  if (!field.includes('__')) return field
  const word = /^__([a-z]+)__$/.exec(field)?.[1] ?? ''
  if (RESERVED.has(word)) return word
  return field.replaceAll(/__([a-z]+)__/g, (all, name: string) => ESCAPES.get(name) ?? all)
}

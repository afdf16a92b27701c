import { fieldDefaults } from './default-facts.ts'
import type { Facts, FieldFacts, TypeFacts } from './facts.ts'
import { packageOf, shortName } from '../type-names.ts'

/** Kinds that belong to no resource but appear in requests and responses. */
const ALSO = /^io\.k8s\.(apimachinery\.pkg\.apis\.meta\.v1|api\.admission\.v1)\./

/** Generates the table that `typeSchema` reads: a line per type, then a line per field. */
export function typesText(facts: Facts): string {
  const defaults = fieldDefaults(facts)
  const packages = new Map<string, string[]>()
  for (const name of [...reached(facts)].toSorted()) {
    const type = facts.types[name]
    if (type === undefined) throw new Error(`${name} is not among the facts`)
    const short = shortName(name)
    const home = packageOf(short)
    const lines = packages.get(home) ?? []
    packages.set(home, lines)
    lines.push([short.slice(home.length + 1), ...typeFlags(type)].join(' '))
    for (const part of type.inline ?? []) {
      lines.push(`  ~ ${part.pbNumber ?? 0} ${local(shortName(part.type), home)}`)
    }
    for (const [field, known] of Object.entries(type.fields ?? {})) {
      const words = fieldWords(facts, known, home)
      const filled = defaults.get(`${name}.${field}`)
      if (filled !== undefined) words.push(`default=${JSON.stringify(filled)}`)
      lines.push(`  ${field} ${words.join(' ')}`)
    }
  }
  return [...packages].map(([home, lines]) => `= ${home}\n${lines.join('\n')}\n`).join('')
}

function typeFlags({ typeMeta, mapType }: TypeFacts): string[] {
  return [typeMeta === true ? 'kind' : '', mapType ?? ''].filter((flag) => flag !== '')
}

function fieldWords(facts: Facts, field: FieldFacts, home: string): string[] {
  const { list, type } = outerShape(field.type)
  const words = [String(field.pbNumber ?? 0), list + local(shortName(aliased(facts, type)), home)]
  if (field.ptr === true) words.push('ptr')
  if (field.keepEmpty === true) words.push('keep')
  if (field.omitZero === true) words.push('omitZero')
  if (field.required === true) words.push('req')
  if (field.wrap === true) words.push('wrap')
  if (field.listType === 'set') words.push('set')
  if (field.listKeys !== undefined) words.push(`keys=${field.listKeys.join()}`)
  if (field.mapType !== undefined) words.push(field.mapType)
  if (field.patchMergeKey !== undefined) words.push(`merge=${field.patchMergeKey}`)
  else if (field.patchStrategy?.includes('merge') === true) words.push('merge')
  if (field.patchStrategy?.includes('retainKeys') === true) words.push('retainKeys')
  if (field.enum !== undefined) words.push(`enum=${local(shortName(field.enum), home)}`)
  return words
}

/** Splits `[]X` or `map:X` into the table's prefix (`[]` or `{}`) and the type X. */
function outerShape(type: string): { readonly list: string; readonly type: string } {
  if (type.startsWith('[]')) return { list: '[]', type: type.slice(2) }
  if (!type.startsWith('map:')) return { list: '', type }
  const inner = outerShape(type.slice(4))
  return { list: `{}${inner.list}`, type: inner.type }
}

function local(short: string, home: string): string {
  return packageOf(short) === home ? short.slice(home.length + 1) : short
}

function aliased({ types }: Facts, name: string): string {
  const type = types[name]
  return type?.kind === 'alias' && type.type !== undefined ? type.type : name
}

/** Every type reachable from a served kind, its list, or a kind in `ALSO`. */
function reached(facts: Facts): ReadonlySet<string> {
  const served = new Set(facts.resources.map(({ group, version }) => versionOf(group, version)))
  const found = new Set<string>()
  const add = (name: string): void => {
    const real = aliased(facts, name)
    const type = facts.types[real]
    if (type === undefined || type.codec !== undefined || found.has(real)) return
    found.add(real)
    for (const part of type.inline ?? []) add(part.type)
    for (const field of Object.values(type.fields ?? {})) add(outerShape(field.type).type)
  }
  for (const [kind, type] of Object.entries(facts.kinds)) {
    if (served.has(kind.split(' ')[0] ?? '')) add(type)
  }
  for (const [name, { gvk, typeMeta }] of Object.entries(facts.types)) {
    if (ALSO.test(name) && (gvk !== undefined || typeMeta === true)) add(name)
  }
  return found
}

function versionOf(group: string, version: string): string {
  return group === '' ? version : `${group}/${version}`
}

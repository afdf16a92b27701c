import type { Facts, ResourceFacts, SubresourceFacts } from './facts.ts'
import { packageOf, shortName } from '../type-names.ts'

/** The default verbs, which the table omits. */
const STORED = 'create,delete,deletecollection,get,list,patch,update,watch'

/** Generates the table that `builtInKinds` reads: a line per resource, then its subresources. */
export function kindsText({ resources, groups }: Facts): string {
  const sections = new Map<string, string[]>()
  // The core group comes first, so that it wins when two groups use the same name.
  const rank = ({ group, version }: ResourceFacts): string => {
    const place = groups[group]?.prioritizedVersions.indexOf(version) ?? 0
    return `${group} ${place}`
  }
  for (const resource of resources.toSorted((a, b) => (rank(a) < rank(b) ? -1 : 1))) {
    const head = `= ${apiVersion(resource)} ${packageOf(shortName(resource.type))}`
    const lines = sections.get(head) ?? []
    sections.set(head, lines)
    lines.push(resourceText(resource), ...(resource.subresources ?? []).map(subresourceText))
  }
  return [...sections].map(([head, lines]) => `${head}\n${lines.join('\n')}\n`).join('')
}

function resourceText(resource: ResourceFacts): string {
  const { kind, plural, shortNames, categories, storageVersionHash } = resource
  if (resource.singular !== kind.toLowerCase())
    throw new Error(`${kind} has a singular that is not its lower-case name`)
  const words = [kind, plural]
  if (resource.namespaced) words.push('namespaced')
  if (shortNames !== undefined) words.push(`short=${shortNames.join()}`)
  if (categories !== undefined) words.push(`in=${categories.join()}`)
  const verbs = resource.verbs.join()
  if (verbs !== STORED) words.push(`verbs=${verbs}`)
  if (storageVersionHash !== undefined) words.push(`hash=${storageVersionHash}`)
  return words.join(' ')
}

function subresourceText({
  name,
  kind,
  group = '',
  version = '',
  verbs,
}: SubresourceFacts): string {
  const own = version === '' ? kind : `${apiVersion({ group, version })} ${kind}`
  return `  ${name} ${verbs.join()} ${own}`
}

function apiVersion({
  group,
  version,
}: {
  readonly group: string
  readonly version: string
}): string {
  return group === '' ? version : `${group}/${version}`
}

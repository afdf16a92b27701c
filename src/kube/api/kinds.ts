import type { JsonObject } from '../../proto/index.ts'
import type { TypeSchema } from './schema.ts'
import { kindsTable } from './generated/kinds-table.ts'
import { typeSchema } from './types.ts'

/** A part of an object that has calls of its own. */
export interface Subresource {
  readonly name: string
  /** Of what its calls take and answer. */
  readonly apiVersion: string
  readonly kind: string
  readonly verbs: readonly string[]
}

/** A resource in one version: what a server must know to serve a kind of object. */
export interface Kind {
  readonly group: string
  readonly version: string
  /** `apps/v1`, or `v1` in the core group. */
  readonly apiVersion: string
  readonly kind: string
  readonly plural: string
  readonly singular: string
  readonly shortNames: readonly string[]
  readonly categories: readonly string[]
  readonly isNamespaced: boolean
  readonly verbs: readonly string[]
  readonly storageVersionHash: string | undefined
  readonly subresources: readonly Subresource[]
  readonly schema: () => TypeSchema
  /** What its definition says of its objects, where it came by one. */
  readonly openApi?: JsonObject
  /** A stored object with the defaults that its definition has by now, where that has any. */
  readonly filled?: ((stored: JsonObject) => JsonObject) | undefined
  /** What its definition lets its objects be selected by. */
  readonly selectableFields?: readonly string[]
}

const STORED = ['create', 'delete', 'deletecollection', 'get', 'list', 'patch', 'update', 'watch']

/** The kinds that a server knows by itself, the preferred version of a group first. */
export function builtInKinds(): readonly Kind[] {
  const kinds: Kind[] = []
  let apiVersion = ''
  let home = ''
  let subresources: Subresource[] = []
  for (const line of kindsTable.split('\n')) {
    const words = line.trim().split(' ')
    if (line.startsWith('= ')) [, apiVersion = '', home = ''] = words
    else if (line.startsWith(' ')) {
      subresources.push(readSubresource(words, apiVersion))
    } else if (line !== '') {
      subresources = []
      kinds.push(readKind(words, apiVersion, home, subresources))
    }
  }
  return kinds
}

function readKind(
  [kind = '', plural = '', ...flags]: readonly string[],
  apiVersion: string,
  home: string,
  subresources: readonly Subresource[],
): Kind {
  const listed = (name: string): readonly string[] | undefined => valueOf(flags, name)?.split(',')
  return {
    ...groupVersion(apiVersion),
    apiVersion,
    kind,
    plural,
    singular: kind.toLowerCase(),
    shortNames: listed('short') ?? [],
    categories: listed('in') ?? [],
    isNamespaced: flags.includes('namespaced'),
    verbs: listed('verbs') ?? STORED,
    storageVersionHash: valueOf(flags, 'hash'),
    subresources,
    schema: () => typeSchema(`${home}.${kind}`),
  }
}

/** `name verbs kind`, or with another version before the kind. */
function readSubresource(words: readonly string[], parent: string): Subresource {
  const [name = '', verbs = '', ...kind] = words
  const apiVersion = kind.length > 1 ? (kind[0] ?? '') : parent
  return { name, verbs: verbs.split(','), apiVersion, kind: kind.at(-1) ?? '' }
}

/** `apps/v1` in its parts; the core group's name is empty. */
export function groupVersion(apiVersion: string): {
  readonly group: string
  readonly version: string
} {
  const slash = apiVersion.indexOf('/')
  return { group: apiVersion.slice(0, Math.max(0, slash)), version: apiVersion.slice(slash + 1) }
}

/** Where the API serves a version. */
export function versionPath(apiVersion: string): string {
  return apiVersion.includes('/') ? `/apis/${apiVersion}` : `/api/${apiVersion}`
}

function valueOf(flags: readonly string[], name: string): string | undefined {
  return flags.find((flag) => flag.startsWith(`${name}=`))?.slice(name.length + 1)
}

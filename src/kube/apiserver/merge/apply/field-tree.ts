import type { JsonObject, JsonValue } from '../../../../proto/index.ts'
import { isObject } from '../../../api/json.ts'

/**
 * An immutable set of field paths, as in `managedFields`. Each path element has a prefix: `f:` for
 * a field or map key, `k:` for a list item by its keys, `v:` for a list item by its value.
 */
export interface FieldTree {
  /** Whether this path itself is in the set, as opposed to only paths below it. */
  readonly isMember: boolean
  readonly inner: ReadonlyMap<string, FieldTree>
  /** The `fieldsV1` that it was parsed from, so that an unchanged branch is not written anew. */
  readonly json?: JsonObject
}

/** The empty set. */
export const NO_FIELDS: FieldTree = { isMember: false, inner: new Map() }

/** The set that holds only the current path. */
export const WHOLE: FieldTree = { isMember: true, inner: new Map() }

/** Builds a tree without empty branches, so that an empty set is always {@link NO_FIELDS}. */
export function treeOf(
  isMember: boolean,
  inner: Iterable<readonly [string, FieldTree]>,
): FieldTree {
  const kept = new Map<string, FieldTree>()
  for (const [step, tree] of inner) if (!isEmptyTree(tree)) kept.set(step, tree)
  if (kept.size > 0) return { isMember, inner: kept }
  return isMember ? WHOLE : NO_FIELDS
}

export function isEmptyTree({ isMember, inner }: FieldTree): boolean {
  return !isMember && inner.size === 0
}

export function union(a: FieldTree, b: FieldTree): FieldTree {
  if (isEmptyTree(a)) return b
  if (isEmptyTree(b)) return a
  let inner: Map<string, FieldTree> | undefined
  for (const [step, tree] of b.inner) {
    const own = a.inner.get(step)
    const both = own === undefined ? tree : union(own, tree)
    if (both !== own) inner = (inner ?? new Map(a.inner)).set(step, both)
  }
  const isMember = a.isMember || b.isMember
  return inner === undefined && isMember === a.isMember ? a : { isMember, inner: inner ?? a.inner }
}

/** The paths in `a` and not in `b`. */
export function difference(a: FieldTree, b: FieldTree): FieldTree {
  let inner: Map<string, FieldTree> | undefined
  for (const [step, tree] of b.inner) {
    const own = a.inner.get(step)
    const left = own && difference(own, tree)
    if (left !== undefined && left !== own) inner = (inner ?? new Map(a.inner)).set(step, left)
  }
  const isMember = a.isMember && !b.isMember
  return inner === undefined && isMember === a.isMember ? a : treeOf(isMember, inner ?? a.inner)
}

export function intersection(a: FieldTree, b: FieldTree): FieldTree {
  const inner: [string, FieldTree][] = []
  for (const [step, tree] of a.inner) {
    const other = b.inner.get(step)
    if (other !== undefined) inner.push([step, intersection(tree, other)])
  }
  return treeOf(a.isMember && b.isMember, inner)
}

/** The paths of `a` that are not at or below a member of `b`. */
export function outside(a: FieldTree, b: FieldTree): FieldTree {
  if (b.isMember) return NO_FIELDS
  const inner = [...a.inner].map(([step, tree]): [string, FieldTree] => {
    const other = b.inner.get(step)
    return [step, other === undefined ? tree : outside(tree, other)]
  })
  return treeOf(a.isMember, inner)
}

/** Yields the path of every member: direct children first, then their descendants. */
export function* membersOf(
  { inner }: FieldTree,
  path: readonly string[] = [],
): Generator<readonly string[], void, void> {
  const steps = [...inner].toSorted(([a], [b]) => (a < b ? -1 : 1))
  for (const [step, tree] of steps) if (tree.isMember) yield [...path, step]
  for (const [step, tree] of steps) yield* membersOf(tree, [...path, step])
}

/** Serializes to `fieldsV1`. */
export function treeToJson({ isMember, inner, json: parsed }: FieldTree): JsonObject {
  if (parsed !== undefined) return parsed
  const json: { [step: string]: JsonValue } = isMember && inner.size > 0 ? { '.': {} } : {}
  for (const step of [...inner.keys()].toSorted()) {
    json[step] = treeToJson(inner.get(step) ?? NO_FIELDS)
  }
  return json
}

/** Parses `fieldsV1`, ignoring malformed parts. */
export function treeFromJson(json: JsonValue | undefined): FieldTree {
  if (typeof json !== 'object' || json === null || Array.isArray(json)) return NO_FIELDS
  return inside(json as JsonObject, false)
}

function inside(json: JsonObject, isNamed: boolean): FieldTree {
  const steps = Object.keys(json)
  if (steps.length === 0) return isNamed ? WHOLE : NO_FIELDS
  const isMember = '.' in json
  const inner = new Map<string, FieldTree>()
  for (const step of steps) {
    const value = json[step]
    const tree = step !== '.' && isObject(value) ? inside(value, true) : NO_FIELDS
    if (!isEmptyTree(tree)) inner.set(step, tree)
  }
  const isWellFormed = inner.size > 0 && inner.size + Number(isMember) === steps.length
  return isWellFormed ? { isMember, inner, json } : treeOf(isMember, inner)
}

import type { JsonObject, JsonValue } from '../../proto/index.ts'
import { isObject, partOf, textIn, withFields } from './json.ts'

/** An object's metadata; empty where there is none. */
export function metadataOf(object: JsonObject): JsonObject {
  const metadata = object['metadata']
  return isObject(metadata) ? metadata : {}
}

/** The object with some of its metadata replaced; undefined takes it away. */
export function withMetadata(
  object: JsonObject,
  changes: Readonly<Record<string, JsonValue | undefined>>,
): JsonObject {
  return { ...object, metadata: withFields(metadataOf(object), changes) }
}

export function nameOf(object: JsonObject): string {
  return textIn(metadataOf(object), 'name')
}

export function uidOf(object: JsonObject): string {
  return textIn(metadataOf(object), 'uid')
}

export function finalizersOf(object: JsonObject): readonly string[] {
  return listIn(metadataOf(object), 'finalizers')
}

/** Definitions add kinds of that name, too. */
export function isNamespace({ kind, apiVersion }: JsonObject): boolean {
  return kind === 'Namespace' && apiVersion === 'v1'
}

/** The finalizers that a namespace has beside its own, for what is in it. */
export function contentFinalizersOf(object: JsonObject): readonly string[] {
  return isNamespace(object) ? listIn(partOf(object, 'spec'), 'finalizers') : []
}

function listIn(part: JsonObject, name: string): readonly string[] {
  const list = part[name]
  return Array.isArray(list) ? (list as readonly string[]) : []
}

import type { JsonObject } from '../../../proto/index.ts'
import type { ObjectMeta } from '../generated/meta.ts'

/** The metadata of an object that the API server has stored. */
export interface StoredMeta extends ObjectMeta {
  readonly name: string
  readonly uid: string
  readonly resourceVersion: string
  readonly creationTimestamp: string
}

/** The metadata of a stored object of a namespaced kind. */
export interface NamespacedMeta extends StoredMeta {
  readonly namespace: string
}

/** What the objects of all kinds have in common. */
export interface KubeObject {
  readonly apiVersion: string
  readonly kind: string
  readonly metadata: StoredMeta
}

/** Names a collection of objects and carries their type. `generated/` has one for each kind. */
export interface Resource<Type extends KubeObject = KubeObject> {
  readonly apiVersion: string
  readonly kind: string
  readonly plural: string
  readonly isNamespaced: boolean
  /** The server may lack this resource or version. Until it has it, an informer is empty. */
  readonly isOptional?: boolean
  /** Never set. It lets the compiler infer `Type`. */
  readonly type?: Type
}

/** A value as a client writes it: any field may be left to the server. */
export type Draft<Type> = Type extends readonly (infer Item)[]
  ? readonly Draft<Item>[]
  : Type extends object
    ? { readonly [Name in keyof Type]?: Draft<Type[Name]> | undefined }
    : Type

/** Identifies an object among those of its resource. An object's metadata is one. */
export interface ObjectName {
  readonly namespace?: string | undefined
  readonly name: string
}

/** `namespace/name`, or `name` for a cluster-scoped object. */
export function keyOf({ namespace, name }: ObjectName): string {
  return namespace === undefined || namespace === '' ? name : `${namespace}/${name}`
}

/** The keys of these objects. */
export function keysOf(objects: readonly KubeObject[]): string[] {
  return objects.map(({ metadata }) => keyOf(metadata))
}

/** The inverse of {@link keyOf}. */
export function splitKey(key: string): ObjectName {
  const slash = key.indexOf('/')
  return slash < 0 ? { name: key } : { namespace: key.slice(0, slash), name: key.slice(slash + 1) }
}

/** An object for code that is about any kind. */
export function asJson(object: KubeObject): JsonObject {
  return object as unknown as JsonObject
}

/** Whether the object's deletion has begun. */
export function isDeleting({ metadata }: KubeObject): boolean {
  return metadata.deletionTimestamp !== undefined
}

/** Orders objects from the oldest to the newest, and by name within a second. */
export function oldestFirst({ metadata: a }: KubeObject, { metadata: b }: KubeObject): number {
  return compareText(a.creationTimestamp, b.creationTimestamp) || compareText(a.name, b.name)
}

/** Orders by code unit, which unlike `localeCompare` is the same on every machine. */
export function compareText(a: string, b: string): number {
  return Number(a > b) - Number(a < b)
}

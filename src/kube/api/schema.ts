/** A value that is no object of named fields: what JSON and protobuf make of it is its own. */
export type Scalar =
  | 'string'
  | 'int32'
  | 'int64'
  | 'bool'
  | 'float64'
  | 'bytes'
  | 'time'
  | 'microTime'
  | 'quantity'
  | 'intOrString'
  /** Any JSON at all; in protobuf its text. */
  | 'raw'
  | 'json'
  | 'fieldsV1'
  | 'schemaOrArray'
  | 'schemaOrBool'
  | 'schemaOrStringArray'

/**
 * One field. `relation` is how several writers share it: `atomic` has one owner, in a `granular`
 * value each part has its own, a `set` is known by its items and a `keyed` list by their `keys`.
 * Undefined: as the field's type has it.
 */
export interface FieldSchema {
  readonly name: string
  /** In protobuf; 0 where there is none. */
  readonly number: number
  readonly shape: 'single' | 'list' | 'map' | 'mapOfLists'
  readonly scalar: Scalar | undefined
  /** Its type, where it is no scalar. Types hold each other, so it is looked up when needed. */
  readonly object: (() => TypeSchema) | undefined
  /** What its items or values are, where a definition makes them lists or maps in their turn. */
  readonly nested?: FieldSchema | undefined
  /** Absent differs from zero. */
  readonly isPointer: boolean
  /** Null is a value of it, and no other word for its absence. */
  readonly keepsNull: boolean
  /** What becomes of a null in a definition's list or map; in others it is a zero. */
  readonly nullItems?: 'kept' | 'dropped'
  /** Written in JSON also when it is empty. */
  readonly isKept: boolean
  readonly isRequired: boolean
  /** In protobuf the list is a message of its own. */
  readonly isWrapped: boolean
  readonly relation: 'atomic' | 'granular' | 'set' | 'keyed' | undefined
  readonly keys: readonly string[]
  /** Strategic merge patch: lists are merged, items being the same where this key is. */
  readonly mergeKey: string | undefined
  readonly isMerged: boolean
  /** Strategic merge patch: a patch may say which keys alone are left. */
  readonly retainsKeys: boolean
  readonly enumName: string | undefined
  /** What a server fills in where it is absent. */
  readonly filled: unknown
}

/** Fields of another type that stand among those of this one; in protobuf they are a message. */
export interface InlinePart {
  readonly number: number
  readonly type: TypeSchema
}

/** A type with named fields. */
export interface TypeSchema {
  /** As `core.v1.Pod`. */
  readonly name: string
  /** It has `apiVersion` and `kind`. */
  readonly isKind: boolean
  readonly isAtomic: boolean
  /** Fields that it does not name are kept as they are. */
  readonly keepsUnknown: boolean
  readonly parts: readonly InlinePart[]
  /** Its own, without those of its parts. */
  readonly fields: readonly FieldSchema[]
  /** All that may stand in its JSON, but for `apiVersion` and `kind`. */
  readonly byName: ReadonlyMap<string, FieldSchema>
}

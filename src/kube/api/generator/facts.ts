/** The generator's input file of Kubernetes API facts: types, resources and defaults. */
export interface Facts {
  /** By OpenAPI type name. */
  readonly types: Readonly<Record<string, TypeFacts>>
  readonly enums: Readonly<Record<string, EnumFacts>>
  readonly resources: readonly ResourceFacts[]
  /** Each group's versions, the preferred one first. */
  readonly groups: Readonly<Record<string, { readonly prioritizedVersions: readonly string[] }>>
  /** `apiVersion kind` -> type. */
  readonly kinds: Readonly<Record<string, string>>
  /** `group/version/Kind` -> the server's defaults, by path. */
  readonly serverDefaults: Readonly<Record<string, DefaultFacts>>
}

export interface TypeFacts {
  readonly type?: string
  readonly kind?: 'alias' | 'wrapper'
  readonly codec?: string
  readonly typeMeta?: boolean
  readonly mapType?: 'atomic' | 'granular'
  readonly inline?: readonly { readonly type: string; readonly pbNumber?: number }[]
  readonly fields?: Readonly<Record<string, FieldFacts>>
  readonly gvk?: readonly [group: string, version: string, kind: string]
}

export interface FieldFacts {
  readonly type: string
  readonly pbNumber?: number
  readonly ptr?: boolean
  readonly keepEmpty?: boolean
  readonly omitZero?: boolean
  readonly required?: boolean
  readonly wrap?: boolean
  readonly enum?: string
  readonly listType?: 'atomic' | 'map' | 'set' | 'unset'
  readonly listKeys?: readonly string[]
  readonly mapType?: 'atomic' | 'granular'
  readonly patchStrategy?: string
  readonly patchMergeKey?: string
}

export interface EnumFacts {
  readonly closed?: boolean
  readonly values: readonly string[]
}

export interface ResourceFacts {
  readonly group: string
  readonly version: string
  readonly kind: string
  readonly plural: string
  readonly singular: string
  readonly shortNames?: readonly string[]
  readonly categories?: readonly string[]
  readonly namespaced: boolean
  readonly verbs: readonly string[]
  readonly storageVersionHash?: string
  readonly type: string
  readonly subresources?: readonly SubresourceFacts[]
}

export interface SubresourceFacts {
  readonly name: string
  readonly kind: string
  readonly group?: string
  readonly version?: string
  readonly verbs: readonly string[]
}

export interface DefaultFacts {
  /** Defaults that even an empty object gets. */
  readonly always?: Readonly<Record<string, unknown>>
  /** Defaults that apply once the parent field is set. */
  readonly whenParentSet?: Readonly<Record<string, unknown>>
}

import { convertObject } from '../../../api/convert.ts'
import type { ApiKind } from '../../../api/kinds.ts'
import { metadataOf } from '../../../api/metadata.ts'
import type { StoredObject } from '../../storage/stored-object.ts'
import { partialOf } from '../../tables/table.ts'
import { lacksDefaults } from './lacks-defaults.ts'
import { exactText } from '../../../api/numbers/exact-json.ts'

/** Bytes that are sent one after the other. They may be views of a stored text. */
export type ResponseChunks = readonly Uint8Array[]

const METADATA = '"metadata":{'
const heads = new WeakMap<ApiKind, Buffer>()

/** Whether a stored text is the object as `kind` serves it, so that it needs no parsing. */
export function isServedAsStored(kind: ApiKind, stored: StoredObject): boolean {
  return stored.startsWith(headOf(kind)) && !lacksDefaults(kind, stored)
}

/** An object as JSON. */
export function objectJson(kind: ApiKind, stored: StoredObject): ResponseChunks {
  if (!isServedAsStored(kind, stored)) return textOf(convertObject(stored.read(), kind))
  const end = stored.metadataEnd
  const version = versionField(stored, end > headOf(kind).length)
  return [stored.part(0, end), Buffer.from(version), stored.part(end)]
}

/** An object as a `PartialObjectMetadata` of `meta.k8s.io/version`. */
export function metadataJson(kind: ApiKind, stored: StoredObject, version: string): ResponseChunks {
  if (!isServedAsStored(kind, stored)) {
    return textOf(partialOf(convertObject(stored.read(), kind), version))
  }
  const start = headOf(kind).length
  const end = stored.metadataEnd
  const head = `{"kind":"PartialObjectMetadata","apiVersion":"meta.k8s.io/${version}",${METADATA}`
  const tail = `${versionField(stored, end > start)}}}`
  return [Buffer.from(head), stored.part(start, end), Buffer.from(tail)]
}

/** An item of a list. It omits `kind` and `apiVersion`, unless it is a custom resource. */
export function itemJson(kind: ApiKind, stored: StoredObject): ResponseChunks {
  const isWhole = 'definition' in kind
  if (isServedAsStored(kind, stored)) {
    if (isWhole) return stored.pieces()
    const rest = stored.part(headOf(kind).length)
    const joint = rest[0] === 0x7d ? '' : ','
    return [Buffer.from(`{${METADATA}${versionField(stored, false)}${joint}`), rest]
  }
  const whole = convertObject(stored.read(), kind)
  if (isWhole) return textOf(whole)
  const { kind: _, apiVersion: __, ...object } = whole
  return textOf({ metadata: metadataOf(object), ...object })
}

/** How the stored texts of a kind begin. */
function headOf(kind: ApiKind): Buffer {
  return heads.getOrInsertComputed(kind, () =>
    Buffer.from(`{"kind":"${kind.kind}","apiVersion":"${kind.apiVersion}",${METADATA}`),
  )
}

function versionField({ revision }: StoredObject, followsField: boolean): string {
  return `${followsField ? ',' : ''}"resourceVersion":"${revision}"`
}

function textOf(object: unknown): ResponseChunks {
  return [Buffer.from(exactText(object))]
}

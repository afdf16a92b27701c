import type { ApiKind } from '../../../api/kinds.ts'
import { inEnvelope } from '../../../api/protobuf/protobuf.ts'
import { transcode } from '../../../api/protobuf/transcoder.ts'
import type { NegotiatedFormat } from '../../http/negotiate.ts'
import { protobufType } from '../../http/response.ts'
import type { StoredObject } from '../../storage/stored-object.ts'
import { EncodedObjectCache } from './encoded-object-cache.ts'
import { isServedAsStored, metadataJson, objectJson, type ResponseChunks } from './json-forms.ts'

const PARTIAL = 'PartialObjectMetadata'

const objects = new EncodedObjectCache<Uint8Array>(32 << 20)
const partials = new EncodedObjectCache<Uint8Array>(8 << 20)

/** A stored object as a response body. Undefined if the form needs the parsed object. */
export function encodeStored(
  kind: ApiKind,
  stored: StoredObject,
  form: NegotiatedFormat,
): ResponseChunks | undefined {
  const { encoding, as, version, isPretty } = form
  if (encoding === 'protobuf') {
    const message = protobufMessage(kind, stored, form)
    if (as === 'object') return inEnvelope(kind.apiVersion, kind.kind, [message])
    return inEnvelope(`meta.k8s.io/${version}`, PARTIAL, [message])
  }
  if (encoding === 'yaml' || as === 'table' || isPretty === true) return undefined
  return as === 'object' ? objectJson(kind, stored) : metadataJson(kind, stored, version)
}

/** An object or its metadata as protobuf, without the envelope. Throws `ApiError`. */
export function protobufMessage(
  kind: ApiKind,
  stored: StoredObject,
  { as }: NegotiatedFormat,
): Uint8Array {
  const isWhole = as === 'object'
  const cache = isWhole ? objects : partials
  const known = cache.get(kind, stored)
  if (known !== undefined) return known
  const type = isWhole
    ? protobufType(kind.apiVersion, kind.kind)
    : protobufType('meta.k8s.io/v1', PARTIAL)
  const json = isWhole ? jsonForProtobuf(kind, stored) : metadataJson(kind, stored, 'v1')
  const message = transcode(type, Buffer.concat(json))
  return cache.keep(kind, stored, message, message.length)
}

/** Protobuf has its own order of fields, so the end of the metadata need not be searched for. */
function jsonForProtobuf(kind: ApiKind, stored: StoredObject): ResponseChunks {
  return isServedAsStored(kind, stored) ? stored.pieces() : objectJson(kind, stored)
}

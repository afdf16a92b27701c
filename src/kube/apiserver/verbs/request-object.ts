import type { JsonObject } from '../../../proto/index.ts'
import { metadataOf, withMetadata } from '../../api/metadata.ts'
import { kindSchema } from '../../api/kind-schema.ts'
import { textIn } from '../../api/json.ts'
import { ApiError } from '../api-error.ts'
import { validationOf, type Call } from '../http/request.ts'
import { readContentType } from '../http/negotiate.ts'
import { readObject, type Expected, type ReadObject } from './read-object.ts'

/** Decodes the object in a request's body. Throws `ApiError`. */
export async function requestObject(call: Call): Promise<ReadObject> {
  const body = await call.body()
  const encoding = readContentType(call.request.headers['content-type'])
  return readObject(body, encoding, expected(call), validationOf(call))
}

/** The type of a request's body; a subresource may have its own. */
export function expected({ kind, target }: Call): Expected {
  const served = kind.subresources.find(({ name }) => name === target.subresource) ?? kind
  const schema = kindSchema(served.apiVersion, served.kind) ?? kind.schema()
  return { apiVersion: served.apiVersion, kind: served.kind, schema }
}

/** Throws `ApiError` unless the object's name matches the URL. */
export function checkName({ target: { name } }: Call, given: string): void {
  if (given === name) return
  const message = `the name of the object (${given}) does not match the name on the URL (${name})`
  throw new ApiError('BadRequest', message)
}

/** Sets the object's namespace from the URL. Throws `ApiError` if the two conflict. */
export function inNamespace({ target }: Call, object: JsonObject): JsonObject {
  const given = textIn(metadataOf(object), 'namespace')
  if (given !== '' && target.namespace !== '' && given !== target.namespace) {
    const message =
      'the namespace of the provided object does not match the namespace sent on the request'
    throw new ApiError('BadRequest', message)
  }
  const namespace = target.namespace === '' ? undefined : target.namespace
  return withMetadata(object, { namespace })
}

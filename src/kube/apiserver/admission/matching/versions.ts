import { errorText } from '../../../../base/index.ts'
import type { JsonObject } from '../../../../proto/index.ts'
import { convertObject } from '../../../api/convert.ts'
import { textIn } from '../../../api/json.ts'
import type { ApiKind } from '../../../api/kinds.ts'
import { metadataOf, withMetadata } from '../../../api/metadata.ts'
import { internalError } from '../../api-error.ts'
import { CrdWebhookConverter } from '../../crd/crd-webhook-converter.ts'
import { StoredObject, textToStore } from '../../storage/stored-object.ts'
import type { AdmissionPluginDeps, AdmissionAttributes } from '../plugin.ts'

/** A request as a webhook or a policy sees it: in the version that its rules name. */
export interface VersionedAdmissionRequest {
  readonly attributes: AdmissionAttributes
  readonly kind: ApiKind
  /** Null for a delete. */
  readonly object: JsonObject | null
  readonly oldObject: JsonObject | null
}

/** Converts the objects of a request to the version of `kind`. Rejects with `ApiError`. */
export async function versioned(
  attributes: AdmissionAttributes,
  kind: ApiKind,
  services: AdmissionPluginDeps,
): Promise<VersionedAdmissionRequest> {
  const { operation, object, oldObject } = attributes
  return {
    attributes,
    kind,
    object: operation === 'DELETE' ? null : await inVersion(object, kind, services),
    oldObject: oldObject === undefined ? null : await inVersion(oldObject, kind, services),
  }
}

/**
 * Converts an object to the version of `kind`, by the conversion webhook if there is one. An object
 * of another kind, such as a Scale, is the same in all versions. Rejects with `ApiError`.
 */
export async function inVersion(
  object: JsonObject,
  kind: ApiKind,
  { webhooks, random }: AdmissionPluginDeps,
): Promise<JsonObject> {
  if (object['apiVersion'] === kind.apiVersion || object['kind'] !== kind.kind) return object
  const convert = new CrdWebhookConverter(webhooks, random).of(kind)
  if (convert === undefined) return convertObject(object, kind)
  const revision = Number(textIn(metadataOf(object), 'resourceVersion'))
  const given = new StoredObject('', revision, textToStore(object))
  const [converted = given] = await convert([given], kind).catch((error: unknown) => {
    throw internalError(errorText(error))
  })
  const read = converted.read()
  return revision > 0 ? read : withMetadata(read, { resourceVersion: undefined })
}

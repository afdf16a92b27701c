import { isDeepStrictEqual } from 'node:util'
import type { JsonObject } from '../../../proto/index.ts'
import { partOf } from '../../api/json.ts'
import type { ExtensionApiClient } from './extension-api-client.ts'
import type { AggregatedGroupVersion } from './api-services.ts'

/** The part of an OpenAPI v2 document that describes one group version. */
export interface ExtensionOpenApiPart {
  readonly paths: JsonObject
  readonly definitions: JsonObject
}

const NOTHING: ExtensionOpenApiPart = { paths: {}, definitions: {} }

/**
 * Fetches a version's OpenAPI v2 types. Returns `before` itself if they are unchanged or
 * unavailable.
 */
export async function typesOf(
  servers: ExtensionApiClient,
  version: AggregatedGroupVersion,
  before = NOTHING,
): Promise<ExtensionOpenApiPart> {
  if (!version.isAvailable) return before
  const document = await servers.read(version, '/openapi/v2').catch(() => undefined)
  if (document === undefined) return before
  const home = `/apis/${version.apiVersion}/`
  const own = Object.entries(partOf(document, 'paths')).filter(([path]) => {
    return `${path}/`.startsWith(home)
  })
  const types = { paths: Object.fromEntries(own), definitions: partOf(document, 'definitions') }
  return isDeepStrictEqual(types, before) ? before : types
}

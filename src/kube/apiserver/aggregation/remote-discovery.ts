import type { JsonObject } from '../../../proto/index.ts'
import { objectsOf, partOf, textIn } from '../../api/json.ts'
import type { ExtensionApiClient } from './extension-api-client.ts'
import type { AggregatedGroupVersion } from './api-services.ts'

/** An extension API server's description of one group version. */
interface ExtensionApiDiscovery {
  /** The entries of its `APIResourceList`. */
  readonly resources: readonly JsonObject[]
  /** The path of its OpenAPI v3 document; empty if it has none. */
  readonly openApi: string
}

/** A description, and whether the latest attempt to fetch it succeeded. */
export interface ExtensionApiDiscoveryState extends ExtensionApiDiscovery {
  readonly version: AggregatedGroupVersion
  readonly isCurrent: boolean
}

const NOTHING: ExtensionApiDiscovery = { resources: [], openApi: '' }

/**
 * Fetches the description of a version. If the server does not answer, the previous one is kept.
 */
export async function describe(
  servers: ExtensionApiClient,
  version: AggregatedGroupVersion,
  before: ExtensionApiDiscovery = NOTHING,
): Promise<ExtensionApiDiscoveryState> {
  const asked = version.isAvailable ? await ask(servers, version).catch(() => undefined) : undefined
  const { resources, openApi } = asked ?? before
  return { version, resources, openApi, isCurrent: asked !== undefined }
}

async function ask(
  servers: ExtensionApiClient,
  version: AggregatedGroupVersion,
): Promise<ExtensionApiDiscovery> {
  const place = `apis/${version.apiVersion}`
  const [{ resources }, openApi] = await Promise.all([
    servers.read(version, `/${place}`),
    servers.read(version, '/openapi/v3').catch((): JsonObject => ({})),
  ])
  const url = textIn(partOf(partOf(openApi, 'paths'), place), 'serverRelativeURL')
  const isOwn = url.startsWith(`/openapi/v3/${place}`)
  return { resources: objectsOf(resources), openApi: isOwn ? url : '' }
}

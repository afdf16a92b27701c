import type { JsonObject } from '../../../proto/index.ts'
import { objectsOf, partOf, textIn } from '../../api/json.ts'
import type { ForeignServers } from './remote-servers.ts'
import type { ForeignVersion } from './api-services.ts'

/** An extension API server's description of one group version. */
interface Description {
  /** The entries of its `APIResourceList`. */
  readonly resources: readonly JsonObject[]
  /** The path of its OpenAPI v3 document; empty if it has none. */
  readonly openApi: string
}

/** A description, and whether the latest attempt to fetch it succeeded. */
export interface ForeignDescription extends Description {
  readonly version: ForeignVersion
  readonly isCurrent: boolean
}

const NOTHING: Description = { resources: [], openApi: '' }

/**
 * Fetches the description of a version. If the server does not answer, the previous one is kept.
 */
export async function describe(
  servers: ForeignServers,
  version: ForeignVersion,
  before: Description = NOTHING,
): Promise<ForeignDescription> {
  const asked = version.isAvailable ? await ask(servers, version).catch(() => undefined) : undefined
  const { resources, openApi } = asked ?? before
  return { version, resources, openApi, isCurrent: asked !== undefined }
}

async function ask(servers: ForeignServers, version: ForeignVersion): Promise<Description> {
  const place = `apis/${version.apiVersion}`
  const [{ resources }, openApi] = await Promise.all([
    servers.read(version, `/${place}`),
    servers.read(version, '/openapi/v3').catch((): JsonObject => ({})),
  ])
  const url = textIn(partOf(partOf(openApi, 'paths'), place), 'serverRelativeURL')
  const isOwn = url.startsWith(`/openapi/v3/${place}`)
  return { resources: objectsOf(resources), openApi: isOwn ? url : '' }
}

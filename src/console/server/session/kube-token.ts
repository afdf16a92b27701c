import type { Clock } from '../../../base/index.ts'
import type { ApiServerConnectionConfig } from '../../../kube/client/access.ts'
import { ApiClient, ApiRefusal } from '../../../kube/client/api-client.ts'
import { HttpRefusal } from '../http/messages.ts'
import { openKube, type ConsoleKubeAccess } from '../kube/access.ts'
import type { ConsoleUserAccess } from './console-sessions.ts'

const REVIEW_PATH = '/apis/authentication.k8s.io/v1/selfsubjectreviews'
const REVIEW = { apiVersion: 'authentication.k8s.io/v1', kind: 'SelfSubjectReview' }
const REVIEW_MS = 15_000

/** Why no token can sign in at this API, if so. */
export function tokenObstacle({ url }: ApiServerConnectionConfig): string | undefined {
  if (url.startsWith('https:')) return undefined
  return 'Tokens cannot sign in, because the Kubernetes API is not served over https.'
}

/** The rights of a bearer token. Of the owner's access it gets only the address and the CA. */
export async function rightsOfToken(
  owner: ApiServerConnectionConfig,
  token: string,
  clock: Clock,
): Promise<ConsoleUserAccess> {
  const obstacle = tokenObstacle(owner)
  if (obstacle !== undefined) throw new HttpRefusal(403, obstacle)
  if (!/^[!-~]+$/.test(token)) throw new HttpRefusal(401, 'this is not a bearer token')
  const { url, ca, serverName, skipsVerification = false } = owner
  const server = { url, ca, serverName, skipsVerification }
  const credentials = { get: async () => ({ authorization: `Bearer ${token}` }) }
  const kube = openKube({ ...server, credentials })
  const user = await userOf(kube, clock)
  // A proxy in front of the API may ignore the token, and add credentials of its own.
  if (user === undefined || user === (await userOf(openKube(server), clock))) {
    throw new HttpRefusal(401, 'the Kubernetes API does not accept this token')
  }
  return { via: 'kubeToken', user, kube }
}

/** Undefined if the API takes the caller for anonymous, or refuses it. */
async function userOf({ transport }: ConsoleKubeAccess, clock: Clock): Promise<string | undefined> {
  const client = new ApiClient({ transport, clock, name: 'keelson-console', callMs: REVIEW_MS })
  try {
    const { status } = await client.call('POST', REVIEW_PATH, REVIEW)
    const name = (status as { userInfo?: { username?: string } } | undefined)?.userInfo?.username
    return name === '' || name === 'system:anonymous' ? undefined : name
  } catch (error) {
    if (error instanceof ApiRefusal && [401, 403].includes(error.status)) return undefined
    throw error
  }
}

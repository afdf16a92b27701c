import type { IncomingMessage } from 'node:http'
import type { TLSSocket } from 'node:tls'
import { partOf } from '../../api/json.ts'
import type { KubeClient } from '../../client/kube-client.ts'
import { HttpError } from './agent-api.ts'

const REVIEWS = '/apis/authorization.k8s.io/v1/subjectaccessreviews'

/**
 * Rejects with `HttpError` unless the client's certificate allows `verb` on the node's `proxy`.
 * `system:masters` needs no review, so an administrator gets in while the API is down.
 */
export async function authorize(
  { api }: KubeClient,
  nodeName: string,
  request: IncomingMessage,
  verb: 'get' | 'create',
): Promise<void> {
  const socket = request.socket as TLSSocket
  const subject = socket.authorized ? socket.getPeerCertificate().subject : undefined
  // Node returns an array for a repeated attribute, contrary to its types.
  const [user] = [subject?.CN ?? []].flat()
  if (user === undefined) throw new HttpError(401, 'Unauthorized')
  const groups = [subject?.O ?? [], 'system:authenticated'].flat()
  if (groups.includes('system:masters')) return
  const resource = { version: 'v1', resource: 'nodes', subresource: 'proxy', name: nodeName }
  const review = await api.call('POST', REVIEWS, {
    apiVersion: 'authorization.k8s.io/v1',
    kind: 'SubjectAccessReview',
    spec: { user, groups, resourceAttributes: { verb, ...resource } },
  })
  if (partOf(review, 'status')['allowed'] === true) return
  const what = `user=${user}, verb=${verb}, resource=nodes, subresource(s)=[proxy]`
  throw new HttpError(403, `Forbidden (${what})`)
}

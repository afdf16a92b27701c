import { isIP } from 'node:net'
import type { JsonObject, JsonValue } from '../../../proto/index.ts'
import { isObject, textIn } from '../../api/json.ts'
import { groupVersion } from '../../api/kinds.ts'
import { metadataOf } from '../../api/metadata.ts'
import type { ApiRequest } from '../http/message.ts'
import type { RequestInfo } from '../http/request-info.ts'

/** The addresses that proxies claim for the client, and last the connection's own. */
export function sourceIps({ headers, peer }: ApiRequest): readonly string[] | undefined {
  const claimed = `${headers['x-forwarded-for'] ?? ''},${headers['x-real-ip'] ?? ''}`
    .split(',')
    .map((part) => part.trim())
    .filter((part) => isIP(part) !== 0)
  const all = [...new Set(claimed)]
  if (peer.address !== undefined && all.at(-1) !== peer.address) all.push(peer.address)
  return all.length === 0 ? undefined : all
}

/** The object of a request. What the URL does not say comes from the object that was sent. */
export function objectRef(
  { action, target }: RequestInfo,
  sent: JsonValue | undefined,
): JsonObject | undefined {
  if (action.type === 'path' || target === undefined) return undefined
  const metadata = isObject(sent) && action.verb !== 'patch' ? metadataOf(sent) : {}
  const fields = {
    resource: action.resource,
    namespace: action.namespace,
    name: action.name || textIn(metadata, 'name'),
    uid: textIn(metadata, 'uid'),
    apiGroup: action.group,
    apiVersion: groupVersion(target.apiVersion).version,
    resourceVersion: textIn(metadata, 'resourceVersion'),
    subresource: action.subresource,
  }
  return Object.fromEntries(Object.entries(fields).filter(([, text]) => text !== ''))
}

/** The code of a response, with the fields of its `Status` if it is one. */
export function responseStatus(code: number, answered: JsonValue | undefined): JsonObject {
  if (!isObject(answered) || answered['kind'] !== 'Status') return { metadata: {}, code }
  const { kind: _, apiVersion: __, ...status } = answered
  return { ...status, code }
}

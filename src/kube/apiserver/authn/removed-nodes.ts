import { partOf, textIn } from '../../api/json.ts'
import { REMOVED_NODES } from '../../api/objects/removed-nodes.ts'
import { BACKDATE_MS } from '../../api/objects/signing-requests.ts'
import { nodeOf } from '../authz/node/node-user.ts'
import type { Peer } from '../http/message.ts'
import type { ObjectCache } from '../storage/object-cache.ts'

const PATH = `configmaps/${REMOVED_NODES.namespace}/${REMOVED_NODES.name}`

/** Whether a client shows a certificate that a node got before `keelson machine remove`. */
export function isRemovedNode(peer: Peer, cache: Pick<ObjectCache, 'index'>): boolean {
  if (peer.type !== 'identified' || peer.validFrom === undefined) return false
  const node = nodeOf(peer.user)
  const removals = node === undefined ? undefined : cache.index.get(PATH)?.stored.read()
  if (node === undefined || removals === undefined) return false
  return peer.validFrom + BACKDATE_MS <= Date.parse(textIn(partOf(removals, 'data'), node))
}

import type { WatchCacheContents } from '../../storage/watch-cache-contents.ts'
import type { Authorizer, AuthzDecision } from '../action.ts'
import { ALLOWED, IF_RELATED, NODE_RULES } from './node-rules.ts'
import { nodeOf } from './node-user.ts'
import { NodeObjectRelations } from './node-object-relations.ts'
import { TUNNEL_PATH } from '../../../api/objects/node-tunnel.ts'

const ALLOW: AuthzDecision = { isAllowed: true, reason: '' }
const NO_OPINION: AuthzDecision = { isAllowed: false, reason: '' }

/** How the reason begins if no pod of the node needs the object. */
export const UNRELATED = 'no relationship found'

/** Kubernetes' Node authorizer. What it does not allow, a role may still allow. */
export function nodeAuthorizer(cache: Pick<WatchCacheContents, 'index'>): Authorizer {
  const relations = new NodeObjectRelations(cache)
  return (user, action) => {
    const node = nodeOf(user)
    if (node === '') return { isAllowed: false, reason: `unknown node for user "${user.name}"` }
    if (node === undefined) return NO_OPINION
    if (action.type === 'path') return action.path === TUNNEL_PATH ? ALLOW : NO_OPINION
    const verdict = NODE_RULES.get(`${action.group}/${action.resource}`)?.(action, node) ?? ''
    if (verdict === ALLOWED) return ALLOW
    if (verdict !== IF_RELATED) return { isAllowed: false, reason: verdict }
    if (action.name === '') return { isAllowed: false, reason: 'No Object name found' }
    if (relations.concerns(node, action)) return ALLOW
    return { isAllowed: false, reason: `${UNRELATED} between node '${node}' and this object` }
  }
}

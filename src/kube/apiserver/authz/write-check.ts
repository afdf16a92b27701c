import { RBAC_GROUP } from '../../api/rbac/rules.ts'
import type { Call } from '../http/request.ts'
import type { WriteCheck } from '../write/target.ts'
import { resourceAction } from './action.ts'
import { isPrivileged, permit } from './authorize.ts'
import { checkEscalation, type Authorization } from './escalation.ts'

/**
 * The authorization of a write that depends on the object: an update or apply that creates it needs
 * the verb `create`, and a role or binding must not escalate. Undefined for `system:masters`.
 */
export function writeCheckOf(authorization: Authorization, call: Call): WriteCheck | undefined {
  const { user, kind, request, target } = call
  if (isPrivileged(user)) return undefined
  const { subresource, name, plural: resource } = target
  const namespace = target.namespace || (kind.kind === 'Namespace' && kind.group === '' ? name : '')
  const about = { group: kind.group, resource, subresource, namespace, name }
  const creation = resourceAction({ verb: 'create', ...about })
  return async (object, live) => {
    if (kind.group === RBAC_GROUP) {
      await checkEscalation(authorization, user, creation, { object, live })
    }
    const isCreateOnUpdate = live === undefined && request.method !== 'POST'
    if (isCreateOnUpdate) permit(authorization.authorize, user, creation)
  }
}

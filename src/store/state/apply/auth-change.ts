import type { AuthStore } from '../auth/index.ts'
import type { InternalRaftRequest } from '../../../proto/generated/messages.ts'

/** The change that a request makes to users, roles or auth; undefined for any other request. */
export function authChangeOf(
  request: InternalRaftRequest,
): ((auth: AuthStore) => void) | undefined {
  if (request.authEnable !== undefined) return (auth) => auth.enable()
  if (request.authDisable !== undefined) return (auth) => auth.disable()
  return userChange(request) ?? roleChange(request)
}

function userChange(request: InternalRaftRequest): ((auth: AuthStore) => void) | undefined {
  const { authUserAdd, authUserDelete, authUserChangePassword } = request
  const { authUserGrantRole, authUserRevokeRole } = request
  if (authUserAdd !== undefined) return (auth) => auth.addUser(authUserAdd)
  if (authUserDelete !== undefined) return (auth) => auth.deleteUser(authUserDelete.name)
  if (authUserChangePassword !== undefined) {
    const { name, hashedPassword } = authUserChangePassword
    return (auth) => auth.changePassword(name, hashedPassword)
  }
  if (authUserGrantRole !== undefined) {
    return (auth) => auth.grantRole(authUserGrantRole.user, authUserGrantRole.role)
  }
  if (authUserRevokeRole !== undefined) {
    return (auth) => auth.revokeRole(authUserRevokeRole.name, authUserRevokeRole.role)
  }
  return undefined
}

function roleChange(request: InternalRaftRequest): ((auth: AuthStore) => void) | undefined {
  const { authRoleAdd, authRoleDelete } = request
  const { authRoleGrantPermission, authRoleRevokePermission } = request
  if (authRoleAdd !== undefined) return (auth) => auth.addRole(authRoleAdd.name)
  if (authRoleDelete !== undefined) return (auth) => auth.deleteRole(authRoleDelete.role)
  if (authRoleGrantPermission !== undefined) {
    const { name, perm } = authRoleGrantPermission
    return (auth) => auth.grantPermission(name, perm)
  }
  if (authRoleRevokePermission !== undefined) {
    return (auth) => auth.revokePermission(authRoleRevokePermission)
  }
  return undefined
}

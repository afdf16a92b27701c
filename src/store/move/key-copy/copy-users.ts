import { randomBytes } from 'node:crypto'
import { ClientError, type Client } from '../../../client/index.ts'
import { method } from '../../../proto/index.ts'

const service = 'etcdserverpb.Auth'
const listRoles = method(service, 'RoleList')
const getRole = method(service, 'RoleGet')
const addRole = method(service, 'RoleAdd')
const grantPermission = method(service, 'RoleGrantPermission')
const listUsers = method(service, 'UserList')
const getUser = method(service, 'UserGet')
const addUser = method(service, 'UserAdd')
const grantRole = method(service, 'UserGrantRole')
const authStatus = method(service, 'AuthStatus')

/** What was copied, and what is left to do by hand. */
export interface CopiedUsersReport {
  readonly roles: readonly string[]
  /** These users need new passwords: a cluster does not reveal the old ones. */
  readonly users: readonly string[]
  /** Whether the source has authentication enabled. */
  readonly enabled: boolean
}

/** Copies roles with their permissions, and users with their roles. */
export async function copyUsers(source: Client, target: Client): Promise<CopiedUsersReport> {
  const read = { kind: 'read' } as const
  const { roles } = await source.call(listRoles, {}, read)
  for (const role of roles) {
    await unlessThere(target.call(addRole, { name: role }))
    const { perm } = await source.call(getRole, { role }, read)
    // The root role is listed with a permission without a key, which cannot be granted.
    for (const each of perm.filter(({ key }) => key.length > 0)) {
      await target.call(grantPermission, { name: role, perm: each })
    }
  }
  const { users } = await source.call(listUsers, {}, read)
  for (const user of users) {
    await unlessThere(target.call(addUser, { name: user, password: anyPassword() }))
    const granted = await source.call(getUser, { name: user }, read)
    for (const role of granted.roles) await target.call(grantRole, { user, role })
  }
  return { roles, users, enabled: await isEnabled(source) }
}

/** A user that is created without a password can never get one, so it gets a random one. */
function anyPassword(): string {
  return randomBytes(24).toString('base64url')
}

/** etcd before 3.5 lacks AuthStatus, which counts as disabled. */
async function isEnabled(source: Client): Promise<boolean> {
  try {
    return (await source.call(authStatus, {}, { kind: 'read' })).enabled
  } catch (error) {
    if (error instanceof ClientError && error.status === 'Unimplemented') return false
    throw error
  }
}

/** Ignores "already exists": an earlier run may have created the user or role. */
async function unlessThere(made: Promise<unknown>): Promise<void> {
  try {
    await made
  } catch (error) {
    if (!(error instanceof ClientError) || !error.message.includes('already exists')) throw error
  }
}

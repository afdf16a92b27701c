import { method, PermissionType, type Encodable, type Method } from '../../proto/index.ts'
import type { CallRetryKind, RequestOptions, RetryingCaller } from '../calls/retrying-caller.ts'
import { callWire } from '../calls/wire-call.ts'
import { checkedText } from '../checks.ts'
import { toSpan, type Keys, type KeySpan } from '../keys.ts'
import { withTextForm } from '../text-form.ts'

const SERVICE = 'etcdserverpb.Auth'

/** What a permission allows. The words are etcdctl's. */
export type KeyAccess = 'read' | 'write' | 'readwrite'

/** One permission of a role. A single key has an empty `rangeEnd`. */
export interface KeyPermission extends KeySpan {
  readonly access: KeyAccess
}

const PERMISSION_TYPES: ReadonlyMap<KeyAccess, number> = new Map([
  ['read', PermissionType.READ],
  ['write', PermissionType.WRITE],
  ['readwrite', PermissionType.READWRITE],
])

/** Users, roles and permissions. A change that may have been applied is not retried. */
export class AuthClient {
  readonly #caller: RetryingCaller

  constructor(caller: RetryingCaller) {
    this.#caller = caller
  }

  /** Turns authentication on. The user `root` must exist, and have the role `root`. */
  async enable(options?: RequestOptions): Promise<void> {
    await this.#call(method(SERVICE, 'AuthEnable'), {}, options)
  }

  async disable(options?: RequestOptions): Promise<void> {
    await this.#call(method(SERVICE, 'AuthDisable'), {}, options)
  }

  async users(options?: RequestOptions): Promise<readonly string[]> {
    return (await this.#call(method(SERVICE, 'UserList'), {}, options, 'read')).users
  }

  /** A user whose password is null can log in only with a certificate. */
  async addUser(name: string, password: string | null, options?: RequestOptions): Promise<void> {
    const request =
      password === null
        ? { name, options: { noPassword: true } }
        : { name, password: checkedText(password, 'a password') }
    await this.#call(method(SERVICE, 'UserAdd'), request, options)
  }

  async changePassword(name: string, password: string, options?: RequestOptions): Promise<void> {
    const request = { name, password: checkedText(password, 'a password') }
    await this.#call(method(SERVICE, 'UserChangePassword'), request, options)
  }

  async deleteUser(name: string, options?: RequestOptions): Promise<void> {
    await this.#call(method(SERVICE, 'UserDelete'), { name }, options)
  }

  async rolesOf(user: string, options?: RequestOptions): Promise<readonly string[]> {
    return (await this.#call(method(SERVICE, 'UserGet'), { name: user }, options, 'read')).roles
  }

  async grantRole(user: string, role: string, options?: RequestOptions): Promise<void> {
    await this.#call(method(SERVICE, 'UserGrantRole'), { user, role }, options)
  }

  async revokeRole(user: string, role: string, options?: RequestOptions): Promise<void> {
    await this.#call(method(SERVICE, 'UserRevokeRole'), { name: user, role }, options)
  }

  async roles(options?: RequestOptions): Promise<readonly string[]> {
    return (await this.#call(method(SERVICE, 'RoleList'), {}, options, 'read')).roles
  }

  async addRole(name: string, options?: RequestOptions): Promise<void> {
    await this.#call(method(SERVICE, 'RoleAdd'), { name }, options)
  }

  async deleteRole(role: string, options?: RequestOptions): Promise<void> {
    await this.#call(method(SERVICE, 'RoleDelete'), { role }, options)
  }

  async permissionsOf(role: string, options?: RequestOptions): Promise<readonly KeyPermission[]> {
    const { perm } = await this.#call(method(SERVICE, 'RoleGet'), { role }, options, 'read')
    return perm.map(({ permType, key, rangeEnd }) => {
      const [access = 'read'] = [...PERMISSION_TYPES].find(([, type]) => type === permType) ?? []
      return withTextForm({ access, key, rangeEnd })
    })
  }

  async grantPermission(
    role: string,
    access: KeyAccess,
    keys: Keys,
    options?: RequestOptions,
  ): Promise<void> {
    const permType = PERMISSION_TYPES.get(access)
    if (permType === undefined) throw new TypeError('access must be read, write or readwrite')
    const request = { name: role, perm: { permType, ...toSpan(keys) } }
    await this.#call(method(SERVICE, 'RoleGrantPermission'), request, options)
  }

  async revokePermission(role: string, keys: Keys, options?: RequestOptions): Promise<void> {
    await this.#call(method(SERVICE, 'RoleRevokePermission'), { role, ...toSpan(keys) }, options)
  }

  #call<Req, Res>(
    called: Method<Req, Res>,
    request: Encodable<Req>,
    options: RequestOptions | undefined,
    kind: CallRetryKind = 'write',
  ): Promise<Res> {
    return callWire(this.#caller, called, request, { ...options, kind })
  }
}

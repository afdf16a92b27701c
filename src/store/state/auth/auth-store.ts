import {
  decodeBase64,
  compareBytes,
  encodeJson,
  SummedMap,
  textToBytes,
  type StateMachineBackend,
} from '../../../base/index.ts'
import type {
  AuthRoleRevokePermissionRequest,
  AuthUserAddRequest,
  Permission,
} from '../../../proto/generated/messages.ts'
import { AuthError } from './errors.ts'
import { TokenLogins } from './token-logins.ts'
import { grantedSpans, isRange, sameRange, type GrantedSpans } from './permissions.ts'
import {
  damaged,
  decodeRole,
  decodeState,
  decodeUser,
  encodeRole,
  RecordKind,
  recordKey,
  sumOfRole,
  sumOfUser,
  type AuthRole,
  type AuthState,
  type AuthUser,
  type StoredLimits,
} from './record.ts'

/** The name of the user that auth requires, and of the role that may do everything. */
export const ROOT = 'root'

/**
 * Users, roles and whether auth is enabled. Only apply writes it, in log order. A rejected change
 * throws `AuthError` before it changes anything. The codes and their order are etcd's.
 */
export class AuthStore {
  /** The simple-token logins. They are local to this member. */
  readonly logins = new TokenLogins()
  readonly #backend: StateMachineBackend
  readonly #users = new SummedMap<string, AuthUser>(sumOfUser)
  readonly #roles = new SummedMap<string, AuthRole>(sumOfRole)
  /** Each user's merged permissions, cached until the next change. */
  readonly #spans = new Map<string, GrantedSpans>()
  #state: AuthState = { enabled: false, revision: 1 }

  constructor(backend: StateMachineBackend) {
    this.#backend = backend
  }

  get enabled(): boolean {
    return this.#state.enabled
  }

  /** Grows with every change of users and roles, from 1. */
  get revision(): number {
    return this.#state.revision
  }

  get limits(): StoredLimits | undefined {
    return this.#state.limits
  }

  /** A checksum for comparison between members, without the logins and the limits. */
  get sum(): number {
    return (this.#users.sum + this.#roles.sum + this.revision * 2 + Number(this.enabled)) >>> 0
  }

  user(name: string): AuthUser | undefined {
    return this.#users.get(name)
  }

  role(name: string): AuthRole | undefined {
    return this.#roles.get(name)
  }

  /** All users, in byte order of their names. */
  users(): readonly AuthUser[] {
    return [...this.#users.values()].toSorted((a, b) => inBytes(a.name, b.name))
  }

  /** All roles, in byte order of their names. */
  roles(): readonly AuthRole[] {
    return [...this.#roles.values()].toSorted((a, b) => inBytes(a.name, b.name))
  }

  /** The keys that a user's roles allow together. It ignores that the role root allows all. */
  spansOf(user: AuthUser): GrantedSpans {
    let spans = this.#spans.get(user.name)
    if (spans === undefined) {
      const roles = user.roles.map((name) => this.#roles.get(name))
      spans = grantedSpans(roles.flatMap((role) => role?.permissions ?? []))
      this.#spans.set(user.name, spans)
    }
    return spans
  }

  /** Loads a stored record at startup. Throws `damaged`. */
  restore(key: Uint8Array, value: Uint8Array): void {
    switch (key[1]) {
      case RecordKind.user: {
        const user = decodeUser(value)
        this.#users.set(user.name, user)
        return
      }
      case RecordKind.role: {
        const role = decodeRole(value)
        this.#roles.set(role.name, role)
        return
      }
      case RecordKind.state:
        this.#state = decodeState(value)
        return
      default:
        throw damaged('key')
    }
  }

  /** Replaces all users and roles by those of another store. Throws like `enable`. */
  takeOver(state: AuthState, users: readonly AuthUser[], roles: readonly AuthRole[]): void {
    if (state.enabled) checkRoot(users.find(({ name }) => name === ROOT))
    for (const name of this.#users.keys()) this.#backend.del(recordKey(RecordKind.user, name))
    for (const name of this.#roles.keys()) this.#backend.del(recordKey(RecordKind.role, name))
    this.#users.clear()
    this.#roles.clear()
    this.#changed()
    for (const role of roles) this.#putRole(role)
    for (const user of users) this.#putUser(user)
    this.#setState(state)
  }

  /** Enabling twice is allowed. It does not raise the auth revision. */
  enable(): void {
    if (this.enabled) return
    checkRoot(this.#users.get(ROOT))
    this.#setState({ enabled: true })
  }

  disable(): void {
    if (!this.enabled) return
    this.#setState({ enabled: false, revision: this.revision + 1 })
    this.logins.endAll()
  }

  /** Replaces the limits of that revision, and does nothing if newer ones are stored. */
  setLimits({ json, revision }: StoredLimits): StoredLimits {
    if (this.limits !== undefined && this.limits.revision > revision) return this.limits
    const limits = { json, revision: revision + 1 }
    this.#setState({ limits })
    return limits
  }

  /** Registers a login with `token`. The proposing member has checked the password. */
  login(name: string, token: string): void {
    if (!this.enabled) throw new AuthError('notEnabled')
    const user = this.#users.get(name)
    if (user === undefined || user.noPassword) throw new AuthError('authenticationFailed')
    this.logins.begin(token, name)
  }

  addUser({ name, options, hashedPassword }: AuthUserAddRequest): void {
    if (name === '') throw new AuthError('userNameEmpty')
    if (this.#users.has(name)) throw new AuthError('userExists')
    const noPassword = options?.noPassword === true
    const passwordHash = noPassword ? '' : checkHash(hashedPassword)
    this.#putUser({ name, passwordHash, noPassword, roles: [] })
    this.#changed()
  }

  deleteUser(name: string): void {
    if (this.enabled && name === ROOT) throw new AuthError('invalidManagement')
    this.#find(name)
    this.#users.delete(name)
    this.#backend.del(recordKey(RecordKind.user, name))
    this.#changed()
    this.logins.endOf(name)
  }

  changePassword(name: string, hashedPassword: string): void {
    const user = this.#find(name)
    const passwordHash = user.noPassword ? '' : checkHash(hashedPassword)
    this.#putUser({ ...user, passwordHash })
    this.#changed()
    this.logins.endOf(name)
  }

  /** The role root need not exist to be granted. */
  grantRole(name: string, role: string): void {
    const user = this.#find(name)
    if (role !== ROOT && !this.#roles.has(role)) throw new AuthError('roleNotFound')
    if (user.roles.includes(role)) return
    this.#putUser({ ...user, roles: [...user.roles, role].toSorted(inBytes) })
    this.#changed()
  }

  revokeRole(name: string, role: string): void {
    if (this.enabled && name === ROOT && role === ROOT) throw new AuthError('invalidManagement')
    const user = this.#find(name)
    if (!user.roles.includes(role)) throw new AuthError('roleNotGranted')
    this.#takeRole(user, role)
    this.#changed()
  }

  addRole(name: string): void {
    if (name === '') throw new AuthError('roleNameEmpty')
    if (this.#roles.has(name)) throw new AuthError('roleExists')
    this.#putRole({ name, permissions: [] })
    this.#changed()
  }

  /** Also revokes the role from its users. */
  deleteRole(name: string): void {
    if (this.enabled && name === ROOT) throw new AuthError('invalidManagement')
    if (!this.#roles.has(name)) throw new AuthError('roleNotFound')
    this.#roles.delete(name)
    this.#backend.del(recordKey(RecordKind.role, name))
    for (const user of this.#users.values()) {
      if (user.roles.includes(name)) this.#takeRole(user, name)
    }
    this.#changed()
  }

  /** Replaces a permission on exactly the same range. */
  grantPermission(name: string, permission: Permission | undefined): void {
    if (permission === undefined) throw new AuthError('permissionNotGiven')
    if (!isRange(permission)) throw new AuthError('invalidManagement')
    const role = this.#roles.get(name)
    if (role === undefined) throw new AuthError('roleNotFound')
    const others = role.permissions.filter((other) => !sameRange(other, permission))
    // Copy, because the request's bytes may be a view of a much larger buffer.
    const key = permission.key.slice()
    const rangeEnd = permission.rangeEnd.slice()
    const granted = { ...permission, key, rangeEnd }
    const permissions = [...others, granted].toSorted((a, b) => compareBytes(a.key, b.key))
    this.#putRole({ name, permissions })
    this.#changed()
  }

  revokePermission(range: AuthRoleRevokePermissionRequest): void {
    const role = this.#roles.get(range.role)
    if (role === undefined) throw new AuthError('roleNotFound')
    const permissions = role.permissions.filter((other) => !sameRange(other, range))
    if (permissions.length === role.permissions.length) throw new AuthError('permissionNotGranted')
    this.#putRole({ name: role.name, permissions })
    this.#changed()
  }

  #find(name: string): AuthUser {
    const user = this.#users.get(name)
    if (user === undefined) throw new AuthError('userNotFound')
    return user
  }

  #takeRole(user: AuthUser, name: string): void {
    this.#putUser({ ...user, roles: user.roles.filter((role) => role !== name) })
  }

  #putUser(user: AuthUser): void {
    this.#users.set(user.name, user)
    this.#backend.put(recordKey(RecordKind.user, user.name), encodeJson(user))
  }

  #putRole(role: AuthRole): void {
    this.#roles.set(role.name, role)
    this.#backend.put(recordKey(RecordKind.role, role.name), encodeRole(role))
  }

  #changed(): void {
    this.#spans.clear()
    this.#setState({ revision: this.revision + 1 })
  }

  #setState(change: Partial<AuthState>): void {
    this.#state = { ...this.#state, ...change }
    this.#backend.put(recordKey(RecordKind.state), encodeJson(this.#state))
  }
}

function checkRoot(root: AuthUser | undefined): void {
  if (root === undefined) throw new AuthError('rootUserMissing')
  if (!root.roles.includes(ROOT)) throw new AuthError('rootRoleMissing')
}

/** The log holds only password hashes, never clear text. An empty hash means no password. */
function checkHash(hashedPassword: string): string {
  if (decodeBase64(hashedPassword) === undefined) throw new AuthError('noPasswordUser')
  return hashedPassword
}

function inBytes(a: string, b: string): number {
  return compareBytes(textToBytes(a), textToBytes(b))
}

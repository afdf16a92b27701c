import {
  decodeBase64,
  compareBytes,
  encodeJson,
  SummedMap,
  textToBytes,
  type Backend,
} from '../../base/index.ts'
import type {
  AuthRoleRevokePermissionRequest,
  AuthUserAddRequest,
  Permission,
} from '../../proto/generated/messages.ts'
import { AuthError } from './errors.ts'
import { Logins } from './logins.ts'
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
} from './record.ts'

/** The user without whom auth cannot be enabled, and the role that may do everything. */
export const ROOT = 'root'

/**
 * Users, roles and whether they count. Written by apply alone, in log order; each change is refused
 * by a thrown `AuthError` before it changes anything. Codes and their order are etcd's.
 */
export class Auth {
  /** Who is logged in here by a simple token: this member's alone. */
  readonly logins = new Logins()
  readonly #backend: Backend
  readonly #users = new SummedMap<string, AuthUser>(sumOfUser)
  readonly #roles = new SummedMap<string, AuthRole>(sumOfRole)
  /** Of each user who was asked about since the last change. */
  readonly #spans = new Map<string, GrantedSpans>()
  #state: AuthState = { enabled: false, revision: 1 }

  constructor(backend: Backend) {
    this.#backend = backend
  }

  /** Whether permissions are asked for at all. */
  get enabled(): boolean {
    return this.#state.enabled
  }

  /** Grows with every change of users and roles, from 1. */
  get revision(): number {
    return this.#state.revision
  }

  /** Of all but the logins: equal on members that have applied the same. */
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

  /** The keys that the roles of a user allow together, but for what root may. */
  spansOf(user: AuthUser): GrantedSpans {
    let spans = this.#spans.get(user.name)
    if (spans === undefined) {
      const roles = user.roles.map((name) => this.#roles.get(name))
      spans = grantedSpans(roles.flatMap((role) => role?.permissions ?? []))
      this.#spans.set(user.name, spans)
    }
    return spans
  }

  /** Takes one of this room's records found on the disk at start. Throws `damaged`. */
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

  /** Takes over what a backup has, into a room without users and roles. Throws as `enable`. */
  takeOver(
    { enabled, revision }: AuthState,
    users: Iterable<AuthUser>,
    roles: Iterable<AuthRole>,
  ): void {
    for (const role of roles) this.#putRole(role)
    for (const user of users) this.#putUser(user)
    this.#setState({ enabled: false, revision })
    if (enabled) this.enable()
  }

  /** Enabling twice is no fault. It is no change of users and roles, so the revision stays. */
  enable(): void {
    if (this.enabled) return
    const root = this.#users.get(ROOT)
    if (root === undefined) throw new AuthError('rootUserMissing')
    if (!root.roles.includes(ROOT)) throw new AuthError('rootRoleMissing')
    this.#setState({ enabled: true, revision: this.revision })
  }

  disable(): void {
    if (!this.enabled) return
    this.#setState({ enabled: false, revision: this.revision + 1 })
    this.logins.endAll()
  }

  /** `token` begins the user's login; whoever proposed it has checked the password. */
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

  /** Its users lose it. */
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

  /** One on exactly the same range is replaced. */
  grantPermission(name: string, permission: Permission | undefined): void {
    if (permission === undefined) throw new AuthError('permissionNotGiven')
    if (!isRange(permission)) throw new AuthError('invalidManagement')
    const role = this.#roles.get(name)
    if (role === undefined) throw new AuthError('roleNotFound')
    const others = role.permissions.filter((other) => !sameRange(other, permission))
    // Of its own: the request's may be a small part of much more memory.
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
    this.#setState({ enabled: this.enabled, revision: this.revision + 1 })
  }

  #setState(state: AuthState): void {
    this.#state = state
    this.#backend.put(recordKey(RecordKind.state), encodeJson(state))
  }
}

/** A password comes as its hash: one in clear text is never in the log. Empty is none at all. */
function checkHash(hashedPassword: string): string {
  if (decodeBase64(hashedPassword) === undefined) throw new AuthError('noPasswordUser')
  return hashedPassword
}

function inBytes(a: string, b: string): number {
  return compareBytes(textToBytes(a), textToBytes(b))
}

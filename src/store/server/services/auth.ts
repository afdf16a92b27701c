import { AuthError, permitRoot, ROOT, type AuthStore } from '../../state/auth/index.ts'
import { EMPTY_BYTES, type Later, type Log, type Random } from '../../../base/index.ts'
import { MemberError, type Member, type ProposedRequest } from '../../member/index.ts'
import {
  PermissionType,
  type AuthenticateRequest,
  type AuthenticateResponse,
  type AuthUserAddResponse,
  type Init,
} from '../../../proto/index.ts'
import type { RpcCallContext, ServiceImplementation } from '../../../rpc/index.ts'
import { authorOf, type JwtTokenProvider } from '../auth/authenticator.ts'
import { headerOf, withHeader } from '../header.ts'
import type { PasswordVerifier } from '../auth/password-verifier.ts'

export interface AuthServiceOptions {
  readonly passwords: PasswordVerifier
  readonly signedTokens: JwtTokenProvider | undefined
  readonly random: Random
  readonly log: Log
}

const LETTERS = 'abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ'
/** The length of a simple token's random part, as in etcd: about 91 bits. */
const TOKEN_LETTERS = 16
/**
 * Apply adds a dot and the log index. etcd holds a request with a token of two parts until its own
 * index reaches that number, which may take days after a move back to etcd. It refuses a token of
 * three parts at once.
 */
const TOKEN_MARK = '.keelson'

/** Limits name plus password, which unauthenticated clients can make the server queue. */
const LOGIN_LENGTH_MAX = 4096
/**
 * Limits user and role names, in UTF-16 units. Longer names bloat listings and, as keys, LevelDB's
 * manifest, and could not be used to log in. etcd fails permanently on a name of 32 KiB.
 */
const NAME_LENGTH_MAX = 2048
/** Names are truncated to this length in the log. */
const NAME_LOGGED_MAX = 128

/** As in etcd, the root role reports this permission, whatever is stored for it. */
const EVERYTHING = {
  permType: PermissionType.READWRITE,
  key: EMPTY_BYTES,
  rangeEnd: Uint8Array.of(0),
}

/**
 * etcd's Auth service. Changes go through the Raft log, and are authorized when applied. Passwords
 * enter the log only as hashes.
 */
export function createAuthService(
  member: Member,
  options: AuthServiceOptions,
): ServiceImplementation<'etcdserverpb.Auth'> {
  const { passwords } = options
  /** Hashing is expensive, so the caller's permission is checked first. */
  const hashFor = async (call: RpcCallContext, password: string): Promise<string> => {
    await member.linearizable()
    permitManager(member.auth, call)
    return passwords.hash(password, call)
  }
  const change = (
    request: ProposedRequest,
    call: RpcCallContext,
  ): Later<Init<AuthUserAddResponse>> =>
    member.propose(request, call).map(({ authChange }) => withHeader(member, authChange))
  return {
    ...readers(member),
    Authenticate: (request, call) => authenticate(member, options, request, call),
    AuthEnable: (authEnable, call) => change({ authEnable }, call),
    AuthDisable: (authDisable, call) => change({ authDisable }, call),

    UserAdd: async ({ name, options, password }, call) => {
      checkLength(name)
      const hashedPassword = options?.noPassword === true ? '' : await hashFor(call, password)
      return change({ authUserAdd: { name, options, hashedPassword } }, call)
    },
    UserChangePassword: async ({ name, password, hashedPassword: given }, call) => {
      // As in etcd, a hash without a password is stored as given, so users can be migrated.
      const hashedPassword = password === '' ? given : await hashFor(call, password)
      return change({ authUserChangePassword: { name, hashedPassword } }, call)
    },
    UserDelete: (authUserDelete, call) => change({ authUserDelete }, call),
    UserGrantRole: (authUserGrantRole, call) => change({ authUserGrantRole }, call),
    UserRevokeRole: (authUserRevokeRole, call) => change({ authUserRevokeRole }, call),

    RoleAdd: (authRoleAdd, call) => {
      checkLength(authRoleAdd.name)
      return change({ authRoleAdd }, call)
    },
    RoleDelete: (authRoleDelete, call) => change({ authRoleDelete }, call),
    RoleGrantPermission: (authRoleGrantPermission, call) =>
      change({ authRoleGrantPermission }, call),
    RoleRevokePermission: (authRoleRevokePermission, call) =>
      change({ authRoleRevokePermission }, call),
  }
}

function checkLength(name: string): void {
  if (name.length <= NAME_LENGTH_MAX) return
  throw new MemberError('requestTooLarge', `a name of ${name.length} characters is too long`)
}

type AuthReadMethod = 'AuthStatus' | 'UserGet' | 'UserList' | 'RoleGet' | 'RoleList'

/** The read-only methods. etcd sends them through the log, but a read index is enough. */
function readers(member: Member): Pick<ServiceImplementation<'etcdserverpb.Auth'>, AuthReadMethod> {
  const read = <Reply>(answer: (auth: AuthStore) => Reply) =>
    member.linearizable().map(() => {
      return { header: headerOf(member, member.store.revision), ...answer(member.auth) }
    })
  return {
    AuthStatus: () =>
      read(({ enabled, revision }) => {
        return { enabled, authRevision: revision }
      }),
    UserGet: ({ name }, call) =>
      read((auth) => {
        if (authorOf(call).username !== name) permitManager(auth, call)
        const user = auth.user(name)
        if (user === undefined) throw new AuthError('userNotFound')
        return { roles: user.roles }
      }),
    UserList: (_, call) =>
      read((auth) => {
        permitManager(auth, call)
        return { users: auth.users().map(({ name }) => name) }
      }),
    RoleGet: ({ role: name }, call) =>
      read((auth) => {
        const own = auth.user(authorOf(call).username)?.roles ?? []
        if (!own.includes(name)) permitManager(auth, call)
        const role = auth.role(name)
        if (role === undefined) throw new AuthError('roleNotFound')
        return { perm: name === ROOT ? [EVERYTHING] : role.permissions }
      }),
    RoleList: (_, call) =>
      read((auth) => {
        permitManager(auth, call)
        return { roles: auth.roles().map(({ name }) => name) }
      }),
  }
}

function permitManager(auth: AuthStore, call: RpcCallContext): void {
  if (auth.enabled) permitRoot(auth, authorOf(call))
}

/** Exchanges a password for a token. Neither is ever logged. */
async function authenticate(
  member: Member,
  options: AuthServiceOptions,
  request: AuthenticateRequest,
  call: RpcCallContext,
): Promise<Init<AuthenticateResponse>> {
  const { log, passwords, random, signedTokens } = options
  const { name, password } = request
  if (name.length + password.length > LOGIN_LENGTH_MAX) throw new AuthError('authenticationFailed')
  await member.linearizable()
  while (!call.aborted) {
    const { auth } = member
    const { revision } = auth
    const isRight = await passwords.isRight(auth, request, call)
    // The identical login whose check this one shared was aborted, so check again.
    if (isRight === undefined) continue
    if (!isRight) {
      log.warn('authentication failed', { user: name.slice(0, NAME_LOGGED_MAX) })
      throw new AuthError('authenticationFailed')
    }
    // If users or roles changed during the check, the password is checked again.
    if (signedTokens !== undefined) {
      if (member.auth.revision !== revision) continue
      const token = await signedTokens.sign({ username: name, authRevision: revision })
      return { header: headerOf(member, member.store.revision), token }
    }
    const letters = Array.from({ length: TOKEN_LETTERS }, () => LETTERS[random.below(52)])
    const simpleToken = letters.join('') + TOKEN_MARK
    const { authenticate } = await member.propose({ authenticate: { name, simpleToken } }, call)
    if (member.auth.revision === revision) return withHeader(member, authenticate)
  }
  throw new MemberError('cancelled', 'the client cancelled the call')
}

import { AuthError, NOBODY, permitRoot, type RequestAuthor } from '../../state/auth/index.ts'
import { TOO_MANY_REQUESTS, type Caller, type Member } from '../../member/index.ts'
import { AlarmAction, type AlarmRequest, type Method } from '../../../proto/index.ts'
import type { RpcCallContext, RpcServiceTable } from '../../../rpc/index.ts'
import { intercept } from '../interceptors.ts'
import type { Authenticator } from './authenticator.ts'

/**
 * What a method requires of its caller while auth is enabled.
 * - `open`: nothing, or the handler checks each request of its stream.
 * - `keys`: no invalid token. Key permissions are checked where the keys are read or written.
 * - `login`: an authenticated user.
 * - `root`: a user with the root role.
 */
type MethodAuthRequirement = 'open' | 'keys' | 'login' | 'root'

/** For etcd's methods, the same rules as in etcd. */
const RULES: Readonly<
  Record<string, MethodAuthRequirement | ((request: unknown) => MethodAuthRequirement)>
> = {
  '/etcdserverpb.KV/Range': 'keys',
  '/etcdserverpb.KV/RangeStream': 'keys',
  '/etcdserverpb.KV/Put': 'keys',
  '/etcdserverpb.KV/DeleteRange': 'keys',
  '/etcdserverpb.KV/Txn': 'keys',
  '/etcdserverpb.Watch/Watch': 'open',
  '/etcdserverpb.Lease/LeaseGrant': 'login',
  '/etcdserverpb.Lease/LeaseRevoke': 'login',
  '/etcdserverpb.Lease/LeaseKeepAlive': 'open',
  '/etcdserverpb.Lease/LeaseTimeToLive': 'login',
  '/etcdserverpb.Lease/LeaseLeases': 'login',
  '/etcdserverpb.Cluster/MemberList': 'login',
  '/etcdserverpb.Maintenance/Alarm': (request) =>
    (request as AlarmRequest).action === AlarmAction.GET ? 'login' : 'root',
  '/etcdserverpb.Maintenance/Status': 'login',
  '/etcdserverpb.Auth/Authenticate': 'open',
  '/etcdserverpb.Auth/AuthStatus': 'keys',
  // A user may read its own record and its own roles.
  '/etcdserverpb.Auth/UserGet': 'keys',
  '/etcdserverpb.Auth/RoleGet': 'keys',
  '/keelson.past.Past/Stamps': 'login',
  '/keelson.past.Past/RevisionAt': 'login',
  '/keelson.load.Load/Report': 'login',
  '/grpc.health.v1.Health/Check': 'open',
  '/grpc.health.v1.Health/List': 'open',
  '/grpc.health.v1.Health/Watch': 'open',
}

/** Auth changes are authorized when they are applied. Other unlisted methods require root. */
function ruleOf({
  path,
  service,
}: Method): MethodAuthRequirement | ((request: unknown) => MethodAuthRequirement) {
  return RULES[path] ?? (service === 'etcdserverpb.Auth' ? 'login' : 'root')
}

type RequestCounter = (caller: Caller) => undefined

/** These count their requests themselves, by their keys or by each message of their stream. */
const SELF_COUNTING = /^\/etcdserverpb\.(KV\/(?!Compact)|Watch\/|Lease\/Lease(Grant|KeepAlive))/
/** A user's limit refuses these too. An operator needs the other methods to lift a limit. */
const LIMITED = /^\/(etcdserverpb\.Lease\/Lease(TimeToLive|Leases)$|keelson\.past\.)/

function counterOf({ path }: Method, load: Member['load']): RequestCounter | undefined {
  if (SELF_COUNTING.test(path)) return undefined
  if (!LIMITED.test(path)) return (caller) => void load.count(caller)
  return (caller) => {
    if (load.admit(caller, {}, 0) === undefined) throw TOO_MANY_REQUESTS
  }
}

/**
 * Wraps services to identify the caller, to count its request, and to refuse it if the method's
 * rule is not met.
 */
export function authorized(
  services: RpcServiceTable,
  member: Pick<Member, 'auth' | 'load'>,
  callers: Authenticator,
): RpcServiceTable {
  return intercept(services, (method) => {
    const rule = ruleOf(method)
    const count = counterOf(method, member.load)
    if (rule === 'open') return { enter: count }
    return {
      enter: (context, request) => {
        if (!member.auth.enabled) return count?.(context)
        const wanted = typeof rule === 'function' ? rule(request) : rule
        const enter = (author: RequestAuthor | undefined): AuthenticatedCall => {
          const call = new AuthenticatedCall(context, author)
          count?.(call)
          if (wanted === 'root') permitRoot(member.auth, author ?? NOBODY)
          if (wanted === 'login' && author === undefined) throw new AuthError('userNameEmpty')
          return call
        }
        const author = callers.identify(context)
        return author instanceof Promise ? author.then(enter) : enter(author)
      },
    }
  })
}

/** A call context with its authenticated user, which is recorded in the call's proposals. */
export class AuthenticatedCall implements RpcCallContext, Caller {
  readonly author: RequestAuthor | undefined
  readonly #call: RpcCallContext & Caller

  constructor(call: RpcCallContext, author: RequestAuthor | undefined) {
    this.#call = call
    this.author = author
  }

  get aborted(): boolean {
    return this.#call.aborted
  }

  get signal(): AbortSignal {
    return this.#call.signal
  }

  get metadata(): ReadonlyMap<string, string> {
    return this.#call.metadata
  }

  get peer(): string {
    return this.#call.peer
  }

  get commonName(): string | undefined {
    return this.#call.commonName
  }

  get isUnlimited(): boolean | undefined {
    return this.#call.isUnlimited
  }
}

import { AuthError, NOBODY, permitRoot, type Author } from '../../state/auth/index.ts'
import type { Caller, Member } from '../../member/index.ts'
import { AlarmAction, type AlarmRequest, type Method } from '../../proto/index.ts'
import type { CallContext, ServiceTable } from '../../rpc/index.ts'
import { aroundCalls } from '../interceptors.ts'
import type { Callers } from './callers.ts'

/**
 * What a method asks of its caller while auth is enabled.
 * - `open`: nothing, or it finds out by itself for each request of a stream.
 * - `keys`: no false token; what he may do with the keys is asked where they are read or written.
 * - `login`: to be somebody.
 * - `root`: to have the role root.
 */
type Rule = 'open' | 'keys' | 'login' | 'root'

/** Etcd's. */
const RULES: Readonly<Record<string, Rule | ((request: unknown) => Rule)>> = {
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
  // A user may read of itself and of its roles.
  '/etcdserverpb.Auth/UserGet': 'keys',
  '/etcdserverpb.Auth/RoleGet': 'keys',
  '/grpc.health.v1.Health/Check': 'open',
  '/grpc.health.v1.Health/List': 'open',
  '/grpc.health.v1.Health/Watch': 'open',
}

/** Changes of users and roles are judged where they are applied. All else is for root alone. */
function ruleOf({ path, service }: Method): Rule | ((request: unknown) => Rule) {
  return RULES[path] ?? (service === 'etcdserverpb.Auth' ? 'login' : 'root')
}

/** The same services, whose handlers are told who calls; who may not is refused before them. */
export function authorized(
  services: ServiceTable,
  member: Pick<Member, 'auth'>,
  callers: Callers,
): ServiceTable {
  return aroundCalls(services, (method) => {
    const rule = ruleOf(method)
    if (rule === 'open') return {}
    return {
      enter: (context, request) => {
        if (!member.auth.enabled) return undefined
        const wanted = typeof rule === 'function' ? rule(request) : rule
        const enter = (author: Author | undefined): AuthoredCall => {
          if (wanted === 'root') permitRoot(member.auth, author ?? NOBODY)
          if (wanted === 'login' && author === undefined) throw new AuthError('userNameEmpty')
          return new AuthoredCall(context, author)
        }
        const author = callers.identify(context)
        return author instanceof Promise ? author.then(enter) : enter(author)
      },
    }
  })
}

/** A call with its author, who is written beside what it proposes. */
class AuthoredCall implements CallContext, Caller {
  readonly author: Author | undefined
  readonly #call: CallContext

  constructor(call: CallContext, author: Author | undefined) {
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
}

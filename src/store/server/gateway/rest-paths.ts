import { method, type Method, type MethodName, type ServiceName } from '../../../proto/index.ts'

/** The gateway has no path for RangeStream, nor for the health service and Keelson's own. */
type GrpcOnlyMethod = 'RangeStream'
type JsonGatewayServiceName = Exclude<ServiceName, 'grpc.health.v1.Health' | `keelson.${string}`>

/** The path of each method, below `/v3/`. */
const PATHS: {
  readonly [S in JsonGatewayServiceName]: {
    readonly [M in Exclude<MethodName<S>, GrpcOnlyMethod>]: string
  }
} = {
  'etcdserverpb.KV': {
    Range: 'kv/range',
    Put: 'kv/put',
    DeleteRange: 'kv/deleterange',
    Txn: 'kv/txn',
    Compact: 'kv/compaction',
  },
  'etcdserverpb.Watch': { Watch: 'watch' },
  'etcdserverpb.Lease': {
    LeaseGrant: 'lease/grant',
    LeaseRevoke: 'lease/revoke',
    LeaseKeepAlive: 'lease/keepalive',
    LeaseTimeToLive: 'lease/timetolive',
    LeaseLeases: 'lease/leases',
  },
  'etcdserverpb.Cluster': {
    MemberAdd: 'cluster/member/add',
    MemberRemove: 'cluster/member/remove',
    MemberUpdate: 'cluster/member/update',
    MemberList: 'cluster/member/list',
    MemberPromote: 'cluster/member/promote',
  },
  'etcdserverpb.Maintenance': {
    Alarm: 'maintenance/alarm',
    Status: 'maintenance/status',
    Defragment: 'maintenance/defragment',
    Hash: 'maintenance/hash',
    HashKV: 'maintenance/hashkv',
    Snapshot: 'maintenance/snapshot',
    MoveLeader: 'maintenance/transfer-leadership',
    Downgrade: 'maintenance/downgrade',
  },
  'etcdserverpb.Auth': {
    AuthEnable: 'auth/enable',
    AuthDisable: 'auth/disable',
    AuthStatus: 'auth/status',
    Authenticate: 'auth/authenticate',
    UserAdd: 'auth/user/add',
    UserGet: 'auth/user/get',
    UserList: 'auth/user/list',
    UserDelete: 'auth/user/delete',
    UserChangePassword: 'auth/user/changepw',
    UserGrantRole: 'auth/user/grant',
    UserRevokeRole: 'auth/user/revoke',
    RoleAdd: 'auth/role/add',
    RoleGet: 'auth/role/get',
    RoleList: 'auth/role/list',
    RoleDelete: 'auth/role/delete',
    RoleGrantPermission: 'auth/role/grant',
    RoleRevokePermission: 'auth/role/revoke',
  },
  'v3lockpb.Lock': { Lock: 'lock/lock', Unlock: 'lock/unlock' },
  'v3electionpb.Election': {
    Campaign: 'election/campaign',
    Proclaim: 'election/proclaim',
    Leader: 'election/leader',
    Observe: 'election/observe',
    Resign: 'election/resign',
  },
}

/** The lease paths of etcd 3.3, which older clients still use. */
const FORMER_PATHS: Readonly<Record<string, string>> = {
  'lease/revoke': 'kv/lease/revoke',
  'lease/timetolive': 'kv/lease/timetolive',
  'lease/leases': 'kv/lease/leases',
}

/** The method for each gateway path. */
export const REST_PATHS: ReadonlyMap<string, Method> = new Map(
  Object.entries(PATHS).flatMap(([service, paths]) =>
    Object.entries(paths).flatMap(([name, path]) => {
      const found = method(service as ServiceName, name as never) as Method
      const former = FORMER_PATHS[path]
      return [path, ...(former === undefined ? [] : [former])].map(
        (each) => [`/v3/${each}`, found] as const,
      )
    }),
  ),
)

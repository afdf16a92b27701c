import type { RunningMember } from '../member/index.ts'
import type { RpcServiceTable } from '../../rpc/index.ts'
import { admitted } from './admission.ts'
import { watchInvariants } from './interceptors.ts'
import { createAuthService } from './services/auth.ts'
import { authorized } from './auth/authorization.ts'
import { bcryptHasher } from './auth/bcrypt-hasher.ts'
import { Authenticator } from './auth/authenticator.ts'
import { createClusterService } from './services/cluster.ts'
import { KeyWaitQueuesByPrefix } from './services/lock-queue.ts'
import { createElectionService } from './services/election.ts'
import { createHealthService } from './services/health.ts'
import { createKvService } from './services/kv.ts'
import { createLeaseService } from './services/lease.ts'
import { createLoadService } from './services/load.ts'
import { LocalCalls } from './services/local-calls.ts'
import { createLockService } from './services/lock.ts'
import { createMaintenanceService } from './services/maintenance.ts'
import { createPastService } from './services/past.ts'
import { createStoreService, refuseOtherStores } from './services/store.ts'
import type { EtcdServiceOptions } from './options.ts'
import { PasswordVerifier } from './auth/password-verifier.ts'
import { logSlowCalls } from './slow-calls.ts'
import { permitWatch } from './services/watch/permission.ts'
import { createWatchService } from './services/watch/watch.ts'

/** etcd's default interval between progress notifications. */
const PROGRESS_NOTIFY_MS = 600_000

/** The member's own settings, and etcd's defaults for the rest. */
function defaultsFor(member: RunningMember): EtcdServiceOptions {
  const { clock, random, log } = member.deps
  const { heartbeatMs, electionMs, maxRequestBytes } = member.options
  return {
    clock,
    random,
    log,
    heartbeatMs,
    electionMs,
    maxRequestBytes,
    maxTxnOps: 128,
    slowCallMs: 300,
    progressNotifyMs: 0,
    passwordHasher: bcryptHasher(10),
    callers: { signedTokens: undefined, certificateNames: false },
    onFatal: (error) => member.fail(error),
  }
}

/** Builds a member's client services. Any other method returns Unimplemented. */
export function createServices(
  member: RunningMember,
  given: Partial<EtcdServiceOptions> = {},
): RpcServiceTable {
  const options = { ...defaultsFor(member), ...given }
  const { clock, random, log, electionMs, maxRequestBytes, progressNotifyMs } = options
  const callers = new Authenticator(member, options.callers)
  const services: RpcServiceTable = {
    'etcdserverpb.KV': createKvService(member, options),
    'etcdserverpb.Watch': createWatchService(member, {
      clock,
      random,
      electionMs,
      requestBytesMax: maxRequestBytes,
      progressNotifyMs: progressNotifyMs === 0 ? PROGRESS_NOTIFY_MS : progressNotifyMs,
      workTimes: options.workTimes,
      permit: (call, request) =>
        member.auth.enabled ? permitWatch(member, callers, call, request) : undefined,
    }),
    'etcdserverpb.Lease': createLeaseService(member, options, callers),
    'etcdserverpb.Auth': createAuthService(member, {
      passwords: new PasswordVerifier(options.passwordHasher),
      signedTokens: options.callers.signedTokens,
      random,
      log,
    }),
    'etcdserverpb.Cluster': createClusterService(member),
    'etcdserverpb.Maintenance': createMaintenanceService(member, options),
    'keelson.past.Past': createPastService(member, options),
    'keelson.load.Load': createLoadService(member, clock),
    'grpc.health.v1.Health': createHealthService(),
  }
  const guarded = authorized(services, member, callers)
  // Lock and Election call the other services with their caller's credentials.
  const calls = new LocalCalls(admitted(guarded, member, log))
  const queues = new KeyWaitQueuesByPrefix(member, clock)
  const recipes: RpcServiceTable = {
    'v3lockpb.Lock': createLockService(calls, queues),
    'v3electionpb.Election': createElectionService(calls, queues, member),
  }
  const all = refuseOtherStores({ ...guarded, ...recipes }, member)
  const logged = logSlowCalls(admitted(all, member, log), options.slowCallMs, clock, log)
  // Every member names its store to any caller, as it does when it refuses a call.
  const open = { 'keelson.store.Store': createStoreService(member) }
  return watchInvariants({ ...logged, ...open }, options.onFatal)
}

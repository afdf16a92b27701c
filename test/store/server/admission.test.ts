import { readFileSync } from 'node:fs'
import { test, type Test } from 'tap'
import { ApplyError } from '../../../src/store/state/apply/index.ts'
import {
  DiskError,
  Later,
  NetworkError,
  SILENT_LOG,
  type LogFields,
} from '../../../src/base/index.ts'
import { AuthError, type AuthErrorCode } from '../../../src/store/state/auth/index.ts'
import { LeaseError, type LeaseErrorCode } from '../../../src/store/state/lease/index.ts'
import { MemberError, type MemberErrorCode } from '../../../src/store/member/index.ts'
import { MvccError, type MvccErrorCode } from '../../../src/store/state/mvcc/index.ts'
import { codec } from '../../../src/proto/index.ts'
import {
  EncodedPieces,
  RpcError,
  type RpcCallContext,
  type RpcServiceTable,
} from '../../../src/rpc/index.ts'
import { admitted } from '../../../src/store/server/admission.ts'
import { ManualClock } from '../../harness/manual-clock.ts'
import { countCalls, newCallCounts } from '../../../src/store/server/http/observe.ts'
import { logSlowCalls } from '../../../src/store/server/slow-calls.ts'
import { toRpcError } from '../../../src/store/server/status.ts'

const NO_MOVE = { record: undefined, isUnderWay: false }

const statuses = JSON.parse(readFileSync('test/golden/statuses.json', 'utf8')) as {
  readonly statuses: readonly (readonly [string, string])[]
}

/** `Code: text` as a client gets it. */
function told(error: unknown): string {
  const answer = toRpcError(error)
  return answer instanceof RpcError ? `${answer.code}: ${answer.message}` : `untold: ${answer}`
}

const KNOWN = new Set(statuses.statuses.map(([code, text]) => `${code}: ${text}`))

/** Checks that a client gets `want` for the error, and that etcd has the same status. */
function expectStatus(t: Test, error: Error, want: string): void {
  t.equal(told(error), want)
  t.ok(KNOWN.has(want), `etcd has "${want}"`)
}

function entries<K extends string>(table: Record<K, string>): [K, string][] {
  return Object.entries(table) as [K, string][]
}

test('MVCC errors map to gRPC codes and messages that etcd also uses', (t) => {
  const mvcc: Record<MvccErrorCode, string> = {
    emptyKey: 'InvalidArgument: etcdserver: key is not provided',
    keyNotFound: 'InvalidArgument: etcdserver: key not found',
    valueProvided: 'InvalidArgument: etcdserver: value is provided',
    leaseProvided: 'InvalidArgument: etcdserver: lease is provided',
    tooManyOps: 'InvalidArgument: etcdserver: too many operations in txn request',
    duplicateKey: 'InvalidArgument: etcdserver: duplicate key given in txn request',
    invalidSortOption: 'InvalidArgument: etcdserver: invalid sort option',
    compacted: 'OutOfRange: etcdserver: mvcc: required revision has been compacted',
    futureRevision: 'OutOfRange: etcdserver: mvcc: required revision is a future revision',
    leaseNotFound: 'NotFound: etcdserver: requested lease not found',
    damaged: 'DataLoss: etcdserver: corrupt cluster',
  }
  for (const [code, want] of entries(mvcc)) expectStatus(t, new MvccError(code), want)
  t.end()
})

test('lease errors map to gRPC codes and messages that etcd also uses', (t) => {
  const lease: Record<LeaseErrorCode, string> = {
    notFound: 'NotFound: etcdserver: requested lease not found',
    exists: 'FailedPrecondition: etcdserver: lease already exists',
    ttlTooLarge: 'OutOfRange: etcdserver: too large lease TTL',
    damaged: 'DataLoss: etcdserver: corrupt cluster',
  }
  for (const [code, want] of entries(lease)) expectStatus(t, new LeaseError(code, 'why'), want)
  t.end()
})

test('auth errors map to gRPC codes and messages that etcd also uses', (t) => {
  const auth: Record<AuthErrorCode, string> = {
    rootUserMissing: 'FailedPrecondition: etcdserver: root user does not exist',
    rootRoleMissing: 'FailedPrecondition: etcdserver: root user does not have root role',
    userExists: 'FailedPrecondition: etcdserver: user name already exists',
    userNameEmpty: 'InvalidArgument: etcdserver: user name is empty',
    userNotFound: 'FailedPrecondition: etcdserver: user name not found',
    roleExists: 'FailedPrecondition: etcdserver: role name already exists',
    roleNameEmpty: 'InvalidArgument: etcdserver: role name is empty',
    roleNotFound: 'FailedPrecondition: etcdserver: role name not found',
    roleNotGranted: 'FailedPrecondition: etcdserver: role is not granted to the user',
    permissionNotGiven: 'InvalidArgument: etcdserver: permission not given',
    permissionNotGranted: 'FailedPrecondition: etcdserver: permission is not granted to the role',
    invalidManagement: 'InvalidArgument: etcdserver: invalid auth management',
    notEnabled: 'FailedPrecondition: etcdserver: authentication is not enabled',
    authenticationFailed:
      'InvalidArgument: etcdserver: authentication failed, invalid user ID or password',
    noPasswordUser: 'Unknown: auth: authentication failed, password was given for no password user',
    invalidToken: 'Unauthenticated: etcdserver: invalid auth token',
    oldRevision: 'InvalidArgument: etcdserver: revision of auth store is old',
    permissionDenied: 'PermissionDenied: etcdserver: permission denied',
    damaged: 'DataLoss: etcdserver: corrupt cluster',
  }
  for (const [code, want] of entries(auth)) expectStatus(t, new AuthError(code), want)
  t.end()
})

const TIMED_OUT = 'Unavailable: etcdserver: request timed out'
const MEMBER_STATUSES: Record<MemberErrorCode, string> = {
  noLeader: 'Unavailable: etcdserver: no leader',
  leaderChanged: 'Unavailable: etcdserver: leader changed',
  stopped: 'Unavailable: etcdserver: server stopped',
  timeout: TIMED_OUT,
  timeoutLeaderFailure: `${TIMED_OUT}, possibly due to previous leader failure`,
  timeoutConnectionLost: `${TIMED_OUT}, possibly due to connection lost`,
  tooManyRequests: 'ResourceExhausted: etcdserver: too many requests',
  requestTooLarge: 'InvalidArgument: etcdserver: request is too large',
  notLeader: 'FailedPrecondition: etcdserver: not leader',
  badTransferee: 'FailedPrecondition: etcdserver: bad leader transferee',
  learner: 'FailedPrecondition: etcdserver: rpc not supported for learner',
  noSpace: 'ResourceExhausted: etcdserver: mvcc: database space exceeded',
  corrupt: 'DataLoss: etcdserver: corrupt cluster',
  cancelled: 'Canceled: etcdserver: request canceled',
}

test('member errors map to gRPC codes and messages that etcd also uses', (t) => {
  for (const [code, want] of entries(MEMBER_STATUSES))
    expectStatus(t, new MemberError(code, 'why'), want)
  t.end()
})

test('network and disk errors map to the gRPC statuses of member errors', (t) => {
  expectStatus(
    t,
    new NetworkError('refused', 'why', { peerCode: 'stopped' }),
    MEMBER_STATUSES.stopped,
  )
  expectStatus(
    t,
    new NetworkError('refused', 'why', { peerCode: 'odd' }),
    MEMBER_STATUSES.timeoutConnectionLost,
  )
  expectStatus(t, new NetworkError('unreachable', 'why'), MEMBER_STATUSES.timeoutConnectionLost)
  expectStatus(t, new NetworkError('cancelled', 'why'), MEMBER_STATUSES.cancelled)
  expectStatus(t, new DiskError('noSpace', 'why'), MEMBER_STATUSES.noSpace)
  t.end()
})

test('an unsupported request maps to FailedPrecondition with its own message', (t) => {
  t.equal(
    told(new ApplyError('unsupported', 'this version does not serve x')),
    'FailedPrecondition: etcdserver: this version does not serve x',
  )
  t.end()
})

test('an RpcError reaches the client unchanged', (t) => {
  const own = new RpcError('Unimplemented', 'as it is')
  t.equal(toRpcError(own), own)
  t.end()
})

const call = (
  metadata: Readonly<Record<string, string>> = {},
  signal?: AbortSignal,
): RpcCallContext => ({
  signal: signal ?? new AbortController().signal,
  aborted: signal?.aborted ?? false,
  metadata: new Map(Object.entries(metadata)),
  peer: 'test',
})

const rangeRequest = (serializable: boolean) =>
  codec('etcdserverpb.RangeRequest').decode(
    codec('etcdserverpb.RangeRequest').encode({ key: Uint8Array.of(1), serializable }),
  )

const NO_REPLIES = {
  send: () => true,
  sendEncoded: () => true,
  drained: async () => {},
  queuedBytes: 0,
}

async function* none(): AsyncGenerator<never, void, void> {}

/** Services that only say that they were reached. */
function reached(log: string[]): RpcServiceTable {
  return {
    'etcdserverpb.KV': {
      Range: () => (log.push('Range'), {}),
      RangeStream: async () => void log.push('RangeStream'),
      Put: () => (log.push('Put'), {}),
    },
    'etcdserverpb.Lease': { LeaseKeepAlive: async () => void log.push('LeaseKeepAlive') },
    'etcdserverpb.Maintenance': { Status: () => (log.push('Status'), {}) },
    'etcdserverpb.Cluster': { MemberList: () => (log.push('MemberList'), {}) },
  }
}

type Reachable = ReturnType<typeof allOf>

/** Every call of `reached`, made; answers how each ended. */
function allOf(services: RpcServiceTable, context: RpcCallContext) {
  const { Range, RangeStream, Put } = services['etcdserverpb.KV'] ?? {}
  const put = codec('etcdserverpb.PutRequest').decode(new Uint8Array(0))
  return {
    Range: async () => Range?.(rangeRequest(false), context),
    SerializableRange: async () => Range?.(rangeRequest(true), context),
    RangeStream: async () => RangeStream?.(rangeRequest(true), NO_REPLIES, context),
    Put: async () => Put?.(put, context),
    LeaseKeepAlive: async () =>
      services['etcdserverpb.Lease']?.LeaseKeepAlive?.(none(), NO_REPLIES, context),
    Status: async () => services['etcdserverpb.Maintenance']?.Status?.({}, context),
    MemberList: async () =>
      services['etcdserverpb.Cluster']?.MemberList?.({ linearizable: false }, context),
  }
}

async function endings(calls: Reachable): Promise<Record<string, string>> {
  const list = Object.entries(calls).map(async ([name, run]) => {
    const end = await run().then(
      () => 'OK',
      (error: unknown) => (error instanceof RpcError ? error.message : String(error)),
    )
    return [name, end] as const
  })
  return Object.fromEntries(await Promise.all(list))
}

test('a learner serves only Status and serializable Range requests', async (t) => {
  const log: string[] = []
  const member = { leader: () => 1n, move: NO_MOVE, learner: () => true }
  const services = admitted(reached(log), member, SILENT_LOG)
  const refused = 'etcdserver: rpc not supported for learner'
  t.same(await endings(allOf(services, call())), {
    Range: refused,
    SerializableRange: 'OK',
    RangeStream: refused,
    Put: refused,
    LeaseKeepAlive: refused,
    Status: 'OK',
    MemberList: refused,
  })
  t.same(log, ['Range', 'Status'])
})

test('a call with hasleader metadata is refused while there is no leader', async (t) => {
  let leader = 0n
  const member = { leader: () => leader, move: NO_MOVE, learner: () => false }
  const services = admitted(reached([]), member, SILENT_LOG)
  const none = 'etcdserver: no leader'
  const ends = await endings(allOf(services, call({ hasleader: 'true' })))
  t.same(
    ends,
    {
      Range: none,
      SerializableRange: none,
      RangeStream: none,
      Put: none,
      LeaseKeepAlive: 'OK',
      Status: none,
      MemberList: none,
    },
    'a stream of requests looks after that itself',
  )
  const served = async (metadata: Readonly<Record<string, string>>): Promise<string | undefined> =>
    (await endings(allOf(services, call(metadata))))['Put']
  t.equal(await served({}), 'OK')
  t.equal(await served({ hasleader: 'false' }), 'OK')
  t.equal(await served({ hasleader: 'true,true' }), none, 'the first value counts')
  leader = 7n
  t.equal(await served({ hasleader: 'true' }), 'OK')
})

test('the server logs an unexpected handler error, but not a normal refusal', async (t) => {
  const lines: { message: string; fields: LogFields | undefined }[] = []
  const log = {
    ...SILENT_LOG,
    error: (message: string, fields?: LogFields) => void lines.push({ message, fields }),
  }
  let error: Error = new Error('odd')
  const table: RpcServiceTable = { 'etcdserverpb.KV': { Put: () => Promise.reject(error) } }
  const services = admitted(table, { leader: () => 1n, move: NO_MOVE, learner: () => false }, log)
  const put = codec('etcdserverpb.PutRequest').decode(new Uint8Array(0))
  const run = async () => services['etcdserverpb.KV']?.Put?.(put, call())
  await t.rejects(run(), { message: 'odd' })
  t.match(lines, [{ fields: { method: '/etcdserverpb.KV/Put', error: 'odd' } }])
  error = new MvccError('emptyKey')
  await t.rejects(run(), { code: 'InvalidArgument', message: 'etcdserver: key is not provided' })
  t.equal(lines.length, 1)
})

test("an error in the middle of a chunked reply maps to etcd's gRPC status", async (t) => {
  async function* pieces(): AsyncGenerator<Uint8Array, void, void> {
    yield new Uint8Array(1)
    throw new MvccError('compacted')
  }
  const Range = async (): Promise<EncodedPieces<never>> => new EncodedPieces(2, pieces())
  const member = { leader: () => 1n, move: NO_MOVE, learner: () => false }
  const services = admitted({ 'etcdserverpb.KV': { Range } }, member, SILENT_LOG)
  const reply = await services['etcdserverpb.KV']?.Range?.(rangeRequest(true), call())
  t.ok(reply instanceof EncodedPieces)
  const message = 'etcdserver: mvcc: required revision has been compacted'
  const whole = (reply as EncodedPieces<never>).whole()
  await t.rejects(whole, { code: 'OutOfRange', message })
})

test('the server counts gRPC calls by method and status code', async (t) => {
  const gone = new AbortController()
  gone.abort(new RpcError('DeadlineExceeded', 'context deadline exceeded'))
  const services: RpcServiceTable = {
    'etcdserverpb.KV': {
      Range: ({ serializable }) => {
        if (serializable) throw new RpcError('OutOfRange', 'compacted')
        return {}
      },
      Put: () => Promise.reject(new Error('odd')),
    },
  }
  const counts = newCallCounts()
  const counted = countCalls(services, counts)['etcdserverpb.KV']
  const put = codec('etcdserverpb.PutRequest').decode(new Uint8Array(0))
  await counted?.Range?.(rangeRequest(false), call())
  await counted?.Range?.(rangeRequest(false), call({}, gone.signal))
  await t.rejects(async () => counted?.Range?.(rangeRequest(true), call({}, gone.signal)))
  await t.rejects(async () => counted?.Range?.(rangeRequest(true), call()), { code: 'OutOfRange' })
  await t.rejects(async () => counted?.Put?.(put, call()), { message: 'odd' })
  t.equal(counted?.Txn, undefined, 'what is not served stays absent')
  const found = [...counts.values()].filter(({ started }) => started > 0)
  t.same(
    found.map(({ method, started, handled }) => [
      method.path,
      started,
      Object.fromEntries(handled),
    ]),
    [
      ['/etcdserverpb.KV/Range', 4, { OK: 1, DeadlineExceeded: 2, OutOfRange: 1 }],
      ['/etcdserverpb.KV/Put', 1, { Unknown: 1 }],
    ],
  )
})

test('slow gRPC calls are logged without their content, and rate-limited', async (t) => {
  const clock = new ManualClock()
  const lines: LogFields[] = []
  const log = {
    ...SILENT_LOG,
    warn: (text: string, fields = {}) => void lines.push({ text, ...fields }),
  }
  const answers: Later<object>[] = []
  const wait = () => {
    const answer = new Later<object>()
    answers.push(answer)
    return answer
  }
  const waiting = { 'etcdserverpb.KV': { Put: wait }, 'v3lockpb.Lock': { Lock: wait } }
  const services = logSlowCalls(waiting, 300, clock, log)
  const put = services['etcdserverpb.KV']?.Put
  const lock = services['v3lockpb.Lock']?.Lock
  for (const waitMs of [300, 301, 302]) {
    void put?.(codec('etcdserverpb.PutRequest').decode(new Uint8Array(0)), call())
    void lock?.(codec('v3lockpb.LockRequest').decode(new Uint8Array(0)), call())
    clock.advance(waitMs)
    for (const answer of answers.splice(0)) answer.settle({})
  }
  const path = '/etcdserverpb.KV/Put'
  const told = { text: 'request stats', remote: 'test', 'response type': path }
  t.same(lines, [{ ...told, 'time spent': '301ms' }])
  clock.advance(10_000)
  void put?.(codec('etcdserverpb.PutRequest').decode(new Uint8Array(0)), call())
  clock.advance(1000)
  answers[0]?.fail(new Error('as slow when it fails'))
  t.same(lines[1], { ...told, 'time spent': '1s', suppressed: 1 })
})

import { Counter, Gauge, type Registry } from 'prom-client'
import { doubling, type DurationHistogramData } from '../../../base/index.ts'
import { isUnary } from '../interceptors.ts'
import type { Method } from '../../../proto/index.ts'
import { newCallCounts, type CallStatsByMethod, type MethodCallStats } from './observe.ts'
import { addDurations } from './read-histogram.ts'

/** Buckets of the middleware that etcd uses for gRPC, in seconds. */
const HANDLING_BUCKETS = [0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 1, 2.5, 5, 10]

/** Infrequent maintenance calls that have their own histograms in etcd. */
const WORK: readonly {
  readonly path: string
  readonly name: string
  readonly help: string
  readonly bounds: readonly number[]
}[] = [
  {
    path: '/etcdserverpb.Maintenance/Defragment',
    name: 'etcd_disk_backend_defrag_duration_seconds',
    help: 'Duration of Defragment calls.',
    bounds: doubling(0.1, 13),
  },
  {
    path: '/etcdserverpb.Maintenance/Snapshot',
    name: 'etcd_disk_backend_snapshot_duration_seconds',
    help: 'Time taken to stream a snapshot to a client.',
    bounds: doubling(0.01, 17),
  },
  {
    path: '/etcdserverpb.Maintenance/Hash',
    name: 'etcd_mvcc_hash_duration_seconds',
    help: 'Duration of Hash calls.',
    bounds: doubling(0.01, 15),
  },
  {
    path: '/etcdserverpb.Maintenance/HashKV',
    name: 'etcd_mvcc_hash_rev_duration_seconds',
    help: 'Duration of HashKV calls.',
    bounds: doubling(0.01, 15),
  },
]

/** Labels in the order in which Go clients print them, which some harnesses compare. */
const LABELS = ['grpc_method', 'grpc_service', 'grpc_type']

/**
 * Registers the gRPC metrics, and returns the counters behind them. With `extensive` every call is
 * timed, at a small cost per call.
 */
export function addCalls(extensive: boolean, registry: Registry): CallStatsByMethod {
  const calls = newCallCounts(({ path }) => {
    const work = WORK.filter((each) => each.path === path).map(({ bounds }) => bounds)
    return extensive ? [...work, HANDLING_BUCKETS] : work
  })
  addCounts([...calls.values()], registry)
  addWork([...calls.values()], registry)
  if (extensive) {
    addDurations(registry, {
      name: 'grpc_server_handling_seconds',
      help: 'Duration of gRPC calls, from start to final status.',
      labelNames: LABELS,
      read: () =>
        [...calls.values()]
          .filter(({ started }) => started > 0)
          .map(({ method, times }) => {
            return { labels: labelsOf(method), durations: histogramData(times.at(-1)) }
          }),
    })
  }
  return calls
}

function addCounts(calls: readonly MethodCallStats[], registry: Registry): void {
  const registers = [registry]
  const all = (name: string, help: string, read: (of: MethodCallStats) => number | undefined) => {
    const counter: Counter = new Counter({
      name,
      help,
      labelNames: LABELS,
      registers,
      collect: () => {
        counter.reset()
        for (const counts of calls) {
          const value = read(counts)
          if (value !== undefined) counter.inc(labelsOf(counts.method), value)
        }
      },
    })
  }
  all('grpc_server_started_total', 'Number of gRPC calls started.', (counts) =>
    isShown(counts) ? counts.started : undefined,
  )
  // The messages of streams are not counted.
  all(
    'grpc_server_msg_received_total',
    'Number of gRPC requests received, excluding request streams.',
    (counts) => (counts.method.requestStream || !isUsual(counts) ? undefined : counts.started),
  )
  all('grpc_server_msg_sent_total', 'Number of responses sent for unary gRPC calls.', (counts) =>
    isUnary(counts.method) && isUsual(counts) ? (counts.handled.get('OK') ?? 0) : undefined,
  )
  const handled: Counter = new Counter({
    name: 'grpc_server_handled_total',
    help: 'Number of gRPC calls completed, by status code.',
    labelNames: ['grpc_code', ...LABELS],
    registers,
    collect: () => {
      handled.reset()
      for (const { method, handled: ended } of calls.filter(isShown)) {
        // Exported from the start, for queries that subtract handled calls from started ones.
        const codes = new Map([['OK', 0], ...ended])
        for (const [grpc_code, count] of codes) {
          handled.inc({ grpc_code, ...labelsOf(method) }, count)
        }
      }
    },
  })
  const clients: Counter = new Counter({
    name: 'etcd_server_client_requests_total',
    help: 'Number of client calls, unary or stream. The client API version is not recorded.',
    labelNames: ['client_api_version', 'type'],
    registers,
    collect: () => {
      clients.reset()
      for (const { method, started } of calls) {
        const type = isUnary(method) ? 'unary' : 'stream'
        clients.inc({ client_api_version: 'unknown', type }, started)
      }
    },
  })
}

/** etcd exports these series from the start, since `rate()` needs a zero before the first call. */
function isShown({ method, started }: MethodCallStats): boolean {
  return started > 0 || /^(?:etcdserverpb|grpc\.health\.v1)\./.test(method.service)
}

/** Like `isShown`, for fewer services, to limit the number of series. */
function isUsual({ method, started }: MethodCallStats): boolean {
  return started > 0 || /^etcdserverpb\.(?:KV|Lease|Watch)$/.test(method.service)
}

function addWork(calls: readonly MethodCallStats[], registry: Registry): void {
  const of = (path: string): MethodCallStats | undefined =>
    calls.find(({ method }) => method.path === path)
  for (const { path, name, help } of WORK) {
    const read = () => [{ labels: {}, durations: histogramData(of(path)?.times[0]) }]
    addDurations(registry, { name, help, labelNames: [], read })
  }
  const open = (name: string, help: string, path: string): void => {
    const gauge: Gauge = new Gauge({
      name,
      help,
      registers: [registry],
      collect: () => gauge.set(underWay(of(path))),
    })
  }
  open(
    'etcd_disk_defrag_inflight',
    'Number of Defragment calls in progress.',
    `${MAINTENANCE}/Defragment`,
  )
  open(
    'etcd_debugging_mvcc_watch_stream_total',
    'Number of open watch streams.',
    '/etcdserverpb.Watch/Watch',
  )
  addPromotions(of('/etcdserverpb.Cluster/MemberPromote'), registry)
}

/** Derives the promotion counters from the statuses of MemberPromote calls. */
function addPromotions(calls: MethodCallStats | undefined, registry: Registry): void {
  const promotions: Counter = new Counter({
    name: 'etcd_server_learner_promote_successes',
    help: 'Learners promoted through this member.',
    registers: [registry],
    collect: () => {
      promotions.reset()
      promotions.inc(calls?.handled.get('OK') ?? 0)
    },
  })
  const failures: Counter = new Counter({
    name: 'etcd_server_learner_promote_failures',
    help: 'Number of failed learner promotions through this member, by status code.',
    labelNames: ['Reason'],
    registers: [registry],
    collect: () => {
      failures.reset()
      for (const [Reason, count] of calls?.handled ?? []) {
        if (Reason !== 'OK') failures.inc({ Reason }, count)
      }
    },
  })
}

const MAINTENANCE = '/etcdserverpb.Maintenance'

function underWay(counts: MethodCallStats | undefined): number {
  const ended = [...(counts?.handled.values() ?? [])].reduce((sum, count) => sum + count, 0)
  return (counts?.started ?? 0) - ended
}

const NONE: DurationHistogramData = { bounds: [], counts: [], sumSeconds: 0 }

function histogramData(
  times: { snapshot(): DurationHistogramData } | undefined,
): DurationHistogramData {
  return times?.snapshot() ?? NONE
}

function labelsOf({ name, service, requestStream, responseStream }: Method) {
  const stream = requestStream ? (responseStream ? 'bidi_stream' : 'client_stream') : undefined
  const grpc_type = stream ?? (responseStream ? 'server_stream' : 'unary')
  return { grpc_method: name, grpc_service: service, grpc_type }
}

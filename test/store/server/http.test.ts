import { connect } from 'node:net'
import { request as httpRequest } from 'node:http'
import { connect as http2Connect, type IncomingHttpHeaders } from 'node:http2'
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { test, type Test } from 'tap'
import { NetworkError, SILENT_LOG } from '../../../src/base/index.ts'
import { MemberError } from '../../../src/store/member/index.ts'
import { codec, method } from '../../../src/proto/index.ts'
import { grpcJsEngine } from '../../../src/rpc/grpc-js/index.ts'
import { http2Engine } from '../../../src/rpc/http2/index.ts'
import { RpcError } from '../../../src/rpc/index.ts'
import { commandLine } from '../../../src/store/server/http/debug-vars.ts'
import {
  CallTraces,
  countCalls,
  createMetrics,
  debugPages,
  HttpEndpoints,
  startHttpServer,
} from '../../../src/store/server/http/index.ts'
import { put } from '../state/mvcc/watch-fixture.ts'
import { FakeMember } from './fake-member.ts'
import { until } from '../../harness/until.ts'

async function start(t: Test) {
  const member = new FakeMember()
  const metrics = createMetrics(member)
  const server = await startHttpServer('http://127.0.0.1:0', { member, metrics, log: SILENT_LOG })
  t.teardown(() => server.close())
  const get = async (path: string, init: RequestInit = {}) => {
    const reply = await fetch(`${server.url}${path}`, init)
    return `${reply.status} ${await reply.text()}`
  }
  /** The series of /metrics whose line begins with `prefix`. */
  const series = async (prefix: string): Promise<readonly string[]> =>
    (await get('/metrics')).split('\n').filter((line) => line.startsWith(prefix))
  return { member, metrics, server, get, series }
}

test('/health reports alarms first, then a missing leader, then a failed read', async (t) => {
  const { member, get, series } = await start(t)
  t.equal(await get('/health'), '200 {"health":"true","reason":""}')

  member.readFailure = new MemberError('timeout', 'no read point came')
  const failed = '{"health":"false","reason":"RANGE ERROR:etcdserver: request timed out"}\n'
  t.equal(await get('/health'), `503 ${failed}`)
  t.equal(await get('/health?serializable=true'), '200 {"health":"true","reason":""}')

  member.lead(0n)
  t.equal(await get('/health'), '503 {"health":"false","reason":"RAFT NO LEADER"}\n')
  t.equal(await get('/health?serializable=true'), '200 {"health":"true","reason":""}')

  member.alarms = [{ memberID: 1n, alarm: 1 }]
  const full = '503 {"health":"false","reason":"ALARM NOSPACE"}\n'
  t.equal(await get('/health'), full)
  t.equal(await get('/health?serializable=true'), full)
  const excluding = '/health?serializable=true&exclude=NOSPACE'
  t.equal(await get(excluding), '200 {"health":"true","reason":""}')
  member.alarms = [...member.alarms, { memberID: 1n, alarm: 2 }]
  t.equal(await get(excluding), '503 {"health":"false","reason":"ALARM CORRUPT"}\n')
  t.equal(await get(`${excluding}&exclude=CORRUPT`), '200 {"health":"true","reason":""}')

  t.same(await series('etcd_server_health_'), [
    'etcd_server_health_success 5',
    'etcd_server_health_failures 5',
  ])
})

test('a rebuilding peer shows as CORRUPT in metrics, while /health stays 200', async (t) => {
  const { member, get, series } = await start(t)
  member.aside = [0xabn]
  t.same(await series('etcd_debugging_server_alarms'), [
    'etcd_debugging_server_alarms{server_id="ab",alarm_type="CORRUPT"} 1',
  ])
  for (const path of ['/health', '/readyz']) t.match(await get(path), /^200/)
})

test('/livez and /readyz run all checks, exclude some, or run a single one', async (t) => {
  const { member, get, series } = await start(t)
  t.equal(await get('/livez'), '200 ok\n')
  t.equal(await get('/readyz'), '200 ok\n')
  const data = '[+]data_corruption ok\n'
  const local = '[+]serializable_read ok\n'
  const whole = '[+]linearizable_read ok\n'
  const voter = '[+]non_learner ok\n'
  t.equal(await get('/readyz?verbose'), `200 ${data}${local}${whole}${voter}ok\n`)
  t.equal(
    await get('/readyz?verbose&exclude=linearizable_read&exclude=odd'),
    [`200 ${data}${local}${voter}ok\n`].join(''),
  )

  member.isLearner = true
  member.readFailure = new MemberError('noLeader', 'none')
  const noRead = '[-]linearizable_read failed: etcdserver: no leader\n'
  const noVote = '[-]non_learner failed: not supported for learner\n'
  t.equal(await get('/readyz'), `503 ${data}${local}${noRead}${noVote}\n`)
  t.equal(await get('/readyz/linearizable_read'), `503 ${noRead}\n`)
  t.equal(await get('/readyz/serializable_read?verbose'), `200 ${local}ok\n`)
  t.equal(await get('/livez?verbose'), `200 ${local}ok\n`, 'the process is to be left alone')
  t.equal(await get('/livez/non_learner'), '404 404 page not found\n')
  t.equal(await get('/readyz/'), '404 404 page not found\n')

  t.same(await series('etcd_server_healthcheck{name="non_learner"'), [
    'etcd_server_healthcheck{name="non_learner",type="readyz"} 0',
  ])
  t.same(await series('etcd_server_healthchecks_total{name="linearizable_read"'), [
    'etcd_server_healthchecks_total{name="linearizable_read",status="success",type="readyz"} 2',
    'etcd_server_healthchecks_total{name="linearizable_read",status="error",type="readyz"} 2',
  ])
})

test('/readyz and /health block while the disk hangs, but /livez answers', async (t) => {
  const { member, get } = await start(t)
  let answer = (): void => {}
  member.logWrite = new Promise((resolve) => (answer = resolve))
  t.equal(await get('/livez'), '200 ok\n')
  t.equal(await get('/health?serializable=true'), '200 {"health":"true","reason":""}')
  for (const path of ['/readyz', '/health']) {
    const signal = AbortSignal.timeout(50)
    await t.rejects(get(path, { signal }), { name: 'TimeoutError' }, path)
  }
  const ready = get('/readyz')
  answer()
  t.equal(await ready, '200 ok\n')
})

test('the HTTP server serves /version, and rejects wrong methods and paths', async (t) => {
  const { member, get, server } = await start(t)
  const version = '{"etcdserver":"3.7.3","etcdcluster":"3.7.0","storage":"3.7.0"}'
  t.equal(await get('/version'), `200 ${version}`)
  member.version = undefined
  const undecided = '{"etcdserver":"3.7.3","etcdcluster":"not_decided","storage":"unknown"}'
  t.equal(await get('/version'), `200 ${undecided}`)
  for (const path of ['/health', '/livez', '/readyz/non_learner', '/version']) {
    const reply = await fetch(`${server.url}${path}`, { method: 'POST', body: '{}' })
    t.equal(`${reply.status} ${await reply.text()}`, '405 Method Not Allowed\n', path)
    t.equal(reply.headers.get('allow'), 'GET')
    t.equal(reply.headers.get('content-type'), 'text/plain; charset=utf-8')
  }
  const head = await fetch(`${server.url}/metrics`, { method: 'HEAD' })
  t.equal(`${head.status} ${await head.text()}`, '200 ', 'metrics are there for any verb')
  t.equal(await get('/healthz'), '404 404 page not found\n')
  t.equal(await get('/'), '404 404 page not found\n')
  t.equal(await get('/%ff'), '404 404 page not found\n')
  // Of an address that ends in a slash and a path that begins with one.
  t.equal(await rawStatus(server.url, '//readyz//non_learner?verbose'), 200)
  t.equal(await rawStatus(server.url, '//'), 404)
  t.equal(await rawStatus(server.url, 'http://'), 400)
})

/** A path that `fetch` would not send. */
function rawStatus(url: string, path: string): Promise<number | undefined> {
  return new Promise((resolve, reject) => {
    httpRequest(url, { path }, (reply) => (reply.resume(), resolve(reply.statusCode)))
      .once('error', reject)
      .end()
  })
}

test("/metrics reports the member's state under etcd's metric names", async (t) => {
  const { get } = await start(t)
  const text = await get('/metrics')
  for (const line of [
    'etcd_server_has_leader 1',
    'etcd_server_is_leader 1',
    'etcd_server_is_learner 0',
    'etcd_server_leader_changes_seen_total 1',
    'etcd_server_proposals_committed_total 21',
    'etcd_server_proposals_applied_total 20',
    'etcd_server_proposals_pending 2',
    'etcd_server_proposals_failed_total 3',
    'etcd_server_quota_backend_bytes 1000',
    'etcd_mvcc_db_total_size_in_bytes 4096',
    'etcd_mvcc_db_total_size_in_use_in_bytes 10',
    'etcd_debugging_mvcc_keys_total 0',
    'etcd_debugging_mvcc_current_revision 1',
    'etcd_debugging_mvcc_compact_revision -1',
    'etcd_debugging_mvcc_watcher_total 0',
    'etcd_debugging_mvcc_slow_watcher_total 0',
    'etcd_debugging_mvcc_events_total 0',
    'etcd_server_version{server_version="3.7.3"} 1',
    'etcd_cluster_version{cluster_version="3.7"} 1',
    'etcd_server_id{server_id="ab"} 1',
    'etcd_network_known_peers{Local="ab",Remote="cd"} 1',
    'etcd_mvcc_put_total 0',
    'etcd_mvcc_delete_total 0',
    'etcd_mvcc_txn_total 0',
    'etcd_mvcc_range_total 0',
    'etcd_debugging_lease_granted_total 7',
    'etcd_debugging_lease_revoked_total 6',
    'etcd_debugging_lease_renewed_total 5',
    'etcd_debugging_server_lease_expired_total 4',
    'etcd_server_slow_apply_total 8',
    'etcd_server_read_indexes_failed_total 9',
    'etcd_server_slow_read_indexes_total 10',
    'etcd_server_heartbeat_send_failures_total 11',
    'etcd_server_snapshot_apply_in_progress_total 1',
    '# TYPE etcd_disk_wal_fsync_duration_seconds histogram',
    'etcd_disk_wal_fsync_duration_seconds_bucket{le="0.001"} 3',
    'etcd_disk_wal_fsync_duration_seconds_bucket{le="0.002"} 5',
    'etcd_disk_wal_fsync_duration_seconds_bucket{le="+Inf"} 6',
    'etcd_disk_wal_fsync_duration_seconds_sum 0.25',
    'etcd_disk_wal_fsync_duration_seconds_count 6',
    'etcd_disk_backend_commit_duration_seconds_count 0',
    'etcd_network_active_peers{Local="ab",Remote="cd"} 1',
    'etcd_network_disconnected_peers_total{Local="ab",Remote="cd"} 12',
    'etcd_network_peer_sent_failures_total{To="cd"} 13',
    'etcd_network_peer_round_trip_time_seconds_bucket{To="cd",le="0.0001"} 1',
    'etcd_network_peer_round_trip_time_seconds_bucket{To="cd",le="+Inf"} 2',
    'etcd_network_snapshot_send_inflights_total{To="cd"} 1',
    'etcd_network_snapshot_send_success{To="cd"} 14',
    'etcd_network_snapshot_send_failures{To="cd"} 15',
    'etcd_network_snapshot_receive_inflights_total{From="cd"} 0',
    'etcd_network_snapshot_receive_success{From="cd"} 16',
    'etcd_network_snapshot_receive_failures{From="cd"} 17',
    'keelson_peer_refused_total{reason="clusterMismatch"} 2',
  ]) {
    t.ok(text.split('\n').includes(line), line)
  }
  t.match(text, /^process_resident_memory_bytes \d+/m)
  t.match(text, /^# TYPE etcd_server_proposals_failed_total counter$/m)
})

test('the next scrape of /metrics counts a put and its key', async (t) => {
  const { member, series } = await start(t)
  await series('etcd_') // An earlier scrape must not be cached.
  put(member.store, 'a')
  t.same(await series('etcd_mvcc_put_total '), ['etcd_mvcc_put_total 1'])
  t.same(await series('etcd_debugging_mvcc_keys_total '), ['etcd_debugging_mvcc_keys_total 1'])
})

test('the next scrape of /metrics shows a lost leader, and then a new one', async (t) => {
  const { member, series } = await start(t)
  await series('etcd_') // An earlier scrape must not be cached.
  member.lead(0n)
  member.version = undefined
  t.same(await series('etcd_server_has_leader '), ['etcd_server_has_leader 0'])
  t.same(await series('etcd_cluster_version{'), [], 'none is decided')
  member.lead(0xcdn)
  t.same(await series('etcd_server_leader_changes'), ['etcd_server_leader_changes_seen_total 2'])
  t.same(await series('etcd_server_is_leader '), ['etcd_server_is_leader 0'])
})

test('grpc_server metrics count calls by method and status code, as in etcd', async (t) => {
  const { metrics, series } = await start(t)
  const put = codec('etcdserverpb.PutRequest').decode(new Uint8Array(0))
  const context = {
    signal: new AbortController().signal,
    aborted: false,
    metadata: new Map(),
    peer: 'test',
  }
  const services = countCalls(
    {
      'etcdserverpb.KV': {
        Put: ({ lease }) => {
          if (lease === 1n) throw new RpcError('NotFound', 'no such lease')
          return {}
        },
      },
      'etcdserverpb.Cluster': {
        MemberPromote: () => {
          throw new RpcError('NotFound', 'no such member')
        },
      },
    },
    metrics.calls,
  )
  const of = async (name: string): Promise<readonly string[]> =>
    (await series('grpc_server_')).filter((line) => line.includes(`grpc_method="${name}"`))

  await t.test(
    'before any call, only the methods that etcd counts have a series, at zero',
    async (t) => {
      const rare = 'grpc_method="Status",grpc_service="etcdserverpb.Maintenance",grpc_type="unary"'
      const zeros = [
        `grpc_server_started_total{${rare}} 0`,
        `grpc_server_handled_total{grpc_code="OK",${rare}} 0`,
      ]
      t.same(await of('Status'), zeros, 'a rate over the first call begins at zero')
      t.same(await of('Unlock'), [], 'of those that etcd does not count')
    },
  )

  await t.test(
    'calls are counted as started, received, sent and handled by status code',
    async (t) => {
      for (const lease of [0n, 1n, 0n]) {
        const call = async (): Promise<unknown> =>
          services['etcdserverpb.KV']?.Put?.({ ...put, lease }, context)
        await call().catch(() => {})
      }
      const labels = 'grpc_method="Put",grpc_service="etcdserverpb.KV",grpc_type="unary"'
      const want = [
        `grpc_server_started_total{${labels}} 3`,
        `grpc_server_msg_received_total{${labels}} 3`,
        `grpc_server_msg_sent_total{${labels}} 2`,
        `grpc_server_handled_total{grpc_code="OK",${labels}} 2`,
        `grpc_server_handled_total{grpc_code="NotFound",${labels}} 1`,
      ]
      t.same(await of('Put'), want)
      t.same(await of('Put'), want, 'a scrape changes nothing')
    },
  )

  await t.test('a failed MemberPromote is counted with its reason', async (t) => {
    const promote = async (): Promise<unknown> =>
      services['etcdserverpb.Cluster']?.MemberPromote?.({ ID: 1n }, context)
    await promote().catch(() => {})
    t.same(await series('etcd_server_learner_promote_'), [
      'etcd_server_learner_promote_successes 0',
      'etcd_server_learner_promote_failures{Reason="NotFound"} 1',
    ])
  })
})

test('the health server reports listen errors and survives aborts and garbage', async (t) => {
  const { member, metrics, server, get } = await start(t)
  await t.rejects(
    startHttpServer(server.url, { member, metrics, log: SILENT_LOG }),
    new NetworkError(
      'addressInUse',
      `cannot listen on ${server.url}: the address is already in use`,
    ),
  )
  await t.rejects(startHttpServer('https://127.0.0.1:1', { member, metrics, log: SILENT_LOG }), {
    code: 'InvalidArgument',
  })
  await t.rejects(startHttpServer('http://192.0.2.1:1', { member, metrics, log: SILENT_LOG }), {
    code: 'unreachable',
  })

  member.hangs = true
  const gone = new AbortController()
  const before = member.reads
  const asked = fetch(`${server.url}/health`, { signal: gone.signal })
  await until('the member is read', () => member.reads !== before)
  gone.abort()
  await t.rejects(asked)
  member.hangs = false

  const { port } = new URL(server.url)
  await new Promise((resolve) => {
    const socket = connect(Number(port), '127.0.0.1', () =>
      socket.write('\0\xffPRI * nonsense\r\n\r\n'),
    )
    socket.resume().once('close', resolve)
  })
  t.equal(await get('/livez'), '200 ok\n')
  await server.close()
  await t.rejects(get('/livez'))

  const dir = mkdtempSync(join(tmpdir(), 'keelson-http-'))
  const url = `unix://${join(dir, 'metrics.sock')}`
  const onSocket = await startHttpServer(url, { member, metrics, log: SILENT_LOG })
  t.equal(onSocket.url, url)
  const status = await new Promise((resolve) => {
    const socketPath = join(dir, 'metrics.sock')
    httpRequest({ socketPath, path: '/livez' }, (reply) => {
      reply.resume()
      resolve(reply.statusCode)
    }).end()
  })
  t.equal(status, 200)
  await onSocket.close()
  rmSync(dir, { recursive: true })
})

/** Sends bytes piece by piece and answers all that comes back until the connection ends. */
function exchange(url: string, pieces: readonly string[]): Promise<string> {
  return new Promise((resolve) => {
    const { hostname, port } = new URL(url)
    const socket = connect(Number(port), hostname)
    let text = ''
    socket.setEncoding('latin1').on('data', (chunk: string) => (text += chunk))
    socket.on('error', () => {})
    socket.once('close', () => resolve(text))
    void (async () => {
      for (const piece of pieces) {
        socket.write(piece, 'latin1')
        await new Promise((next) => setTimeout(next, 5))
      }
    })()
  })
}

/** Status and body of a request over HTTP/2, as curl sends it where TLS has agreed on that. */
async function overHttp2(url: string, path: string, body?: string): Promise<string> {
  const session = http2Connect(url)
  const stream = session.request({ ':path': path, ':method': body === undefined ? 'GET' : 'POST' })
  const headers = new Promise<IncomingHttpHeaders>((resolve) => stream.once('response', resolve))
  stream.end(body)
  let text = ''
  for await (const chunk of stream.setEncoding('utf8')) text += String(chunk)
  session.close()
  return `${(await headers)[':status']} ${text}`
}

test('/debug serves vars, request traces and profiles, but no heap dump', async (t) => {
  const member = new FakeMember()
  const traces = new CallTraces()
  const answerRange = { 'etcdserverpb.KV': { Range: () => ({ count: 1 }) } }
  const { Range } = traces.watch(answerRange)['etcdserverpb.KV'] ?? {}
  const ask = codec('etcdserverpb.RangeRequest').decode(new Uint8Array(0))
  const { signal } = new AbortController()
  await Range?.(ask, { signal, aborted: false, metadata: new Map(), peer: '10.0.0.9:1' })
  const log = SILENT_LOG
  const debug = debugPages(member, { profiling: true, traces })
  const target = { member, metrics: createMetrics(member), log, debug }
  const server = await startHttpServer('http://127.0.0.1:0', target)
  t.teardown(() => server.close())
  const get = async (path: string): Promise<string> => (await fetch(server.url + path)).text()
  const vars = JSON.parse(await get('/debug/vars')) as Record<string, unknown>
  t.match(vars, { 'raft.status': { id: 'ab', term: 7, raftState: 'StateFollower' } })
  t.match(await get('/debug/requests'), /KV\/Range[^]*OK, 10\.0\.0\.9:1/)
  t.match(await get('/debug/pprof/'), /Load profile/)
  const profile = get('/debug/pprof/profile?seconds=0.1')
  t.match(await get('/debug/pprof/allocs?seconds=0.1'), /another profile/)
  t.match(JSON.parse(await profile), { nodes: Array, samples: Array })
  t.match(JSON.parse(await get('/debug/pprof/allocs?seconds=0.01')), { head: Object })
  t.match(await get('/debug/pprof/profile?seconds=many'), /seconds must be a positive number/)
  const refused = await fetch(`${server.url}/debug/pprof/heap`)
  t.match(`${refused.status} ${await refused.text()}`, /^403 The heap holds private keys/)
  t.equal((await fetch(`${server.url}/debug/vars`, { method: 'POST' })).status, 405)
})

test("the command line is shown without passwords and the cluster's token", (t) => {
  for (const flag of ['--initial-cluster-token', '--discovery-token', '--discovery-password']) {
    t.strictSame(commandLine([`${flag}=secret`, '--name=m1']), [`${flag}=***`, '--name=m1'])
    t.strictSame(commandLine([flag, 'secret', '--name', 'm1']), [flag, '***', '--name', 'm1'])
  }
  t.strictSame(commandLine(['--initial-cluster', 'm1=a']), ['--initial-cluster', 'm1=a'])
  t.end()
})

test('the client port serves HTTP/1 beside gRPC with both gRPC engines', async (t) => {
  for (const engine of [http2Engine, grpcJsEngine]) {
    const member = new FakeMember()
    const site = new HttpEndpoints({
      member,
      metrics: createMetrics(member),
      log: SILENT_LOG,
    })
    const server = engine.createServer(
      { 'etcdserverpb.KV': { Range: ({ limit }) => ({ count: limit }) } },
      {
        receiveBytesMax: 1000,
        concurrentStreamsMax: 10,
        keepaliveMinTimeMs: 5000,
        keepaliveIntervalMs: 7_200_000,
        keepaliveTimeoutMs: 20_000,
        onHttp1: site.accept,
      },
    )
    const url = await server.listen('http://127.0.0.1:0')
    const channel = engine.connect(url)
    t.teardown(() => (channel.close(), site.close(), server.close(0)))
    const { name } = engine
    for (const path of ['/health', '/version', '/readyz', '/livez', '/metrics']) {
      const reply = await fetch(`${url}${path}`)
      t.equal(reply.status, 200, `${name}: ${path}`)
      t.equal(reply.headers.get('connection'), 'keep-alive')
    }
    const post = await fetch(`${url}/health`, { method: 'POST', body: 'x'.repeat(100_000) })
    t.equal(post.status, 405, `${name}: the P of POST is not HTTP/2's`)
    t.equal((await fetch(`${url}/nowhere`)).status, 404)
    if (engine !== grpcJsEngine) {
      t.match(await overHttp2(url, '/version'), /^200 {"etcdserver"/, `${name}: over HTTP/2`)
      const refused = await overHttp2(url, '/health', 'x'.repeat(100_000))
      t.equal(refused, '405 Method Not Allowed\n')
      t.match(await overHttp2(url, '/etcdserverpb.KV/Range', '{}'), /^415 this address serves gRPC/)
    }
    const last = 'GET /health HTTP/1.1\r\nhost: x\r\nconnection: close\r\n\r\n'
    const crumbs = await exchange(url, Array.from(last))
    t.match(crumbs, /^HTTP\/1\.1 200 OK\r\n[\s\S]*"health":"true"/, `${name}: byte by byte`)
    const upgrade = ['connection: upgrade', 'upgrade: h2c', 'http2-settings: AAMAAABk', '', '']
    const asked = ['GET /version HTTP/1.1', 'host: x', ...upgrade].join('\r\n')
    const told = await exchange(url, [asked + last])
    t.match(told, /^HTTP\/1\.1 200 OK[^]*"etcdserver"[^]*HTTP\/1\.1 200 OK/, `${name}: no upgrade`)
    // h2spec's "invalid connection preface".
    const nonsense = await exchange(url, ['INVALID CONNECTION PREFACE\r\n\r\n'])
    t.notMatch(nonsense, /HTTP\/1/, `${name}: what is neither is not answered in HTTP/1`)
    if (engine !== grpcJsEngine) t.match(nonsense, /no HTTP\/2 preface$/, `${name}: but told why`)
    const preface = 'PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n'
    const goaway = '\0\0\b\x07\0\0\0\0\0\0\0\0\0\0\0\0\0'
    const pieces = [...Array.from(preface), '\0\0\0\x04\0\0\0\0\0', goaway]
    const settings = await exchange(url, pieces)
    t.equal(settings.charCodeAt(3), 4, `${name}: HTTP/2 byte by byte begins with settings`)
    const { count } = await channel.unary(method('etcdserverpb.KV', 'Range'), { limit: 5 })
    t.equal(count, 5, `${name}: gRPC goes on`)
    const silent = connect(Number(new URL(url).port), '127.0.0.1')
    // One that the server has not accepted yet is reset.
    silent.on('error', () => {})
    await new Promise((resolve) => silent.once('connect', resolve))
    await server.close(100)
    silent.resume()
    if (!silent.closed) await new Promise((resolve) => silent.once('close', resolve))
  }
})

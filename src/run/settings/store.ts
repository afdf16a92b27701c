import { availableParallelism } from 'node:os'
import { parseFeatureGates } from './feature-gates.ts'
import { bool, count, duration, growingList, integer, list, oneOf, text, urls } from './kinds.ts'
import { declare } from './setting.ts'

/** A connection thread helps only with a third CPU: the main thread and disk I/O use two. */
function rpcThreadsDefault(): number {
  return availableParallelism() > 2 ? 1 : 0
}

const ROTATION =
  '{"maxsize": 100, "maxage": 0, "maxbackups": 0, "localtime": false, "compress": false}'
const NO_BBOLT = 'the store is LevelDB'
const ONE_LIMIT = 'only --discovery-request-timeout applies'
const NO_TRACES = 'no traces are sent'
const TIME_SLICES = 'compaction runs in time slices of 5 ms'
const PEER_PINGS = 'pings detect dead peer connections'
const NO_SELF_CALLS = 'a member does not connect to its own client port'
const CA_SUBJECT = "a certificate with its CA's subject and no key identifiers is rejected"

const gates = declare({ form: '<list>', parse: (given) => parseFeatureGates(given) })

/** What a member reads: etcd's flags, and a few of Keelson's own. */
export const STORE_SETTINGS = {
  'advertise-client-urls': urls('http://localhost:2379'),
  'auth-token': text('simple', 'RSA keys for JWT must have at least 2048 bits'),
  'auth-token-ttl': count('300'),
  'auto-compaction-mode': oneOf('periodic', 'revision')('periodic'),
  'auto-compaction-near-quota': bool(
    'false',
    'compacts history when 80% of --quota-backend-bytes is in use',
  ),
  'auto-compaction-retention': text('0'),
  'auto-disarm-nospace': bool('true', 'clears the NOSPACE alarm once space is free again'),
  'auto-promote-learners': bool(
    'false',
    'promotes a learner to a voting member once it has caught up',
  ),
  'auto-tls': bool('false'),
  'backend-batch-interval': duration('0s', { ignored: NO_BBOLT }),
  'backend-batch-limit': integer('0', { ignored: NO_BBOLT }),
  'backend-bbolt-freelist-type': text('', { ignored: NO_BBOLT }),
  'bcrypt-cost': count('10'),
  'bootstrap-defrag-threshold-megabytes': count('0'),
  'cert-file': text(''),
  'cipher-suites': list(''),
  'client-cert-allowed-cn': list(
    '',
    'common names allowed in client certificates (etcd has this only in its config file)',
  ),
  'client-cert-allowed-hostname': list(''),
  'client-cert-auth': bool(
    'false',
    'a rejected client is disconnected, and the server logs the reason',
  ),
  'client-cert-file': text('', { ignored: NO_SELF_CALLS }),
  'client-crl-file': text(''),
  'client-key-file': text('', { ignored: NO_SELF_CALLS }),
  'compact-hash-check-time': duration('1m0s'),
  'compaction-batch-limit': integer('0', { ignored: TIME_SLICES }),
  'compaction-sleep-interval': duration('0s', { ignored: TIME_SLICES }),
  'config-file': text(''),
  'corrupt-check-time': duration('0s'),
  cors: list('*'),
  'data-dir': text(''),
  'discovery-cacert': text(''),
  'discovery-cert': text(''),
  'discovery-dial-timeout': duration('2s', { ignored: ONE_LIMIT }),
  'discovery-endpoints': list(''),
  'discovery-fallback': text('exit', { refused: 'there is no proxy to fall back to' }),
  'discovery-insecure-skip-tls-verify': bool('false'),
  'discovery-insecure-transport': bool('true'),
  'discovery-keepalive-time': duration('2s', { ignored: ONE_LIMIT }),
  'discovery-keepalive-timeout': duration('6s', { ignored: ONE_LIMIT }),
  'discovery-key': text(''),
  'discovery-password': text(''),
  'discovery-request-timeout': duration('5s'),
  'discovery-srv': text(''),
  'discovery-srv-name': text(''),
  'discovery-token': text(''),
  'discovery-user': text(''),
  'distributed-tracing-address': text('localhost:4317', { ignored: NO_TRACES }),
  'distributed-tracing-instance-id': text('', { ignored: NO_TRACES }),
  'distributed-tracing-sampling-rate': integer('0', { ignored: NO_TRACES }),
  'distributed-tracing-service-name': text('etcd', { ignored: NO_TRACES }),
  'downgrade-check-time': duration('5s', {
    ignored: 'a downgrade does not change what a member serves',
  }),
  'election-timeout': count('1000'),
  'enable-distributed-tracing': bool('false', { ignored: NO_TRACES }),
  'enable-grpc-gateway': bool('true'),
  'enable-log-rotation': bool('false'),
  'enable-pprof': bool('false', 'serves V8 profiles instead of Go profiles'),
  'feature-gates': gates(''),
  'force-new-cluster': bool(
    'false',
    'applies once even if left set, and is ignored while another member is running',
  ),
  'grpc-keepalive-interval': duration('2h0m0s'),
  'grpc-keepalive-min-time': duration('5s'),
  'grpc-keepalive-timeout': duration('20s'),
  'heartbeat-interval': count('100'),
  'host-whitelist': list('*'),
  'initial-advertise-peer-urls': urls('http://localhost:2380'),
  'initial-cluster': text(''),
  'initial-cluster-state': oneOf('new', 'existing')('new'),
  'initial-cluster-token': text('etcd-cluster'),
  'initial-election-tick-advance': bool('true'),
  'key-file': text(''),
  'listen-client-http-urls': urls(''),
  'listen-client-urls': urls('http://localhost:2379'),
  'listen-console-urls': urls('', 'serves the web console on these URLs; https unless on loopback'),
  'listen-metrics-urls': urls(''),
  'listen-peer-urls': urls('http://localhost:2380'),
  'local-origins-only': bool(
    'false',
    'serves HTTP requests of web pages only if the page is on localhost',
  ),
  'log-format': oneOf('json', 'console')('json'),
  'log-level': oneOf('debug', 'info', 'warn', 'error', 'panic', 'fatal')('info'),
  'log-outputs': list('default'),
  'log-rotation-config-json': text(ROTATION),
  logger: oneOf('zap')('zap'),
  'max-concurrent-streams': count('4294967295'),
  'max-learners': count('1'),
  'max-request-bytes': count('1572864'),
  'max-txn-ops': count('128'),
  'max-wals': count('5', { ignored: 'the Raft log is not kept in WAL files' }),
  'memory-mlock': bool('false', { ignored: NO_BBOLT }),
  metrics: oneOf('basic', 'extensive')('basic'),
  name: text('default'),
  'owner-only': bool(
    'false',
    "the client and peer ports admit only local processes of the member's user and of root; Linux",
  ),
  'peer-auto-tls': bool('false'),
  'peer-cert-allowed-cn': list(''),
  'peer-cert-allowed-hostname': list(''),
  'peer-cert-file': text(''),
  'peer-client-cert-auth': bool('false'),
  'peer-client-cert-file': text(''),
  'peer-client-key-file': text(''),
  'peer-crl-file': text(''),
  'peer-key-file': text(''),
  'peer-skip-client-san-verification': bool('false'),
  'peer-trusted-ca-file': text('', CA_SUBJECT),
  'prefix-quota': growingList(
    '',
    'storage limits per key prefix, as PREFIX=BYTES; a bare PREFIX is measured but not limited',
  ),
  'pre-vote': bool('true'),
  'revoked-names-file': text(
    '',
    'JSON object of common names and times; both ports refuse the certificates issued until then',
  ),
  'quota-backend-bytes': integer(
    '0',
    'limits the size of the retained history, not of the files on disk',
  ),
  'raft-read-timeout': duration('5s', { ignored: PEER_PINGS }),
  'raft-write-timeout': duration('5s', { ignored: PEER_PINGS }),
  'read-mode': oneOf('safe', 'lease')(
    'safe',
    'safe confirms linearizable reads with a heartbeat round; lease skips the round, ' +
      'assumes bounded clock drift, and must be set on all members',
  ),
  'rpc-engine': oneOf('http2', 'grpc-js')(
    'http2',
    'gRPC implementation: http2 (built in) or grpc-js (the @grpc/grpc-js library)',
  ),
  'rpc-threads': count(
    String(rpcThreadsDefault()),
    'number of worker threads for client connections; 0 handles them on the main thread',
  ),
  'self-signed-cert-validity': count('1'),
  'snapshot-catchup-entries': count('5000', 'fewer entries are kept if they are large'),
  'snapshot-count': count('10000'),
  'socket-reuse-address': bool('false', 'always on'),
  'socket-reuse-port': bool('false', 'needs Node.js 22.12 or newer'),
  'strict-reconfig-check': bool('true'),
  'tls-max-version': text(''),
  'tls-min-version': text('TLS1.2'),
  'trusted-ca-file': text('', CA_SUBJECT),
  'unsafe-no-fsync': bool('false'),
  'wal-dir': text(''),
  'warning-apply-duration': duration('100ms'),
  'warning-unary-request-duration': duration(
    '300ms',
    'a line in 10 s for each method, without keys',
  ),
  'watch-progress-notify-interval': duration('10m0s'),
}

import { parseFeatureGates } from './feature-gates.ts'
import {
  bool,
  count,
  duration,
  growingList,
  integer,
  list,
  oneOf,
  readBool,
  text,
  urls,
} from '../../base/settings/kinds.ts'
import { declare } from '../../base/settings/setting.ts'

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

/** The flags that etcd has. */
export const ETCD_SETTINGS = {
  'advertise-client-urls': urls(
    'http://localhost:2379',
    'client URLs that this member publishes to clients',
  ),
  'auth-token': text(
    'simple',
    'type and options of auth tokens: simple or jwt; RSA keys for JWT must have at least 2048 bits',
  ),
  'auth-token-ttl': count('300', 'seconds until an unused simple auth token expires'),
  'auto-compaction-mode': oneOf('periodic', 'revision')(
    'periodic',
    'whether --auto-compaction-retention is a time or a number of revisions',
  ),
  'auto-compaction-retention': text(
    '0',
    'how much history to keep; 0 turns automatic compaction off',
  ),
  'auto-tls': bool('false', 'serves clients with a self-signed certificate'),
  'backend-batch-interval': duration('0s', { ignored: NO_BBOLT }),
  'backend-batch-limit': integer('0', { ignored: NO_BBOLT }),
  'backend-bbolt-freelist-type': text('', { ignored: NO_BBOLT }),
  'bcrypt-cost': count('10', 'bcrypt cost for hashing passwords'),
  'bootstrap-defrag-threshold-megabytes': count(
    '0',
    'defragments at startup if that frees this many MB; 0 never does',
  ),
  'cert-file': text('', 'TLS certificate of the client port'),
  'cipher-suites': list('', 'allowed TLS cipher suites'),
  'client-cert-allowed-hostname': list('', 'host names allowed in client certificates'),
  'client-cert-auth': bool(
    'false',
    'requires client certificates signed by --trusted-ca-file; ' +
      'a rejected client is disconnected, and the server logs the reason',
  ),
  'client-cert-file': text('', { ignored: NO_SELF_CALLS }),
  'client-crl-file': text('', 'revocation list for client certificates'),
  'client-key-file': text('', { ignored: NO_SELF_CALLS }),
  'compact-hash-check-time': duration(
    '1m0s',
    "time between comparisons of the members' compaction hashes; needs the gate CompactHashCheck",
  ),
  'compaction-batch-limit': integer('0', { ignored: TIME_SLICES }),
  'compaction-sleep-interval': duration('0s', { ignored: TIME_SLICES }),
  'config-file': text(
    '',
    "YAML file with the settings; etcd's other flags are then ignored, but not Keelson's",
  ),
  'corrupt-check-time': duration(
    '0s',
    "time between comparisons of the members' data; 0 turns them off",
  ),
  cors: list('*', 'origins allowed to send cross-origin HTTP requests'),
  'data-dir': text('', "directory for this member's data"),
  'discovery-cacert': text('', 'CA bundle that verifies the discovery service'),
  'discovery-cert': text('', 'client certificate for the discovery service'),
  'discovery-dial-timeout': duration('2s', { ignored: ONE_LIMIT }),
  'discovery-endpoints': list('', 'endpoints of the discovery service'),
  'discovery-fallback': text('exit', { refused: 'there is no proxy to fall back to' }),
  'discovery-insecure-skip-tls-verify': bool(
    'false',
    "does not verify the discovery service's certificate",
  ),
  'discovery-insecure-transport': bool(
    'true',
    'connects to the discovery service without TLS, unless another of its TLS flags is set',
  ),
  'discovery-keepalive-time': duration('2s', { ignored: ONE_LIMIT }),
  'discovery-keepalive-timeout': duration('6s', { ignored: ONE_LIMIT }),
  'discovery-key': text('', 'private key of --discovery-cert'),
  'discovery-password': text('', 'password of --discovery-user'),
  'discovery-request-timeout': duration('5s', 'timeout of a request to the discovery service'),
  'discovery-srv': text('', 'domain whose DNS SRV records list the first members'),
  'discovery-srv-name': text('', 'suffix of the SRV service name'),
  'discovery-token': text('', 'name of the new cluster at the discovery service'),
  'discovery-user': text('', 'user for the discovery service'),
  'distributed-tracing-address': text('localhost:4317', { ignored: NO_TRACES }),
  'distributed-tracing-instance-id': text('', { ignored: NO_TRACES }),
  'distributed-tracing-sampling-rate': integer('0', { ignored: NO_TRACES }),
  'distributed-tracing-service-name': text('etcd', { ignored: NO_TRACES }),
  'downgrade-check-time': duration('5s', {
    ignored: 'a downgrade does not change what a member serves',
  }),
  'election-timeout': count('1000', 'milliseconds without a leader before an election starts'),
  'enable-distributed-tracing': bool('false', { ignored: NO_TRACES }),
  'enable-grpc-gateway': bool('true', 'serves the API as JSON over HTTP too'),
  'enable-log-rotation': bool('false', 'rotates the log file of --log-outputs'),
  'enable-pprof': bool('false', 'serves V8 profiles instead of Go profiles'),
  'feature-gates': gates('', 'features to turn on or off, as NAME=true,NAME=false'),
  'force-new-cluster': bool(
    'false',
    'makes this member the only member of its cluster; applies once even if left set, ' +
      'and is ignored while another member is running',
  ),
  'grpc-keepalive-interval': duration('2h0m0s', 'time between pings to an idle client'),
  'grpc-keepalive-min-time': duration('5s', "shortest allowed time between a client's pings"),
  'grpc-keepalive-timeout': duration('20s', 'time for a client to answer a ping'),
  'heartbeat-interval': count('100', "milliseconds between the leader's heartbeats"),
  'host-whitelist': list('*', 'host names accepted in HTTP requests without TLS'),
  'initial-advertise-peer-urls': urls(
    'http://localhost:2380',
    'URLs at which the other members reach this member',
  ),
  'initial-cluster': text('', 'all members at the first start, as NAME=PEER_URL,...'),
  'initial-cluster-state': oneOf('new', 'existing')(
    'new',
    'whether this member starts a new cluster or joins an existing cluster',
  ),
  'initial-cluster-token': text(
    'etcd-cluster',
    'token that distinguishes a new cluster from others',
  ),
  'initial-election-tick-advance': bool(
    'true',
    'shortens the wait for the first election after a start',
  ),
  'key-file': text('', 'private key of --cert-file'),
  'listen-client-http-urls': urls('', 'separate URLs for clients that use HTTP instead of gRPC'),
  'listen-client-urls': urls('http://localhost:2379', 'URLs on which to listen for clients'),
  'listen-metrics-urls': urls('', 'extra URLs that serve /metrics and /health'),
  'listen-peer-urls': urls('http://localhost:2380', 'URLs on which to listen for other members'),
  'log-format': oneOf('json', 'console')('json', 'format of the log'),
  'log-level': oneOf(
    'debug',
    'info',
    'warn',
    'error',
    'panic',
    'fatal',
  )('info', 'lowest level that is logged'),
  'log-outputs': list('default', 'where to log: stdout, stderr or file paths'),
  'log-rotation-config-json': text(ROTATION, 'settings for --enable-log-rotation'),
  logger: oneOf('zap')('zap', 'accepted for compatibility'),
  'max-concurrent-streams': count('4294967295', 'maximum open streams on one client connection'),
  'max-learners': count('1', 'maximum number of learners in the cluster'),
  'max-request-bytes': count('1572864', 'maximum size of a client request'),
  'max-txn-ops': count('128', 'maximum number of operations in a transaction'),
  'max-wals': count('5', { ignored: 'the Raft log is not kept in WAL files' }),
  'memory-mlock': bool('false', { ignored: NO_BBOLT }),
  metrics: oneOf('basic', 'extensive')('basic', 'extensive adds histograms of gRPC latency'),
  name: text('default', 'name of this member'),
  'peer-auto-tls': bool('false', 'uses self-signed certificates between members'),
  'peer-cert-allowed-cn': list('', 'common names allowed in peer certificates'),
  'peer-cert-allowed-hostname': list('', 'host names allowed in peer certificates'),
  'peer-cert-file': text('', 'TLS certificate of the peer port'),
  'peer-client-cert-auth': bool(
    'false',
    'requires peer certificates signed by --peer-trusted-ca-file',
  ),
  'peer-client-cert-file': text('', 'separate certificate for connecting to peers'),
  'peer-client-key-file': text('', 'private key of --peer-client-cert-file'),
  'peer-crl-file': text('', 'revocation list for peer certificates'),
  'peer-key-file': text('', 'private key of --peer-cert-file'),
  'peer-skip-client-san-verification': bool(
    'false',
    "does not compare a connecting peer's address with its certificate",
  ),
  'peer-trusted-ca-file': text('', `CA bundle that verifies peers; ${CA_SUBJECT}`),
  'pre-vote': bool('true', 'starts an election only if this member could win it'),
  'quota-backend-bytes': integer(
    '0',
    'limits the size of the retained history, not of the files on disk',
  ),
  'raft-read-timeout': duration('5s', { ignored: PEER_PINGS }),
  'raft-write-timeout': duration('5s', { ignored: PEER_PINGS }),
  'rpc-threads': count('0', { ignored: 'a member serves its clients on one thread' }),
  'self-signed-cert-validity': count('1', 'years until a self-signed certificate expires'),
  'snapshot-catchup-entries': count(
    '5000',
    'Raft log entries to keep for slow followers; fewer entries are kept if they are large',
  ),
  'snapshot-count': count('10000', 'number of applied entries between truncations of the Raft log'),
  'socket-reuse-address': bool(
    'false',
    'listeners always have SO_REUSEADDR, whatever this flag says',
  ),
  'socket-reuse-port': bool('false', 'sets SO_REUSEPORT on listeners'),
  'strict-reconfig-check': bool('true', 'rejects membership changes that would lose the quorum'),
  'tls-max-version': text('', 'highest TLS version: TLS1.2 or TLS1.3'),
  'tls-min-version': text('TLS1.2', 'lowest TLS version: TLS1.2 or TLS1.3'),
  'trusted-ca-file': text('', `CA bundle that verifies clients; ${CA_SUBJECT}`),
  'unsafe-no-fsync': bool('false', 'does not sync writes to disk, so a power cut can lose data'),
  'wal-dir': text('', 'separate directory for the Raft log'),
  'warning-apply-duration': duration('100ms', 'logs a warning if applying a request takes longer'),
  'warning-unary-request-duration': duration(
    '300ms',
    'slower requests are logged without their keys, at most once in 10 s for each method',
  ),
  'watch-progress-notify-interval': duration(
    '10m0s',
    'time between progress notifications to idle watches',
  ),
}

const owners = declare({
  form: '[bool]',
  parse: (given) => (given.toLowerCase() === 'loopback' ? 'loopback' : readBool(given)),
})

/** What a member reads: etcd's flags, and a few of Keelson's own. */
export const STORE_SETTINGS = {
  ...ETCD_SETTINGS,
  'auto-compaction-near-quota': bool(
    'false',
    'compacts the oldest history from 80% of --quota-backend-bytes on, so that no write ' +
      'fails while the current values fit',
  ),
  'auto-disarm-nospace': bool('true', 'clears the NOSPACE alarm once space is free again'),
  'auto-promote-learners': bool(
    'false',
    'promotes a learner to a voting member once it has caught up',
  ),
  'client-cert-allowed-cn': list(
    '',
    'common names allowed in client certificates (etcd has this only in its config file)',
  ),
  'local-origins-only': bool(
    'false',
    'serves HTTP requests of web pages only if the page is on localhost, or --cors names it',
  ),
  'owner-only': owners(
    'false',
    "the client and peer ports admit only local processes of the member's user and of " +
      'root (Linux only); with the value loopback, only those ports do that are on loopback ' +
      'and ask for no certificate',
  ),
  'prefix-quota': growingList(
    '',
    'storage limits per key prefix, as PREFIX=BYTES; a bare PREFIX is measured but not limited',
  ),
  'read-mode': oneOf('safe', 'lease')(
    'safe',
    'safe confirms linearizable reads with a heartbeat round; lease skips the round, ' +
      'assumes bounded clock drift, and must be set on all members',
  ),
  'revoked-names-file': text(
    '',
    'JSON file that maps common names to times; the client and peer ports reject a ' +
      'certificate issued to such a name up to that time',
  ),
  'rpc-engine': oneOf('http2', 'grpc-js')(
    'http2',
    'gRPC implementation: http2 (built in) or grpc-js (the @grpc/grpc-js library)',
  ),
}

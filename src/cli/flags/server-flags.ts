import { availableParallelism } from 'node:os'
import { API_FLAGS } from './api-flags.ts'
import { BACKUP_FLAGS } from './backup-flags.ts'
import { ADDONS_HELP, CONTROLLERS_HELP } from './component-options.ts'
import type { FeatureGate, FeatureGates } from './feature-gates.ts'
import type { FlagKind, FlagValue } from './flag-value.ts'

/** A connection thread helps only with a third CPU: the main thread and disk I/O use two. */
function rpcThreadsDefault(): number {
  return availableParallelism() > 2 ? 1 : 0
}

/**
 * How Keelson treats a flag.
 * - `used`: it takes effect, as in etcd if etcd has it.
 * - `ignored`: it does not apply to Keelson. A non-default value logs a warning.
 * - `refused`: a non-default value is an error, because ignoring it would mislead the user.
 */
export type Standing = 'used' | 'ignored' | 'refused'

/**
 * A flag's kind, default, standing and note. The note appears in `--help` and the docs. It
 * describes a Keelson-only flag, a difference from etcd, or why the flag is ignored or refused.
 */
export type FlagRow =
  | readonly [FlagKind, string, 'used', string?]
  | readonly [FlagKind, string, Exclude<Standing, 'used'>, string]

const ROTATION =
  '{"maxsize": 100, "maxage": 0, "maxbackups": 0, "localtime": false, "compress": false}'
const NO_BBOLT = 'the store is LevelDB'
const ONE_LIMIT = 'only --discovery-request-timeout applies'
const NO_TRACES = 'no traces are sent'
const TIME_SLICES = 'compaction runs in time slices of 5 ms'
const PEER_PINGS = 'pings detect dead peer connections'
const NO_SELF_CALLS = 'a member does not connect to its own client port'
const CA_SUBJECT = "a certificate with its CA's subject and no key identifiers is rejected"

/**
 * etcd's server flags, and Keelson's own: `addons`, `advertise-object-address`,
 * `auto-compaction-near-quota`, `auto-disarm-nospace`, `auto-promote-learners`,
 * `client-cert-allowed-cn` (in etcd only a config file key), `controllers`, `listen-console-urls`,
 * `listen-object-urls`, `local-origins-only`, `object-egress-socket`, `object-keys-dir`,
 * `prefix-quota`, `read-mode`, `rpc-engine`, `rpc-threads`, `scheduler`,
 * `service-cluster-ip-range`, `service-node-port-range` and `tls-san`; {@link API_FLAGS} and
 * {@link BACKUP_FLAGS}.
 */
export const SERVER_FLAGS = {
  ...API_FLAGS,
  addons: ['list', '', 'used', ADDONS_HELP],
  'advertise-client-urls': ['urls', 'http://localhost:2379', 'used'],
  'advertise-object-address': [
    'text',
    '',
    'used',
    "IP address under which pods reach this member's Kubernetes API (default: the listener's)",
  ],
  'auth-token': ['text', 'simple', 'used', 'RSA keys for JWT must have at least 2048 bits'],
  'auth-token-ttl': ['count', '300', 'used'],
  'auto-compaction-mode': ['text', 'periodic', 'used'],
  'auto-compaction-near-quota': [
    'bool',
    'false',
    'used',
    'compacts history when 80% of --quota-backend-bytes is in use',
  ],
  'auto-compaction-retention': ['text', '0', 'used'],
  'auto-disarm-nospace': [
    'bool',
    'true',
    'used',
    'clears the NOSPACE alarm once space is free again',
  ],
  'auto-promote-learners': [
    'bool',
    'false',
    'used',
    'promotes a learner to a voting member once it has caught up',
  ],
  'auto-tls': ['bool', 'false', 'used'],
  'backend-batch-interval': ['duration', '0s', 'ignored', NO_BBOLT],
  'backend-batch-limit': ['integer', '0', 'ignored', NO_BBOLT],
  'backend-bbolt-freelist-type': ['text', '', 'ignored', NO_BBOLT],
  ...BACKUP_FLAGS,
  'bcrypt-cost': ['count', '10', 'used'],
  'bootstrap-defrag-threshold-megabytes': ['count', '0', 'used'],
  'cert-file': ['text', '', 'used'],
  'cipher-suites': ['list', '', 'used'],
  'client-cert-allowed-cn': [
    'list',
    '',
    'used',
    'common names allowed in client certificates (etcd has this only in its config file)',
  ],
  'client-cert-allowed-hostname': ['list', '', 'used'],
  'client-cert-auth': [
    'bool',
    'false',
    'used',
    'a rejected client is disconnected, and the server logs the reason',
  ],
  'client-cert-file': ['text', '', 'ignored', NO_SELF_CALLS],
  'client-crl-file': ['text', '', 'used'],
  'client-key-file': ['text', '', 'ignored', NO_SELF_CALLS],
  'compact-hash-check-time': ['duration', '1m0s', 'used'],
  'compaction-batch-limit': ['integer', '0', 'ignored', TIME_SLICES],
  'compaction-sleep-interval': ['duration', '0s', 'ignored', TIME_SLICES],
  'config-file': ['text', '', 'used'],
  'corrupt-check-time': ['duration', '0s', 'used'],
  controllers: ['list', '*', 'used', CONTROLLERS_HELP],
  cors: ['list', '*', 'used'],
  'data-dir': ['text', '', 'used'],
  'discovery-cacert': ['text', '', 'used'],
  'discovery-cert': ['text', '', 'used'],
  'discovery-dial-timeout': ['duration', '2s', 'ignored', ONE_LIMIT],
  'discovery-endpoints': ['list', '', 'used'],
  'discovery-fallback': ['text', 'exit', 'refused', 'there is no proxy to fall back to'],
  'discovery-insecure-skip-tls-verify': ['bool', 'false', 'used'],
  'discovery-insecure-transport': ['bool', 'true', 'used'],
  'discovery-keepalive-time': ['duration', '2s', 'ignored', ONE_LIMIT],
  'discovery-keepalive-timeout': ['duration', '6s', 'ignored', ONE_LIMIT],
  'discovery-key': ['text', '', 'used'],
  'discovery-password': ['text', '', 'used'],
  'discovery-request-timeout': ['duration', '5s', 'used'],
  'discovery-srv': ['text', '', 'used'],
  'discovery-srv-name': ['text', '', 'used'],
  'discovery-token': ['text', '', 'used'],
  'discovery-user': ['text', '', 'used'],
  'distributed-tracing-address': ['text', 'localhost:4317', 'ignored', NO_TRACES],
  'distributed-tracing-instance-id': ['text', '', 'ignored', NO_TRACES],
  'distributed-tracing-sampling-rate': ['integer', '0', 'ignored', NO_TRACES],
  'distributed-tracing-service-name': ['text', 'etcd', 'ignored', NO_TRACES],
  'downgrade-check-time': [
    'duration',
    '5s',
    'ignored',
    'a downgrade does not change what a member serves',
  ],
  'election-timeout': ['count', '1000', 'used'],
  'enable-distributed-tracing': ['bool', 'false', 'ignored', NO_TRACES],
  'enable-grpc-gateway': ['bool', 'true', 'used'],
  'enable-log-rotation': ['bool', 'false', 'used'],
  'enable-pprof': ['bool', 'false', 'used', 'serves V8 profiles instead of Go profiles'],
  'feature-gates': ['gates', '', 'used'],
  'force-new-cluster': [
    'bool',
    'false',
    'used',
    'applies once even if left set, and is ignored while another member is running',
  ],
  'grpc-keepalive-interval': ['duration', '2h0m0s', 'used'],
  'grpc-keepalive-min-time': ['duration', '5s', 'used'],
  'grpc-keepalive-timeout': ['duration', '20s', 'used'],
  'heartbeat-interval': ['count', '100', 'used'],
  'host-whitelist': ['list', '*', 'used'],
  'initial-advertise-peer-urls': ['urls', 'http://localhost:2380', 'used'],
  'initial-cluster': ['text', '', 'used'],
  'initial-cluster-state': ['text', 'new', 'used'],
  'initial-cluster-token': ['text', 'etcd-cluster', 'used'],
  'initial-election-tick-advance': ['bool', 'true', 'used'],
  'key-file': ['text', '', 'used'],
  'listen-client-http-urls': ['urls', '', 'used'],
  'listen-client-urls': ['urls', 'http://localhost:2379', 'used'],
  'listen-console-urls': [
    'urls',
    '',
    'used',
    'serves the web console on these URLs; https unless on loopback',
  ],
  'listen-metrics-urls': ['urls', '', 'used'],
  'listen-object-urls': [
    'urls',
    '',
    'used',
    'serves the Kubernetes API on these URLs, backed by this store',
  ],
  'listen-peer-urls': ['urls', 'http://localhost:2380', 'used'],
  'local-origins-only': [
    'bool',
    'false',
    'used',
    'serves HTTP requests of web pages only if the page is on localhost',
  ],
  'log-format': ['text', 'json', 'used'],
  'log-level': ['text', 'info', 'used'],
  'log-outputs': ['list', 'default', 'used'],
  'log-rotation-config-json': ['text', ROTATION, 'used'],
  logger: ['text', 'zap', 'used'],
  'max-concurrent-streams': ['count', '4294967295', 'used'],
  'max-learners': ['count', '1', 'used'],
  'max-request-bytes': ['count', '1572864', 'used'],
  'max-txn-ops': ['count', '128', 'used'],
  'max-wals': ['count', '5', 'ignored', 'the Raft log is not kept in WAL files'],
  'memory-mlock': ['bool', 'false', 'ignored', NO_BBOLT],
  metrics: ['text', 'basic', 'used'],
  name: ['text', 'default', 'used'],
  'object-egress-socket': [
    'text',
    '',
    'used',
    'unix socket through which the Kubernetes API reaches nodes and pods, by HTTP CONNECT',
  ],
  'object-keys-dir': [
    'text',
    '',
    'used',
    "directory of the Kubernetes API's CA and token keys, which all members must share " +
      '(default DATA-DIR/object-keys)',
  ],
  'peer-auto-tls': ['bool', 'false', 'used'],
  'peer-cert-allowed-cn': ['list', '', 'used'],
  'peer-cert-allowed-hostname': ['list', '', 'used'],
  'peer-cert-file': ['text', '', 'used'],
  'peer-client-cert-auth': ['bool', 'false', 'used'],
  'peer-client-cert-file': ['text', '', 'used'],
  'peer-client-key-file': ['text', '', 'used'],
  'peer-crl-file': ['text', '', 'used'],
  'peer-key-file': ['text', '', 'used'],
  'peer-skip-client-san-verification': ['bool', 'false', 'used'],
  'peer-trusted-ca-file': ['text', '', 'used', CA_SUBJECT],
  'prefix-quota': [
    'list',
    '',
    'used',
    'storage limits per key prefix, as PREFIX=BYTES; a bare PREFIX is measured but not limited',
  ],
  'pre-vote': ['bool', 'true', 'used'],
  'quota-backend-bytes': [
    'integer',
    '0',
    'used',
    'limits the size of the retained history, not of the files on disk',
  ],
  'raft-read-timeout': ['duration', '5s', 'ignored', PEER_PINGS],
  'raft-write-timeout': ['duration', '5s', 'ignored', PEER_PINGS],
  'read-mode': [
    'text',
    'safe',
    'used',
    'safe confirms linearizable reads with a heartbeat round; lease skips the round, ' +
      'assumes bounded clock drift, and must be set on all members',
  ],
  'rpc-engine': [
    'text',
    'http2',
    'used',
    'gRPC implementation: http2 (built in) or grpc-js (the @grpc/grpc-js library)',
  ],
  'rpc-threads': [
    'count',
    String(rpcThreadsDefault()),
    'used',
    'number of worker threads for client connections; 0 handles them on the main thread',
  ],
  scheduler: ['bool', 'true', 'used', 'runs the Kubernetes scheduler'],
  'self-signed-cert-validity': ['count', '1', 'used'],
  'service-cluster-ip-range': [
    'text',
    '10.0.0.0/24',
    'used',
    'CIDR range for the cluster IPs of Kubernetes Services',
  ],
  'service-node-port-range': [
    'text',
    '30000-32767',
    'used',
    'port range for the node ports of Kubernetes Services',
  ],
  'snapshot-catchup-entries': ['count', '5000', 'used', 'fewer entries are kept if they are large'],
  'snapshot-count': ['count', '10000', 'used'],
  'socket-reuse-address': ['bool', 'false', 'used', 'always on'],
  'socket-reuse-port': ['bool', 'false', 'used', 'needs Node.js 22.12 or newer'],
  'strict-reconfig-check': ['bool', 'true', 'used'],
  'tls-max-version': ['text', '', 'used'],
  'tls-min-version': ['text', 'TLS1.2', 'used'],
  'tls-san': [
    'list',
    '',
    'used',
    "extra DNS names or IP addresses for the Kubernetes API's certificate",
  ],
  'trusted-ca-file': ['text', '', 'used', CA_SUBJECT],
  'unsafe-no-fsync': ['bool', 'false', 'used'],
  'wal-dir': ['text', '', 'used'],
  'warning-apply-duration': ['duration', '100ms', 'used'],
  'warning-unary-request-duration': [
    'duration',
    '300ms',
    'used',
    'a line in 10 s for each method, without keys',
  ],
  'watch-progress-notify-interval': ['duration', '10m0s', 'used'],
} as const satisfies Readonly<Record<string, FlagRow>>

/** The names of the flags of the given kinds. */
export type FlagName<Kind extends FlagKind = FlagKind> = {
  [Name in keyof typeof SERVER_FLAGS]: (typeof SERVER_FLAGS)[Name][0] extends Kind ? Name : never
}[keyof typeof SERVER_FLAGS]

/** The parsed flags, with one accessor for each value type. Durations are in milliseconds. */
export class ServerFlags {
  readonly #values: ReadonlyMap<string, FlagValue>
  readonly #given: ReadonlySet<string>

  constructor(values: ReadonlyMap<string, FlagValue>, given: ReadonlySet<string>) {
    this.#values = values
    this.#given = given
  }

  value(name: FlagName): FlagValue | undefined {
    return this.#values.get(name)
  }

  text(name: FlagName<'text'>): string {
    return this.#values.get(name) as string
  }

  number(name: FlagName<'count' | 'integer' | 'duration'>): number {
    return Number(this.#values.get(name))
  }

  bool(name: FlagName<'bool'>): boolean {
    return this.#values.get(name) === true
  }

  list(name: FlagName<'list' | 'urls'>): readonly string[] {
    return this.#values.get(name) as readonly string[]
  }

  /** Whether a feature gate is enabled, by default or through `--feature-gates`. */
  gate(name: FeatureGate): boolean {
    return this.gates()[name]
  }

  gates(): FeatureGates {
    return this.#values.get('feature-gates') as FeatureGates
  }

  /** Whether the flag was set on the command line, in the environment or in the config file. */
  given(name: FlagName): boolean {
    return this.#given.has(name)
  }
}

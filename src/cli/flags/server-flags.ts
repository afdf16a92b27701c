import { availableParallelism } from 'node:os'
import type { FeatureGate, FeatureGates } from './feature-gates.ts'
import type { FlagKind, FlagValue } from './flag-value.ts'

/** A connection thread pays off only with a third processor, beside the member's and the disk's. */
function rpcThreadsDefault(): number {
  return availableParallelism() > 2 ? 1 : 0
}

/**
 * - `used`: does what etcd's does.
 * - `ignored`: has nothing to act on here, and nobody is harmed: whoever sets it is told so.
 * - `refused`: any value but the default is refused, since to ignore it would break a promise.
 */
export type Standing = 'used' | 'ignored' | 'refused'

/** How it is read, its default as text, what it is here, and why, or what is not as in etcd. */
export type FlagRow =
  | readonly [FlagKind, string, 'used', string?]
  | readonly [FlagKind, string, Exclude<Standing, 'used'>, string]

const ROTATION =
  '{"maxsize": 100, "maxage": 0, "maxbackups": 0, "localtime": false, "compress": false}'
const NO_BBOLT = 'the store is LevelDB'
const ONE_LIMIT = 'it is within --discovery-request-timeout'
const NO_TRACES = 'no traces are sent'

/**
 * Etcd's server flags, and thirteen of our own: `auto-compaction-near-quota`,
 * `auto-disarm-nospace`, `auto-promote-learners`, `client-cert-allowed-cn`, which etcd has in its
 * file only, `listen-object-urls`, `object-keys-dir`, `prefix-quota`, `read-mode`, `rpc-engine`,
 * `rpc-threads`, `service-cluster-ip-range`, `service-node-port-range` and `tls-san`.
 */
export const SERVER_FLAGS = {
  'advertise-client-urls': ['urls', 'http://localhost:2379', 'used'],
  'auth-token': ['text', 'simple', 'used', 'RSA keys have 2048 bits or more'],
  'auth-token-ttl': ['count', '300', 'used'],
  'auto-compaction-mode': ['text', 'periodic', 'used'],
  'auto-compaction-near-quota': [
    'bool',
    'false',
    'used',
    'compacts when four fifths of the quota are in use',
  ],
  'auto-compaction-retention': ['text', '0', 'used'],
  'auto-disarm-nospace': ['bool', 'true', 'used', 'the alarm NOSPACE ends when space is back'],
  'auto-promote-learners': ['bool', 'false', 'used', 'once they have caught up'],
  'auto-tls': ['bool', 'false', 'used'],
  'backend-batch-interval': ['duration', '0s', 'ignored', NO_BBOLT],
  'backend-batch-limit': ['integer', '0', 'ignored', NO_BBOLT],
  'backend-bbolt-freelist-type': ['text', '', 'ignored', NO_BBOLT],
  'bcrypt-cost': ['count', '10', 'used'],
  'bootstrap-defrag-threshold-megabytes': ['count', '0', 'used'],
  'cert-file': ['text', '', 'used'],
  'cipher-suites': ['list', '', 'used'],
  'client-cert-allowed-cn': ['list', '', 'used', 'in etcd a key of its file only'],
  'client-cert-allowed-hostname': ['list', '', 'used'],
  'client-cert-auth': ['bool', 'false', 'used', 'who is refused is cut off; the log says why'],
  'client-cert-file': ['text', '', 'ignored', 'a member does not call its own client port'],
  'client-crl-file': ['text', '', 'used'],
  'client-key-file': ['text', '', 'ignored', 'a member does not call its own client port'],
  'compact-hash-check-time': ['duration', '1m0s', 'used'],
  'compaction-batch-limit': ['integer', '0', 'ignored', 'compaction goes in slices of 5 ms'],
  'compaction-sleep-interval': ['duration', '0s', 'ignored', 'compaction goes in slices of 5 ms'],
  'config-file': ['text', '', 'used'],
  'corrupt-check-time': ['duration', '0s', 'used'],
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
  'downgrade-check-time': ['duration', '5s', 'ignored', 'no member serves less than the others'],
  'election-timeout': ['count', '1000', 'used'],
  'enable-distributed-tracing': ['bool', 'false', 'ignored', NO_TRACES],
  'enable-grpc-gateway': ['bool', 'true', 'used'],
  'enable-log-rotation': ['bool', 'false', 'used'],
  'enable-pprof': ['bool', 'false', 'used', "profiles are V8's"],
  'feature-gates': ['gates', '', 'used'],
  'force-new-cluster': ['bool', 'false', 'used', 'once, and never while another member runs'],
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
  'listen-metrics-urls': ['urls', '', 'used'],
  'listen-object-urls': ['urls', '', 'used', 'the Kubernetes API over this store'],
  'listen-peer-urls': ['urls', 'http://localhost:2380', 'used'],
  'log-format': ['text', 'json', 'used'],
  'log-level': ['text', 'info', 'used'],
  'log-outputs': ['list', 'default', 'used'],
  'log-rotation-config-json': ['text', ROTATION, 'used'],
  logger: ['text', 'zap', 'used'],
  'max-concurrent-streams': ['count', '4294967295', 'used'],
  'max-learners': ['count', '1', 'used'],
  'max-request-bytes': ['count', '1572864', 'used'],
  'max-txn-ops': ['count', '128', 'used'],
  'max-wals': ['count', '5', 'ignored', 'the log has no files to count'],
  'memory-mlock': ['bool', 'false', 'ignored', NO_BBOLT],
  metrics: ['text', 'basic', 'used'],
  name: ['text', 'default', 'used'],
  'object-keys-dir': ['text', '', 'used', 'who signs for the object API; one for all members'],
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
  'peer-trusted-ca-file': ['text', '', 'used', 'who has the name of the CA itself is refused'],
  'prefix-quota': ['list', '', 'used', 'PREFIX=BYTES limits, PREFIX only measures'],
  'pre-vote': ['bool', 'true', 'used'],
  'quota-backend-bytes': ['integer', '0', 'used', 'counts history that is kept'],
  'raft-read-timeout': ['duration', '5s', 'ignored', 'pings watch over connections of peers'],
  'raft-write-timeout': ['duration', '5s', 'ignored', 'pings watch over connections of peers'],
  'read-mode': ['text', 'safe', 'used', 'with lease, reads need no round of heartbeats'],
  'rpc-engine': ['text', 'http2', 'used', 'grpc-js is the library of that name'],
  'rpc-threads': [
    'count',
    String(rpcThreadsDefault()),
    'used',
    'they hold client connections beside the member',
  ],
  'self-signed-cert-validity': ['count', '1', 'used'],
  'service-cluster-ip-range': ['text', '10.0.0.0/24', 'used', 'of services in the object API'],
  'service-node-port-range': ['text', '30000-32767', 'used', 'of services in the object API'],
  'snapshot-catchup-entries': ['count', '5000', 'used', 'fewer where they are large'],
  'snapshot-count': ['count', '10000', 'used'],
  'socket-reuse-address': ['bool', 'false', 'used', 'always on'],
  'socket-reuse-port': ['bool', 'false', 'used', 'needs Node.js 22.12 or newer'],
  'strict-reconfig-check': ['bool', 'true', 'used'],
  'tls-max-version': ['text', '', 'used'],
  'tls-min-version': ['text', 'TLS1.2', 'used'],
  'tls-san': ['list', '', 'used', "more names or addresses for the Kubernetes API's certificate"],
  'trusted-ca-file': ['text', '', 'used', 'who has the name of the CA itself is refused'],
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

/** Those that are read as one of `Kind`. */
export type FlagName<Kind extends FlagKind = FlagKind> = {
  [Name in keyof typeof SERVER_FLAGS]: (typeof SERVER_FLAGS)[Name][0] extends Kind ? Name : never
}[keyof typeof SERVER_FLAGS]

/** What the process was told, typed by the flag's kind. Durations are milliseconds. */
export class ServerFlags {
  readonly #values: ReadonlyMap<string, FlagValue>
  readonly #given: ReadonlySet<string>

  constructor(values: ReadonlyMap<string, FlagValue>, given: ReadonlySet<string>) {
    this.#values = values
    this.#given = given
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

  /** Whether `--feature-gates` turns it on, or nothing turns off what is on by default. */
  gate(name: FeatureGate): boolean {
    return this.gates()[name]
  }

  gates(): FeatureGates {
    return this.#values.get('feature-gates') as FeatureGates
  }

  /** Whether the flag, its variable or its line in the file was set at all. */
  given(name: FlagName): boolean {
    return this.#given.has(name)
  }
}

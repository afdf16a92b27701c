import { collectDefaultMetrics, Counter, Gauge, Registry } from 'prom-client'
import { addCertificates, type CertificateLife } from './certificate-metrics.ts'
import { addScraped } from './scraped.ts'
import type { Member, MemberMetrics } from '../../member/index.ts'
import type { RpcTrafficBytes } from '../../../rpc/index.ts'
import { alarmName } from '../services/alarm-name.ts'
import { shownAlarms } from '../services/shown-alarms.ts'
import { API_VERSION } from '../version.ts'
import type { WorkTimes } from '../work-times.ts'
import { MEMBER_METRICS, type MemberMetricDefinition } from './member-metrics.ts'
import { backupMetricDefinitions, type BackupMetrics } from './backup-metrics.ts'
import { addCalls } from './call-metrics.ts'
import { fileDescriptors } from '../../../os/index.ts'
import { addHistograms } from './histograms.ts'
import { IDLE_METRICS } from './idle-metrics.ts'
import {
  addLoad,
  readLargestLoads,
  type LargestLoads,
  type LoadMetricsSource,
} from './load-metrics.ts'
import type { CallStatsByMethod } from './observe.ts'
import { addPeers } from './peer-metrics.ts'
import { addWork } from './work-metrics.ts'

/** What the metrics are read from. */
export type MemberMetricsSource = Pick<
  Member,
  'clusterVersion' | 'figures' | 'identity' | 'leader' | 'members' | 'onLeaderChange'
> & { readonly auth: Pick<Member['auth'], 'revision'> }

/** The two groups of checks. */
export type HealthCheckGroup = 'livez' | 'readyz'

/** A member's metrics, under etcd's names where etcd has them. */
export interface MemberMetricsRegistry {
  readonly contentType: string
  /** The counters for `countCalls`. */
  readonly calls: CallStatsByMethod
  /** Renders all metrics in Prometheus' text format. */
  text(): Promise<string>
  /** Records a result of `/health`. */
  noteHealth(healthy: boolean): void
  /** Records the result of one `/livez` or `/readyz` check. */
  noteCheck(type: HealthCheckGroup, name: string, passed: boolean): void
}

/** A feature gate. */
export interface FeatureGateStatus {
  readonly name: string
  readonly stage: 'alpha' | 'beta'
  readonly enabled: boolean
}

export interface MetricsOptions {
  /** Set with `--metrics extensive`, which also times every call. */
  readonly workTimes?: WorkTimes | undefined
  /** Reads the bytes exchanged with gRPC clients, if they are counted. */
  readonly traffic?: () => RpcTrafficBytes
  readonly features?: readonly FeatureGateStatus[]
  /** Reads when the member last found damage on its disk, in Unix seconds; 0 if it has not. */
  readonly damagedAt?: () => number
  /** Reads whether the member's directory still has the database of an adopted etcd. */
  readonly hasStaleDatabase?: () => boolean
  readonly certificates?: () => readonly CertificateLife[]
  /** Reads undefined while no backups are scheduled. */
  readonly backups?: () => BackupMetrics | undefined
  /** Without it, clients and prefixes have no series. */
  readonly load?: LoadMetricsSource
}

/**
 * Creates the metrics, which read `member` at each scrape. Label values come from closed sets
 * (methods, statuses, checks, members), except for the few largest clients and prefixes.
 */
export function createMetrics(
  member: MemberMetricsSource,
  {
    workTimes,
    features = [],
    traffic,
    backups,
    load,
    damagedAt = () => 0,
    hasStaleDatabase = () => false,
    certificates = () => [],
  }: MetricsOptions = {},
): MemberMetricsRegistry {
  const extensive = workTimes !== undefined
  const registry = new Registry()
  // Read once per scrape, so that all values are consistent.
  let memberMetrics = member.figures()
  const read = (): MemberMetrics => memberMetrics
  let largestLoads: LargestLoads | undefined
  addProcess(extensive, registry)
  addFiles(registry)
  addMemberMetrics(
    extensive ? [...MEMBER_METRICS, ...IDLE_METRICS] : MEMBER_METRICS,
    read,
    registry,
  )
  addHistograms(read, extensive, registry)
  if (workTimes !== undefined) addWork(workTimes, registry)
  addPeers(member.identity.id, read, registry)
  addRefused(read, registry)
  addPrefixes(read, registry)
  addLoad(() => largestLoads, registry)
  addAlarms(read, registry)
  addForeign(read, registry)
  addDamage(damagedAt, registry)
  addStaleDatabase(hasStaleDatabase, registry)
  addCertificates(certificates, registry)
  addFacts(member, registry)
  addAuth(member, registry)
  addFeatures(features, registry)
  addLeaderChanges(member, registry)
  addTraffic(traffic ?? (() => ({ sent: 0, received: 0 })), registry)
  return {
    contentType: registry.contentType,
    calls: addCalls(extensive, registry),
    text: async () => {
      memberMetrics = member.figures()
      largestLoads = load && readLargestLoads(load)
      showBackups(backups?.(), read, registry)
      return registry.metrics()
    },
    ...addHealth(registry),
  }
}

/**
 * Registers Node's default metrics without the event loop lag distribution. Its 10 ms timer was
 * more than half of an idle member's work. The lag at scrape time is still reported.
 */
function addProcess(extensive: boolean, register: Registry): void {
  collectDefaultMetrics({ register, eventLoopMonitoringPrecision: 2 ** 31 - 1 })
  for (const statistic of ['min', 'max', 'mean', 'stddev', 'p50', 'p90', 'p99']) {
    register.removeSingleMetric(`nodejs_eventloop_lag_${statistic}_seconds`)
  }
  if (extensive) return
  for (const statistic of ['total', 'used', 'available']) {
    register.removeSingleMetric(`nodejs_heap_space_size_${statistic}_bytes`)
  }
}

function addMemberMetrics(
  all: readonly MemberMetricDefinition[],
  memberMetrics: () => MemberMetrics,
  registry: Registry,
): void {
  for (const one of all) addScraped(registry, { ...one, read: () => one.read(memberMetrics()) })
}

/** Backups can be turned on and off while the member runs, and alerts rely on the absent series. */
function showBackups(
  now: BackupMetrics | undefined,
  memberMetrics: () => MemberMetrics,
  registry: Registry,
): void {
  const all = backupMetricDefinitions(() => now as BackupMetrics)
  for (const { name } of all) registry.removeSingleMetric(name)
  if (now !== undefined) addMemberMetrics(all, memberMetrics, registry)
}

/** Totals over all connections, including HTTP/2 framing. */
function addTraffic(read: () => RpcTrafficBytes, registry: Registry): void {
  const add = (name: string, help: string, bytes: () => number): void =>
    addScraped(registry, { name, type: 'counter', help, read: bytes })
  const prefix = 'etcd_network_client_grpc'
  add(`${prefix}_sent_bytes_total`, 'Bytes sent to gRPC clients.', () => read().sent)
  add(`${prefix}_received_bytes_total`, 'Bytes received from gRPC clients.', () => read().received)
}

/**
 * etcd labels this by peer, but the sender of a refused message cannot be trusted to name itself.
 */
function addRefused(read: () => MemberMetrics, registry: Registry): void {
  addScraped(registry, {
    name: 'keelson_peer_refused_total',
    type: 'counter',
    help: 'Number of peer messages and requests that this member refused, by reason.',
    labelNames: ['reason'],
    read: () => Object.entries(read().refused).map(([reason, count]) => [{ reason }, count]),
  })
}

/** The prefixes come from `--prefix-quota`, never from clients. */
function addPrefixes(read: () => MemberMetrics, registry: Registry): void {
  addScraped(registry, {
    name: 'keelson_prefix_bytes',
    type: 'gauge',
    help: 'Bytes that the keys under a prefix count against its quota.',
    labelNames: ['prefix'],
    read: () => read().prefixes.map(({ prefix, bytes }) => [{ prefix }, bytes]),
  })
}

function addAlarms(read: () => MemberMetrics, registry: Registry): void {
  addScraped(registry, {
    name: 'etcd_debugging_server_alarms',
    type: 'gauge',
    help: 'Active alarms, by member and type.',
    labelNames: ['server_id', 'alarm_type'],
    read: () =>
      shownAlarms(read().status).map(({ alarm, memberID }) => [
        { server_id: memberID.toString(16), alarm_type: String(alarmName(alarm) ?? alarm) },
        1,
      ]),
  })
}

function addForeign(read: () => MemberMetrics, registry: Registry): void {
  addScraped(registry, {
    name: 'keelson_other_store_members',
    type: 'gauge',
    help: 'Members of another store that claim this member as their peer.',
    read: () => read().status.foreign.length,
  })
}

/** A time and not a count, because Prometheus sees no rise in a counter that starts at 1. */
function addDamage(read: () => number, registry: Registry): void {
  addScraped(registry, {
    name: 'keelson_disk_damage_last_timestamp_seconds',
    type: 'gauge',
    help: 'Unix time at which this process last found damage on its disk; 0 if it has not.',
    read,
  })
}

function addStaleDatabase(exists: () => boolean, registry: Registry): void {
  addScraped(registry, {
    name: 'keelson_stale_etcd_database',
    type: 'gauge',
    help: "1 while the data directory has etcd's member/snap/db, which gets no new writes.",
    read: () => Number(exists()),
  })
}

/** Info metrics: the label holds the information, and the value is 1. */
function addFacts(member: MemberMetricsSource, registry: Registry): void {
  const add = (name: string, help: string, label: string, read: () => readonly string[]): void => {
    addScraped(registry, {
      name,
      type: 'gauge',
      help,
      labelNames: [label],
      read: () => read().map((value) => [{ [label]: value }, 1]),
    })
  }
  const { id } = member.identity
  add('etcd_server_version', 'The API version served.', 'server_version', () => [API_VERSION])
  add(
    'etcd_cluster_version',
    'The cluster version that all members support.',
    'cluster_version',
    () => {
      const version = member.clusterVersion()
      // etcd reports only major and minor here.
      return version === undefined ? [] : [version.split('.').slice(0, 2).join('.')]
    },
  )
  add('etcd_server_id', 'The ID of this member, in hexadecimal.', 'server_id', () => [
    id.toString(16),
  ])
  addScraped(registry, {
    name: 'etcd_network_known_peers',
    type: 'gauge',
    help: 'The members of the cluster, including this one.',
    labelNames: ['Local', 'Remote'],
    read: () =>
      member.members().map(({ ID }) => [{ Local: id.toString(16), Remote: ID.toString(16) }, 1]),
  })
}

/** File descriptor metrics, under etcd's names. */
function addFiles(registry: Registry): void {
  const add = (name: string, help: string, read: () => number | undefined): void =>
    addScraped(registry, { name, type: 'gauge', help, read: () => read() ?? Number.NaN })
  add('os_fd_used', 'Number of open file descriptors.', () => fileDescriptors().used)
  add('os_fd_limit', 'Limit on open file descriptors.', () => fileDescriptors().limit)
}

function addFeatures(features: readonly FeatureGateStatus[], registry: Registry): void {
  const gauge = new Gauge({
    name: 'etcd_server_feature_enabled',
    help: 'Whether a feature gate is enabled.',
    labelNames: ['name', 'stage'],
    registers: [registry],
  })
  for (const { name, stage, enabled } of features) {
    gauge.set({ name, stage: stage.toUpperCase() }, enabled ? 1 : 0)
  }
}

function addAuth(member: MemberMetricsSource, registry: Registry): void {
  addScraped(registry, {
    name: 'etcd_debugging_auth_revision',
    type: 'gauge',
    help: 'The auth revision. It starts at 1 and rises with each change to auth.',
    read: () => member.auth.revision,
  })
}

function addLeaderChanges(member: MemberMetricsSource, registry: Registry): void {
  const changes = new Counter({
    name: 'etcd_server_leader_changes_seen_total',
    help: 'Number of leader changes that this member has seen.',
    registers: [registry],
  })
  const note = (leader: bigint): void => {
    if (leader !== 0n) changes.inc()
  }
  note(member.leader())
  member.onLeaderChange(note)
}

function addHealth(registry: Registry): Pick<MemberMetricsRegistry, 'noteCheck' | 'noteHealth'> {
  const registers = [registry]
  const success = new Counter({
    name: 'etcd_server_health_success',
    help: 'Number of successful /health checks.',
    registers,
  })
  const failures = new Counter({
    name: 'etcd_server_health_failures',
    help: 'Number of failed /health checks.',
    registers,
  })
  const last = new Gauge({
    name: 'etcd_server_healthcheck',
    help: 'Whether a health check passed on its last run.',
    labelNames: ['name', 'type'],
    registers,
  })
  const checks = new Counter({
    name: 'etcd_server_healthchecks_total',
    help: 'Number of health checks run, by result.',
    labelNames: ['name', 'status', 'type'],
    registers,
  })
  return {
    noteHealth: (healthy) => (healthy ? success : failures).inc(),
    noteCheck: (type, name, passed) => {
      last.set({ name, type }, passed ? 1 : 0)
      checks.inc({ name, status: passed ? 'success' : 'error', type })
    },
  }
}

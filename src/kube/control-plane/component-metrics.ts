import type { ClaimBackupProtection } from '../api/backups/protection.ts'
import type { Node } from '../api/generated/core.ts'
import { isTrue } from '../api/objects/conditions.ts'
import type { PrometheusMetric } from '../apiserver/index.ts'
import type { ControllerMetrics } from '../client/runner/controller-runner.ts'
import { zoneOf } from '../controllers/nodes/eviction-pace.ts'
import type { RunningScheduler } from '../scheduler/scheduler.ts'
import type { HealthFinding } from '../../base/health/finding.ts'

type ControllerMetricName = Exclude<keyof ControllerMetrics, 'name'>

const METRICS: readonly (readonly [figure: ControllerMetricName, name: string, help: string])[] = [
  ['plans', 'keelson_controller_plans_total', 'Number of times that a key was planned.'],
  ['writes', 'keelson_controller_writes_total', 'Number of writes that were stored.'],
  ['errors', 'keelson_controller_errors_total', 'Number of plans that threw or were refused.'],
  ['planSeconds', 'keelson_controller_plan_seconds_total', 'Time spent planning.'],
  ['queueDepth', 'keelson_controller_queue_depth', 'Number of keys that wait to be planned.'],
]

/** The metrics of the running controllers, labelled by controller. */
export function controllerMetrics(
  controllers: readonly ControllerMetrics[],
): readonly PrometheusMetric[] {
  return METRICS.map(([counter, name, help]) => {
    const values: Record<string, number> = {}
    // Several runners may share one of upstream's names.
    for (const each of controllers) values[each.name] = (values[each.name] ?? 0) + each[counter]
    return { name, help, label: 'controller', values }
  })
}

/** Whether this process holds each Lease for which it competes, by the Lease's name. */
export function leaseMetric(holds: ReadonlyMap<string, boolean>): PrometheusMetric {
  return {
    name: 'leader_election_master_status',
    help: 'Whether this process holds the Lease.',
    label: 'name',
    values: Object.fromEntries([...holds].map(([name, isHeld]) => [name, Number(isHeld)])),
  }
}

/** The scheduler's metrics, under kube-scheduler's names. Only the leader has pending pods. */
export function schedulerMetrics(scheduler: RunningScheduler): readonly PrometheusMetric[] {
  return [
    {
      name: 'scheduler_pending_pods',
      help: 'Number of pods that wait for a node, without those that have scheduling gates.',
      label: 'queue',
      values: scheduler.pending() ?? {},
    },
    {
      name: 'scheduler_schedule_attempts_total',
      help: 'Number of attempts to schedule a pod, by result.',
      label: 'result',
      values: scheduler.attempts,
    },
  ]
}

/** The nodes of each zone, under kube-controller-manager's names. */
export function nodeMetrics(nodes: readonly Node[]): readonly PrometheusMetric[] {
  const sizes: Record<string, number> = {}
  const unready: Record<string, number> = {}
  for (const node of nodes) {
    const zone = zoneOf(node)
    sizes[zone] = (sizes[zone] ?? 0) + 1
    unready[zone] = (unready[zone] ?? 0) + Number(!isTrue(node.status.conditions, 'Ready'))
  }
  return [
    { name: 'node_collector_zone_size', help: 'Number of nodes.', label: 'zone', values: sizes },
    {
      name: 'node_collector_unhealthy_nodes_in_zone',
      help: 'Number of nodes that are not ready.',
      label: 'zone',
      values: unready,
    },
  ]
}

/** The findings of `keelson status` that need only the objects. */
export function findingMetric(findings: readonly HealthFinding[]): PrometheusMetric {
  const series = findings.map(({ code, level, subject }) => {
    const { kind = '', namespace = '', name = '' } = subject ?? {}
    return { labels: { code, level, kind, namespace, name }, value: 1 }
  })
  return { name: 'keelson_finding', help: 'A fault that keelson status and why report.', series }
}

/** What the loss of its node would cost each claim that needs a backup. */
export function claimMetrics(all: readonly ClaimBackupProtection[]): readonly PrometheusMetric[] {
  const claims = all.filter(({ needsBackup }) => needsBackup)
  const gauge = (
    name: string,
    help: string,
    read: (claim: ClaimBackupProtection) => number,
  ): PrometheusMetric => {
    const series = claims.map((claim) => {
      const labels = { namespace: claim.namespace, persistentvolumeclaim: claim.name }
      return { labels, value: read(claim) }
    })
    return { name: `keelson_claim_${name}`, help, series }
  }
  return [
    gauge(
      'loss_seconds',
      'Time whose writes would be lost with the node; infinite without a replica or a backup.',
      ({ lossMs = Infinity }) => lossMs / 1000,
    ),
    gauge(
      'last_backup_timestamp_seconds',
      'The instant that the backup shows which a restore would take; 0 if none is intact.',
      ({ savedAt = 0 }) => savedAt / 1000,
    ),
    gauge(
      'last_proof_timestamp_seconds',
      'When a backup was last restored and found intact; 0 if none was.',
      ({ provenAt = 0 }) => provenAt / 1000,
    ),
    gauge('backup_damaged', 'Whether the newest backup could not be restored.', ({ damage }) => {
      return Number(damage !== undefined)
    }),
  ]
}

// The checks of nodes. Pure.
import type { Lease } from '../api/generated/coordination.ts'
import type { Event, Node } from '../api/generated/core.ts'
import { conditionOf, isTrue } from '../api/objects/conditions.ts'
import { pathProblemOf, POD_NETWORK_DEGRADED } from '../api/objects/pod-network.ts'
import { DISK_FILLING, lostPoolText } from '../api/objects/reports/disk-space.ts'
import { settingsReportOf } from '../api/objects/reports/settings.ts'
import { timeOfEvent } from '../api/objects/events.ts'
import { heartbeatOf } from '../client/heartbeat.ts'
import { isSuspected } from '../client/node-liveness.ts'
import type { FindingCode } from './codes.ts'
import { verdictsOf } from './finding.ts'
import type { HealthFinding } from '../../base/health/finding.ts'

/** By then a dead node is no longer Ready. */
const SUSPICION_MS = 60_000
/** Long enough for a scrape of the metrics, and for a user who has just reloaded a firewall. */
const REPAIR_SHOWN_MS = 60_000
const LOOK_THERE = 'check that the machine is up, and run keelson doctor there'

/** The time at which a view judges. */
export interface HealthCheckTime {
  /** In Unix milliseconds. */
  readonly now: number
  /** Whether that is the clock of one of the cluster's machines. That of a user's may be wrong. */
  readonly isClusterTime: boolean
}

/** What shows that a node has died while it still counts as Ready. */
export interface NodeLivenessEvidence extends HealthCheckTime {
  /** By the name of their node. */
  readonly leases: ReadonlyMap<string, Lease>
  /** The result of {@link lastProbes}. */
  readonly probes: ReadonlyMap<string, Event>
}

/** The other nodes' last word on each node, among some Events. */
export function lastProbes(events: readonly Event[]): ReadonlyMap<string, Event> {
  const words = events.filter(({ reason }) => reason === 'NodeSilent' || reason === 'NodeAnswers')
  const versionOf = (event: Event): number => Number(event.metadata.resourceVersion)
  const byNode = Map.groupBy(words, ({ involvedObject }) => involvedObject.name ?? '')
  const newer = (a: Event, b: Event): Event => (versionOf(b) > versionOf(a) ? b : a)
  return new Map([...byNode].map(([name, all]) => [name, all.reduce(newer)]))
}

/** All that is wrong with some nodes. */
export function judgeNodes(nodes: readonly Node[], signs: NodeLivenessEvidence): HealthFinding[] {
  const outages = nodes.flatMap((node) => downFinding(node, signs) ?? [])
  // The paths to a node that is down fail too, which is no fault of the others.
  const excused = (finding: HealthFinding): HealthFinding =>
    finding.code === POD_NETWORK_DEGRADED && outages.length > 0
      ? { ...finding, level: 'warning' }
      : finding
  const ready = nodes.filter((node) => isTrue(node.status.conditions, 'Ready'))
  return [
    ...outages,
    ...ready.flatMap(troublesOf).map(excused),
    ...nodes.flatMap((node) => lostPoolOf(node) ?? []),
    ...nodes.flatMap((node) => unfollowedSetting(node) ?? []),
  ]
}

/** The nodes whose agent has just had to put rules, routes or links back. */
export function judgeRepairs(events: readonly Event[], now: number): HealthFinding[] {
  const names = events
    .filter(({ reason }) => reason === 'NetworkRestored')
    .filter((event) => Math.abs(now - timeOfEvent(event)) < REPAIR_SHOWN_MS)
    .flatMap(({ involvedObject }) => involvedObject.name ?? [])
  return [...new Set(names)].map((name) => {
    const message = `Another program has just removed parts of the network of ${name}, and the agent has restored them.`
    const remedy =
      'if this happens again, configure the firewall of that node to flush only its own tables'
    return ofNode(name, verdictsOf('network').warning('NetworkRestored', message, remedy))
  })
}

/** Why a node runs no pods, or is suspected of that. */
export function downFinding(node: Node, signs: NodeLivenessEvidence): HealthFinding | undefined {
  return outageOf(node) ?? suspicionOf(node.metadata.name, signs)
}

/** Why a node is not Ready. */
export function outageOf(node: Node): HealthFinding | undefined {
  const { name } = node.metadata
  const ready = conditionOf(node.status.conditions, 'Ready')
  if (ready?.status === 'True') return undefined
  if (ready?.status !== 'False') return unreported(name)
  const message = `The node ${name} is not ready: ${ready.message ?? ready.reason}`
  return ofNode(name, verdictsOf('nodes').warning('NodeNotReady', message, LOOK_THERE))
}

/** Keelson's nodes notice a dead peer at once, and its API servers a stop of the heartbeats. */
export function suspicionOf(name: string, signs: NodeLivenessEvidence): HealthFinding | undefined {
  const { leases, probes, now, isClusterTime } = signs
  const lease = leases.get(name)
  // The store itself notes a stop of heartbeats, so a wrong clock need not condemn such a node.
  const needsClock = isClusterTime && heartbeatOf(lease) === undefined
  if (lease && isSuspected(lease, needsClock ? now : undefined)) return unreported(name)
  const last = probes.get(name)
  if (last?.reason !== 'NodeSilent' || now - timeOfEvent(last) > SUSPICION_MS) return undefined
  const message = `The node ${name} does not answer the other nodes: it is down or cut off.`
  return ofNode(name, verdictsOf('nodes').warning('NodeSilent', message, LOOK_THERE))
}

/** The shortages and faults that a node reports. Each has its condition's type as its code. */
export function troublesOf(node: Node): HealthFinding[] {
  const { name } = node.metadata
  const { conditions } = node.status
  const plain = (type: FindingCode, check: string, remedy: string): HealthFinding | undefined => {
    const { status, message, reason } = conditionOf(conditions, type) ?? {}
    const text = `The node ${name} has ${type}: ${message ?? reason}`
    return status === 'True' ? verdictsOf(check).warning(type, text, remedy) : undefined
  }
  const all = [
    plain('MemoryPressure', 'nodes', 'stop some pods on that node, or give them memory limits'),
    diskFinding(node),
    plain('PIDPressure', 'nodes', 'find and stop the pod that starts too many processes'),
    plain('NetworkUnavailable', 'network', 'read the logs of the network add-on on that node'),
    pathFinding(node),
  ]
  return all.flatMap((finding) => (finding ? ofNode(name, finding) : []))
}

/** A pool whose image is gone while it is mounted. */
export function lostPoolOf(node: Node): HealthFinding | undefined {
  const { name } = node.metadata
  const message = lostPoolText(node)
  if (message === undefined) return undefined
  const remedy = `run keelson backup, move the volumes away with keelson volume move, and only then reboot ${name}`
  return ofNode(name, verdictsOf('volumes').failure('VolumePoolLost', message, remedy))
}

function diskFinding({
  metadata: { name },
  status: { conditions },
}: Node): HealthFinding | undefined {
  const { warning } = verdictsOf('space')
  const filling = conditionOf(conditions, DISK_FILLING)?.message
  if (isTrue(conditions, 'DiskPressure')) {
    const state = `The disk of ${name} is nearly full, so it evicts pods and takes no new ones`
    return warning(
      'DiskPressure',
      filling ? `${state}: ${filling}` : `${state}.`,
      'free some space on that disk',
    )
  }
  if (!isTrue(conditions, DISK_FILLING)) return undefined
  const remedy = 'stop that pod, or give it a limit of ephemeral-storage or a larger claim'
  return warning(DISK_FILLING, `The disk of ${name} is filling: ${filling}`, remedy)
}

/** The node's own words have their remedy in them. */
function pathFinding(node: Node): HealthFinding | undefined {
  const problem = pathProblemOf(node)
  if (problem === undefined) return undefined
  const message = `The node ${node.metadata.name} does not reach all pods. ${problem}`
  return verdictsOf('network').failure(POD_NETWORK_DEGRADED, message)
}

/** A follower that cannot take backups shows nowhere else until it leads. */
function unfollowedSetting(node: Node): HealthFinding | undefined {
  const { name } = node.metadata
  const problem = settingsReportOf(node)?.problem
  if (!problem) return undefined
  const remedy = 'fix the cause on that machine, or change the setting with keelson settings'
  const { warning } = verdictsOf('settings')
  return ofNode(
    name,
    warning(
      'SettingNotFollowed',
      `A setting of the cluster does not work on ${name}: ${problem}`,
      remedy,
    ),
  )
}

function unreported(name: string): HealthFinding {
  const message = `The node ${name} does not report: its agent is down or cannot reach the API server.`
  return ofNode(name, verdictsOf('nodes').warning('NodeSilent', message, LOOK_THERE))
}

function ofNode(name: string, finding: HealthFinding): HealthFinding {
  return { ...finding, subject: { kind: 'Node', name } }
}

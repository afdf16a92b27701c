import { printable } from '../../base/index.ts'
import { unknownCopiesText } from '../../kube/addons/federation/plan/inventory.ts'
import { Placement, type MemberCluster } from '../../kube/addons/federation/resources.ts'
import type { Condition } from '../../kube/api/generated/meta.ts'
import { conditionOf } from '../../kube/api/objects/conditions.ts'
import { isDeleting, keyOf } from '../../kube/api/objects/resource.ts'
import { show, type OutputFormatFlag } from '../printer.ts'
import { openHub, type FederationHubFlags } from '../../kube/federation/hub.ts'

const EXIT_NOT_READY = 3
const CLUSTER_HEAD = ['cluster', 'status', 'version', 'server', 'labels']
const PLACEMENT_HEAD = ['placement', 'status', 'ready', 'clusters (ready/placed)']

interface FederationReadiness extends Pick<Condition, 'reason' | 'message'> {
  readonly ready: boolean
}

/** `keelson federation status`. The causes of what is not ready go to stderr. */
export async function showStatus(flags: FederationHubFlags & OutputFormatFlag): Promise<void> {
  const hub = await openHub(flags)
  const clusters = hub.clusters.map(clusterView)
  const placements = (await hub.client.list(Placement)).items.map(placementView)
  const problems = [...clusters, ...placements].filter(({ ready }) => !ready)
  if (problems.length > 0) process.exitCode = EXIT_NOT_READY
  for (const { name, unknownCopies } of clusters.filter((one) => one.unknownCopies.length > 0)) {
    console.error(printable(`warning: ${name}: ${unknownCopiesText(unknownCopies)}`))
  }
  const json = { ready: problems.length === 0, clusters, placements }
  if (flags.output === 'json') return show({ json, head: [], rows: [] }, 'json')
  const table = async (head: readonly string[], rows: readonly string[][]): Promise<void> => {
    if (rows.length === 0) console.error(`there are no ${head[0]}s`)
    else await show({ json, head, rows: rows.map((row) => row.map(printable)) }, 'table')
  }
  await table(CLUSTER_HEAD, clusters.map(clusterRow))
  await table(PLACEMENT_HEAD, placements.map(placementRow))
  for (const problem of problems) console.error(printable(`${keyOf(problem)}: ${problem.message}`))
}

function clusterView(cluster: MemberCluster) {
  const { name, labels = {} } = cluster.metadata
  const { server = null, version = null, unknownCopies = [] } = cluster.status ?? {}
  const leaving = { ready: false, reason: 'Leaving', message: 'its copies are not deleted yet' }
  return {
    name,
    ...(isDeleting(cluster) ? leaving : readinessOf(cluster)),
    server,
    version,
    labels,
    unknownCopies,
  }
}

function placementView(placement: Placement) {
  const { namespace, name } = placement.metadata
  const { replicas = 0, readyReplicas = 0, clusters = [], workloads = [] } = placement.status ?? {}
  return {
    namespace,
    name,
    ...readinessOf(placement),
    replicas,
    readyReplicas,
    clusters,
    workloads,
  }
}

function readinessOf({ metadata, status }: MemberCluster | Placement): FederationReadiness {
  const condition = conditionOf(status?.conditions, 'Ready')
  if (condition === undefined || condition.observedGeneration !== metadata.generation) {
    return { ready: false, reason: 'Pending', message: 'the hub has not acted on it yet' }
  }
  return {
    ready: condition.status === 'True',
    reason: condition.reason,
    message: condition.message,
  }
}

function clusterRow(view: ReturnType<typeof clusterView>): string[] {
  const labels = Object.entries(view.labels).map(([key, value]) => `${key}=${value}`)
  return [view.name, view.reason, view.version ?? '', view.server ?? '', labels.join()]
}

function placementRow(view: ReturnType<typeof placementView>): string[] {
  const clusters = view.clusters.map(({ name, state, readyReplicas, replicas }) => {
    return `${name} ${readyReplicas}/${replicas}${state === 'Placed' ? '' : ` (${state})`}`
  })
  return [keyOf(view), view.reason, `${view.readyReplicas}/${view.replicas}`, clusters.join(', ')]
}

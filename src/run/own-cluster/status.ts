// `keelson status`: asks the members and the API how the cluster is doing.
import { join } from 'node:path'
import { errorText, metricValue } from '../../base/index.ts'
import { ClientError, type Client, type MemberInfo } from '../../client/index.ts'
import { Lease } from '../../kube/api/generated/coordination.ts'
import { Node } from '../../kube/api/generated/core.ts'
import { isReady } from '../../kube/api/objects/pods.ts'
import type { KubeClient } from '../../kube/client/kube-client.ts'
import { realClock } from '../../os/index.ts'
import { localVolumes } from '../backups/volumes/cluster.ts'
import { verdictsOf, type Finding } from '../doctor/finding.ts'
import { clientOf, gatherCertificates, gatherReach, judgeCertificates } from '../doctor/joined.ts'
import { nameOf } from '../machine/cluster/list.ts'
import { FILES, readNodeRecord } from '../machine/machine-dir.ts'
import { reportOf } from '../machine/settings/stored.ts'
import { readMetrics } from '../read-metrics.ts'
import { backupSettingsOf } from './backup-settings.ts'
import { adminClient, storeAccess, withStore, type StoreAccess } from './clients.ts'
import type { OwnCluster } from './find.ts'
import { judgeBackups, judgeMembers, judgeNodes, judgeQuorum } from './health.ts'
import type { BackupFact, MemberFact, NodeFact } from './health.ts'
import { pathProblemOf } from '../../kube/api/objects/pod-network.ts'
import { judgePaths } from '../doctor/agent.ts'

/** One broken node shows on all of its peers. */
const PATH_FINDINGS_MAX = 5

/** The verdicts, and the facts behind them. */
export interface Health {
  readonly findings: readonly Finding[]
  /** A member of this host comes first. */
  readonly members: readonly MemberFact[]
  readonly nodes: readonly NodeFact[]
}

type NodeHealth = Omit<Health, 'members'>

export async function readHealth(cluster: OwnCluster): Promise<Health> {
  const health = await (cluster.kind === 'node' ? seenByNode(cluster) : seenByMember(cluster))
  const certificates = gatherCertificates(cluster.kind === 'up' ? cluster.keysDir : cluster.dir)
  const ofCertificates =
    certificates.length === 0 ? [] : judgeCertificates(certificates, realClock.wallTime())
  return { ...health, findings: [...health.findings, ...ofCertificates] }
}

async function seenByMember(cluster: OwnCluster): Promise<Health> {
  const access = await storeAccess(cluster)
  const [own = ''] = access.endpoints
  return withStore(access, async (store) => {
    let known: readonly MemberInfo[]
    try {
      known = await store.members({ serializable: true })
    } catch (error) {
      return withoutStore(own, error)
    }
    const [members, hasQuorum] = await Promise.all([
      Promise.all(known.map((member) => askMember(store, member))),
      store.members().then(Boolean, () => false),
    ])
    const rank = ({ endpoint }: MemberFact): number => Number(endpoint !== own)
    members.sort((a, b) => rank(a) - rank(b) || a.name.localeCompare(b.name))
    const { findings, nodes } = hasQuorum
      ? await checkNodes(cluster, () => adminClient(cluster, store))
      : { findings: [notChecked('nodes', 'the API needs a quorum')], nodes: [] }
    const backups = await checkBackups(cluster, access, members).catch((error: unknown) => {
      return notChecked('backups', errorText(error))
    })
    const ofStore = [...judgeMembers(members), judgeQuorum(members, hasQuorum)]
    return { findings: [...ofStore, ...findings, backups], members, nodes }
  })
}

function withoutStore(endpoint: string, cause: unknown): Health {
  const { failure } = verdictsOf('members')
  const error = errorText(cause)
  const finding =
    cause instanceof ClientError && cause.code === 'refused'
      ? failure(`the store refuses: ${error}`, 'run keelson status --cluster --user NAME')
      : failure(
          `this host's member does not answer at ${endpoint}, so the others were not checked`,
          'start it, or read its log; for a service, run journalctl -u keelson',
        )
  const members = [{ name: '', endpoint, isLearner: false, error }]
  return { findings: [finding], members, nodes: [] }
}

async function seenByNode(cluster: OwnCluster): Promise<Health> {
  const { dir } = cluster
  const { findings, nodes } = await checkNodes(cluster, async () => {
    const record = await readNodeRecord(dir)
    const client = record && (await clientOf(dir, await gatherReach(dir, record.rootDir)))
    if (client === undefined) throw new Error('this node reaches no API server')
    return client
  })
  const rest = notChecked('members', 'only a member can ask the store; run keelson status there')
  return { findings: [rest, ...findings], members: [], nodes }
}

function notChecked(check: string, reason: string): Finding {
  return verdictsOf(check).warning('not checked', reason)
}

function askMember(store: Client, member: MemberInfo): Promise<MemberFact> {
  const [endpoint = ''] = member.clientUrls
  const known = { name: nameOf(member), endpoint, isLearner: member.isLearner }
  if (endpoint === '') return Promise.resolve({ ...known, error: 'it has never started' })
  return store.status(endpoint).then(
    (status) => ({ ...known, status }),
    (error: unknown) => ({ ...known, error: errorText(error) }),
  )
}

async function checkNodes(
  cluster: OwnCluster,
  open: () => Promise<KubeClient | undefined>,
): Promise<NodeHealth> {
  const { ok, failure } = verdictsOf('nodes')
  try {
    const client = await open()
    if (client === undefined) {
      return { findings: [ok('none run, since the Kubernetes API has not been used')], nodes: [] }
    }
    const { items } = await client.list(Node)
    // A node may not list them.
    const leases =
      cluster.kind === 'node'
        ? []
        : (await client.list(Lease, { namespace: 'kube-node-lease' })).items
    const renewals = new Map(leases.map(({ metadata, spec }) => [metadata.name, spec.renewTime]))
    const nodes = items.map((node): NodeFact => {
      const { name } = node.metadata
      const renewedAt = Date.parse(renewals.get(name) ?? '') || undefined
      return { name, isReady: isReady(node), renewedAt }
    })
    return {
      findings: [
        judgeNodes(nodes, realClock.wallTime()),
        ...checkPaths(items, nodes),
        ...checkSettings(items),
        ...(await checkVolumes(cluster, client)),
      ],
      nodes,
    }
  } catch (error) {
    const message = `the Kubernetes API does not list them: ${errorText(error)}`
    return { findings: [failure(message, 'run keelson doctor')], nodes: [] }
  }
}

/** While a node is silent, the paths to it may fail for that reason alone. */
function checkPaths(nodes: readonly Node[], facts: readonly NodeFact[]): Finding[] {
  const level = judgeNodes(facts, realClock.wallTime()).level === 'ok' ? 'failure' : 'warning'
  const findings = nodes.flatMap((node): Finding | [] => {
    const problem = pathProblemOf(node)
    return problem === undefined ? [] : { ...judgePaths(node.metadata.name, problem), level }
  })
  return findings.slice(0, PATH_FINDINGS_MAX)
}

/** A follower that cannot take backups shows nowhere else until it leads. */
function checkSettings(nodes: readonly Node[]): Finding[] {
  const { warning } = verdictsOf('settings')
  return nodes.flatMap((node) => {
    const problem = reportOf(node)?.problem
    const remedy = 'mend that machine, or change the setting with keelson settings'
    return problem ? warning(`${node.metadata.name}: ${problem}`, remedy) : []
  })
}

async function checkVolumes(cluster: OwnCluster, client: KubeClient): Promise<Finding[]> {
  if (cluster.kind !== 'member' || (await backupSettingsOf(cluster)).backupVolumes) return []
  const { length } = await localVolumes(client)
  if (length === 0) return []
  const remedy = 'run keelson settings set backup-volumes=true; each backup then pauses their pods'
  return [verdictsOf('volumes').warning(`no schedule saves the local volumes (${length})`, remedy)]
}

async function checkBackups(
  cluster: OwnCluster,
  { tls }: StoreAccess,
  members: readonly MemberFact[],
): Promise<Finding> {
  const answering = members.filter(({ status }) => status !== undefined)
  if (answering.length === 0) throw new Error('no member has told its status')
  const texts = await Promise.all(answering.map(({ endpoint }) => readMetrics(endpoint, tls)))
  const facts = texts.flatMap((text): BackupFact | [] => {
    const read = (name: string): number => metricValue(text, `keelson_backup_${name}`) ?? 0
    const intervalMs = read('interval_seconds') * 1000
    const newestAt = read('last_success_timestamp_seconds') * 1000
    return intervalMs === 0 ? [] : { newestAt, intervalMs, failures: read('failures_total') }
  })
  const { backupTo } = await backupSettingsOf(cluster)
  const areOnOwnDisk = backupTo === join(cluster.dir, FILES.backups)
  const isMachine = cluster.kind !== 'up'
  return judgeBackups(facts, { isMachine, areOnOwnDisk }, realClock.wallTime())
}

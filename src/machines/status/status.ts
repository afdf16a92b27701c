// `keelson status`: asks the members and the API how the cluster is doing.
import { join } from 'node:path'
import { errorText } from '../../base/index.ts'
import { readSurvival, type MachineLossSurvival } from '../../kube/insight/plan/survival/index.ts'
import type { ClaimBackupProtection } from '../../kube/api/backups/protection.ts'
import { isReady } from '../../kube/api/objects/pods.ts'
import { lastSignOf } from '../../kube/client/heartbeat.ts'
import type { KubeClient } from '../../kube/client/kube-client.ts'
import { checkAccess } from '../../kube/health/access.ts'
import { judgeCluster, signsIn } from '../../kube/health/cluster.ts'
import { verdictsOf } from '../../kube/health/finding.ts'
import { downFinding } from '../../kube/health/nodes.ts'
import type { MemberStatusResult } from '../../store/health/quorum.ts'
import { readCluster } from '../../kube/health/read.ts'
import type { CheckedMember } from '../../store/health/store.ts'
import { realClock } from '../../os/index.ts'
import { readPlaceProofs } from '../backups/verify/publish.ts'
import { readProtections } from '../backups/volumes/protections.ts'
import { commandClient } from '../layout/discovery.ts'
import { FILES, readMemberRecord, readNodeRecord } from '../layout/machine-dir.ts'
import { backupSettingsOf } from '../find-cluster/backup-settings.ts'
import { adminClient, withStore, type AdminStoreAccess } from '../find-cluster/clients.ts'
import type { LocalKeelsonInstallation } from '../find-cluster/own-cluster.ts'
import { checkBackupPassword } from './backup-password.ts'
import { judgeCertificates } from '../../store/health/certificates.ts'
import { clientOf, gatherCertificates, gatherReach } from './joined.ts'
import { abridged, judgeNodeCount, judgeSurvival } from './judgements.ts'
import type { NodeReadinessFacts } from './judgements.ts'
import { askServers, askStore, judgeServers, type ApiServerHealthFacts } from './members.ts'
import { isUnsaved, judgeClaims } from './protection-health.ts'
import { checkServingCertificates } from './serving-certificates.ts'
import { judgeMetrics, proofsOf, schedulesOf, unread } from '../../store/health/store-metrics.ts'
import type { HealthFinding } from '../../base/health/finding.ts'
import { notChecked } from '../../base/health/finding.ts'
import { judgeBackups, judgeProofs } from '../../store/health/backups.ts'

/** The verdicts, and the facts behind them. */
export interface ClusterHealthReport {
  readonly findings: readonly HealthFinding[]
  /** A member of this host comes first. */
  readonly members: readonly MemberStatusResult[]
  readonly nodes: readonly NodeReadinessFacts[]
  /** Missing where it was not checked. */
  readonly survives?: MachineLossSurvival | undefined
  /** What the loss of its node would cost each claim. Missing where it was not checked. */
  readonly claims?: readonly ClaimBackupProtection[] | undefined
}

type NodesHealthReport = Omit<ClusterHealthReport, 'members'>
type BackupHealthReport = Pick<ClusterHealthReport, 'findings' | 'claims'>

/** `faults` leaves out survival and access, which read all workloads and find nothing broken. */
type HealthCheckScope = 'all' | 'faults'

/** What `status` finds, for the other views. Never rejects. */
export function readFaults(cluster: LocalKeelsonInstallation): Promise<readonly HealthFinding[]> {
  return readHealth(cluster, 'faults').then(
    // A store that wants a login has not been checked, and may be well.
    ({ findings }) =>
      findings.map((one) =>
        one.code === 'StoreRefuses' ? notChecked(one.check, one.message) : one,
      ),
    (error: unknown) => [notChecked('members', errorText(error))],
  )
}

export async function readHealth(
  cluster: LocalKeelsonInstallation,
  scope: HealthCheckScope = 'all',
): Promise<ClusterHealthReport> {
  const health = await (cluster.kind === 'node'
    ? seenByNode(cluster)
    : seenByMember(cluster, scope))
  const certificates = gatherCertificates(cluster.kind === 'up' ? cluster.keysDir : cluster.dir)
  const ofCertificates = judgeCertificates(certificates, realClock.wallTime())
  return { ...health, findings: [...health.findings, ...ofCertificates] }
}

async function seenByMember(
  cluster: LocalKeelsonInstallation,
  scope: HealthCheckScope,
): Promise<ClusterHealthReport> {
  const { findings: ofMembers, members, quorum, access } = await askStore(cluster)
  const ofStore = [...ofMembers, ...judgeMetrics(members, realClock.wallTime())]
  if (quorum === 'unknown') return { findings: ofStore, members, nodes: [] }
  if ((await readMemberRecord(cluster.dir))?.isVoteOnly) {
    const advice = 'this machine is a vote-only member; run keelson status on another member'
    return { findings: [...ofStore, notChecked('nodes', advice)], members, nodes: [] }
  }
  const ofPassword = checkBackupPassword(cluster)
  const api = quorum === 'held' ? openApi(cluster, access, members) : undefined
  const open = async (): Promise<KubeClient | undefined> => (await api)?.client
  const { findings, ...ofNodes }: NodesHealthReport = api
    ? await checkNodes(cluster, scope, members, open)
    : { findings: [notChecked('nodes', 'the API needs a quorum of the store')], nodes: [] }
  const { servers = [] } = (await api?.catch(() => undefined)) ?? {}
  const names = ofNodes.nodes.map(({ name }) => name)
  const { claims, findings: ofBackups } = await checkBackups(cluster, members, open).catch(
    (error: unknown): BackupHealthReport => ({
      findings: [unread('backups', errorText(error))],
    }),
  )
  const all = [
    ...ofStore,
    ...judgeServers(servers, names),
    ...findings,
    ...(await ofPassword),
    ...ofBackups,
  ]
  return { findings: all, members, ...ofNodes, claims }
}

/** A plain store of `keelson up` has no client. */
async function openApi(
  cluster: LocalKeelsonInstallation,
  store: AdminStoreAccess,
  members: readonly MemberStatusResult[],
): Promise<{
  readonly client: KubeClient | undefined
  readonly servers: readonly ApiServerHealthFacts[]
}> {
  if (cluster.kind === 'up') {
    return { client: await withStore(store, (one) => adminClient(cluster, one)), servers: [] }
  }
  const { access, servers } = await askServers(cluster, members)
  return { client: commandClient(access), servers }
}

async function seenByNode(cluster: LocalKeelsonInstallation): Promise<ClusterHealthReport> {
  const { dir } = cluster
  // A node may list too little for the other checks.
  const { findings, nodes } = await checkNodes(cluster, 'faults', [], async () => {
    const record = await readNodeRecord(dir)
    const client = record && (await clientOf(dir, await gatherReach(dir, record.rootDir)))
    if (client === undefined) throw new Error('this node reaches no API server')
    return client
  })
  const rest = notChecked('members', 'only a member can ask the store; run keelson status there')
  return { findings: [rest, ...findings], members: [], nodes }
}

async function checkNodes(
  cluster: LocalKeelsonInstallation,
  scope: HealthCheckScope,
  members: readonly MemberStatusResult[],
  open: () => Promise<KubeClient | undefined>,
): Promise<NodesHealthReport> {
  const { ok, failure } = verdictsOf('nodes')
  try {
    const client = await open()
    if (client === undefined) {
      return {
        findings: [ok('No nodes are running, because the Kubernetes API has not been used yet.')],
        nodes: [],
      }
    }
    const objects = await readCluster(client)
    const present = { now: realClock.wallTime(), isClusterTime: true }
    const signs = signsIn(objects, present)
    const nodes = objects.nodes.map((node): NodeReadinessFacts => {
      const { name } = node.metadata
      const renewedAt = lastSignOf(signs.leases.get(name), present.now) || undefined
      return { name, isReady: isReady(node), renewedAt }
    })
    // Two nodes whose path is cut report each other, while both run.
    const certain = { ...signs, probes: new Map() }
    const down = objects.nodes.flatMap((node) => downFinding(node, certain) ?? [])
    const ofNodes = [
      judgeNodeCount(nodes.length, down.length),
      ...abridged(judgeCluster(objects, present)),
    ]
    if (scope === 'faults') return { findings: ofNodes, nodes }
    const silent = down.flatMap(
      ({ code, subject }) => (code === 'NodeSilent' && subject?.name) || [],
    )
    const { findings, survives } = await checkSurvival(client, members, silent)
    const ofAccess =
      cluster.kind === 'member'
        ? [...(await checkAccess(client)), ...(await checkServingCertificates(client))]
        : []
    return { findings: [...ofNodes, ...findings, ...ofAccess], nodes, survives }
  } catch (error) {
    const message = `Keelson cannot read the nodes from the Kubernetes API: ${errorText(error)}`
    return { findings: [failure('ApiUnreachable', message, 'run keelson doctor')], nodes: [] }
  }
}

async function checkSurvival(
  client: KubeClient,
  members: readonly MemberStatusResult[],
  silent: readonly string[],
): Promise<Pick<ClusterHealthReport, 'findings' | 'survives'>> {
  const votes = members
    .filter(({ isLearner }) => !isLearner)
    .map(({ name, status }) => ({ name, isUp: Boolean(status?.leader) }))
  try {
    const survives = await readSurvival(client, { votes, silent })
    return { findings: judgeSurvival(survives, votes.length === 1), survives }
  } catch (error) {
    return {
      findings: [
        unread('survives', errorText(error), 'The effect of losing a machine was not checked.'),
      ],
    }
  }
}

async function checkBackups(
  cluster: LocalKeelsonInstallation,
  members: readonly CheckedMember[],
  open: () => Promise<KubeClient | undefined>,
): Promise<BackupHealthReport> {
  if (members.every(({ metrics }) => metrics === undefined)) {
    throw new Error('no member has reported its metrics')
  }
  const facts = schedulesOf(members)
  const { backupTo, backupVolumes } = await backupSettingsOf(cluster)
  const areOnOwnDisk = backupTo === join(cluster.dir, FILES.backups)
  const isMachine = cluster.kind !== 'up'
  const now = realClock.wallTime()
  const ofSchedule = (unsaved: number): HealthFinding =>
    judgeBackups(facts, { isMachine, areOnOwnDisk, unsaved }, now)
  let claims: ClusterHealthReport['claims']
  let proofs = proofsOf(members)
  try {
    const client = await open()
    claims = client && (await readProtections(client))
    // They have the result of a command too, and outlive a leader.
    if (client !== undefined) proofs = [...(await readPlaceProofs(client))]
  } catch (error) {
    return { findings: [ofSchedule(0), unread('claims', errorText(error))] }
  }
  // `keelson up` does not remember its flags, so only a backup shows that it saves volumes.
  const savesVolumes = isMachine ? backupVolumes : claims?.some(({ savedAt }) => savedAt)
  const intervalMs = savesVolumes ? facts[0]?.intervalMs : undefined
  const expectation = {
    wantsBackups: isMachine || facts.length > 0,
    isLocal: !isMachine,
    intervalMs,
  }
  const findings = [
    ofSchedule(claims?.filter(isUnsaved).length ?? 0),
    ...judgeProofs(
      proofs,
      facts.some(({ newestAt }) => newestAt > 0),
      now,
    ),
    ...judgeClaims(claims ?? [], expectation, now),
  ]
  return { findings, claims }
}

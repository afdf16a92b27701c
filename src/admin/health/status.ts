// `keelson status`: asks the members and the API how the cluster is doing.
import { join } from 'node:path'
import { errorText, metricValue } from '../../base/index.ts'
import type { Protection } from '../../kube/api/backups/protection.ts'
import { Lease } from '../../kube/api/generated/coordination.ts'
import { Node } from '../../kube/api/generated/core.ts'
import { isReady } from '../../kube/api/objects/pods.ts'
import { lastSignOf } from '../../kube/client/heartbeat.ts'
import type { KubeClient } from '../../kube/client/kube-client.ts'
import { realClock } from '../../os/index.ts'
import { readPlaceProofs, type PlaceProof } from '../../run/backups/verify/publish.ts'
import { readProtections } from '../../run/backups/volumes/protections.ts'
import { NOT_CHECKED, verdictsOf, type Finding } from '../../run/finding.ts'
import { clientOf, gatherCertificates, gatherReach, judgeCertificates } from './joined.ts'
import { FILES, readMemberRecord, readNodeRecord } from '../../run/layout/machine-dir.ts'
import { reportOf } from '../../run/machine/settings/stored.ts'
import { readMetrics } from '../../run/read-metrics.ts'
import { backupSettingsOf } from '../target/backup-settings.ts'
import { adminClient, storeAccess, withStore, type StoreAccess } from '../target/clients.ts'
import type { OwnCluster } from '../target/own-cluster.ts'
import { isSilent, judgeBackups, judgeNodes, judgeSurvival } from './judgements.ts'
import type { BackupFact, MemberFact, NodeFact } from './judgements.ts'
import { pathProblemOf } from '../../kube/api/objects/pod-network.ts'
import { judgePaths } from './agent.ts'
import { checkManifests } from './manifests.ts'
import { checkSpace } from './space.ts'
import { isUnsaved, judgeClaims, judgeProofs } from './protection-health.ts'
import { checkStore } from './store-health.ts'
import { checkFailovers, judgePool } from './volume-failovers.ts'
import { readSurvival, type Survival } from '../../insight/plan/survival/index.ts'

/** One broken node shows on all of its peers. */
const PATH_FINDINGS_MAX = 5

/** The verdicts, and the facts behind them. */
export interface Health {
  readonly findings: readonly Finding[]
  /** A member of this host comes first. */
  readonly members: readonly MemberFact[]
  readonly nodes: readonly NodeFact[]
  /** Missing where it was not checked. */
  readonly survives?: Survival | undefined
  /** What the loss of its node would cost each claim. Missing where it was not checked. */
  readonly claims?: readonly Protection[] | undefined
}

type NodeHealth = Omit<Health, 'members'>
type BackupHealth = Pick<Health, 'findings' | 'claims'>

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
    const {
      findings: ofStore,
      members,
      quorum,
    } = await checkStore(store, own, cluster.kind !== 'up')
    if (quorum === 'unknown') return { findings: ofStore, members, nodes: [] }
    if ((await readMemberRecord(cluster.dir))?.isVoteOnly) {
      const rest = notChecked(
        'nodes',
        'this machine only votes; run keelson status on another member',
      )
      return { findings: [...ofStore, rest], members, nodes: [] }
    }
    const { findings, ...ofNodes }: NodeHealth =
      quorum === 'held'
        ? await checkNodes(cluster, members, () => adminClient(cluster, store))
        : { findings: [notChecked('nodes', 'the API needs a quorum')], nodes: [] }
    const open = async (): Promise<KubeClient | undefined> =>
      quorum === 'held' ? adminClient(cluster, store) : undefined
    const { claims, findings: ofBackups }: BackupHealth = await checkBackups(
      cluster,
      access,
      members,
      open,
    ).catch((error: unknown) => ({ findings: [notChecked('backups', errorText(error))] }))
    return { findings: [...ofStore, ...findings, ...ofBackups], members, ...ofNodes, claims }
  })
}

async function seenByNode(cluster: OwnCluster): Promise<Health> {
  const { dir } = cluster
  const { findings, nodes } = await checkNodes(cluster, [], async () => {
    const record = await readNodeRecord(dir)
    const client = record && (await clientOf(dir, await gatherReach(dir, record.rootDir)))
    if (client === undefined) throw new Error('this node reaches no API server')
    return client
  })
  const rest = notChecked('members', 'only a member can ask the store; run keelson status there')
  return { findings: [rest, ...findings], members: [], nodes }
}

function notChecked(check: string, reason: string): Finding {
  return verdictsOf(check).warning(NOT_CHECKED, 'not checked', reason)
}

async function checkNodes(
  cluster: OwnCluster,
  members: readonly MemberFact[],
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
    const renewals = new Map(leases.map((lease) => [lease.metadata.name, lease]))
    const nodes = items.map((node): NodeFact => {
      const { name } = node.metadata
      const renewedAt = lastSignOf(renewals.get(name), realClock.wallTime()) || undefined
      return { name, isReady: isReady(node), renewedAt }
    })
    const survival =
      cluster.kind === 'node' ? undefined : await checkSurvival(client, members, nodes)
    return {
      findings: [
        judgeNodes(nodes, realClock.wallTime()),
        ...(survival?.findings ?? []),
        ...checkPaths(items, nodes),
        ...checkSettings(items),
        ...items.flatMap(judgePool),
        ...(await checkSpace(items, cluster.kind === 'node' ? undefined : client)),
        ...(cluster.kind === 'node' ? [] : await checkFailovers(client)),
        ...(cluster.kind === 'node' ? [] : await checkManifests(client)),
      ],
      nodes,
      survives: survival?.survives,
    }
  } catch (error) {
    const message = `the Kubernetes API does not list them: ${errorText(error)}`
    return { findings: [failure('ApiUnreachable', message, 'run keelson doctor')], nodes: [] }
  }
}

async function checkSurvival(
  client: KubeClient,
  members: readonly MemberFact[],
  nodes: readonly NodeFact[],
): Promise<Pick<Health, 'findings' | 'survives'>> {
  const votes = members
    .filter(({ isLearner }) => !isLearner)
    .map(({ name, status }) => ({ name, isUp: Boolean(status?.leader) }))
  const silent = nodes.filter((one) => isSilent(one, realClock.wallTime())).map(({ name }) => name)
  try {
    const survives = await readSurvival(client, { votes, silent })
    return { findings: judgeSurvival(survives, votes.length === 1), survives }
  } catch (error) {
    return { findings: [notChecked('survives', errorText(error))] }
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
    return problem ? warning('SettingNotFollowed', `${node.metadata.name}: ${problem}`, remedy) : []
  })
}

async function checkBackups(
  cluster: OwnCluster,
  { tls }: StoreAccess,
  members: readonly MemberFact[],
  open: () => Promise<KubeClient | undefined>,
): Promise<BackupHealth> {
  const answering = members.filter(({ status }) => status !== undefined)
  if (answering.length === 0) throw new Error('no member has told its status')
  const texts = await Promise.all(answering.map(({ endpoint }) => readMetrics(endpoint, tls)))
  const facts = texts.flatMap((text): BackupFact | [] => {
    const read = (name: string): number => metricValue(text, `keelson_backup_${name}`) ?? 0
    const intervalMs = read('interval_seconds') * 1000
    const newestAt = read('last_success_timestamp_seconds') * 1000
    // Keelson 0.4 only counts its failures.
    const failedAt =
      read('failures_total') && (read('last_failure_timestamp_seconds') * 1000 || Infinity)
    return intervalMs === 0 ? [] : { newestAt, intervalMs, failedAt }
  })
  const { backupTo, backupVolumes } = await backupSettingsOf(cluster)
  const areOnOwnDisk = backupTo === join(cluster.dir, FILES.backups)
  const isMachine = cluster.kind !== 'up'
  const now = realClock.wallTime()
  const ofSchedule = (unsaved: number): Finding =>
    judgeBackups(facts, { isMachine, areOnOwnDisk, unsaved }, now)
  let claims: Health['claims']
  let proofs = texts.flatMap(proofInMetrics)
  try {
    const client = await open()
    claims = client && (await readProtections(client))
    // They have the result of a command too, and outlive a leader.
    if (client !== undefined) proofs = [...(await readPlaceProofs(client))]
  } catch (error) {
    return { findings: [ofSchedule(0), notChecked('claims', errorText(error))] }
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

/** What a member's own last round has found. A cluster without the API has no other record. */
function proofInMetrics(text: string): PlaceProof[] {
  const read = (name: string): number => metricValue(text, `keelson_backup_${name}`) ?? 0
  const storeProvenAt = read('last_proof_timestamp_seconds') * 1000
  const damaged = read('damaged_files')
  const examples = ["the leader's log names a file"]
  return [{ place: "the schedule's place", time: storeProvenAt, storeProvenAt, damaged, examples }]
}

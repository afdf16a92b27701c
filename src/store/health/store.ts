// Asks the members of the store how they are doing, however the store was started.
import { errorText, metricSeries, metricValue } from '../../base/index.ts'
import {
  ClientError,
  unlessUnimplemented,
  type Client,
  type MemberInfo,
  type WireCallOptions,
} from '../../client/index.ts'
import { method } from '../../proto/index.ts'
import { JUDGED_LOAD_SECONDS, judgeLoad } from './load.ts'
import { askMember, hasClientPort, nameOf } from './members.ts'
import { judgeMembers, judgeQuorum, type MemberStatusResult } from './quorum.ts'
import type { HealthFinding } from '../../base/health/finding.ts'
import { notChecked } from '../../base/health/finding.ts'
import { verdictsOf } from './codes.ts'

const reportMethod = method('keelson.load.Load', 'Report')
const listMethod = method('etcdserverpb.Cluster', 'MemberList')
const LOAD_UNCHECKED = 'The load of the store was not checked.'
/** As the alert KeelsonQuotaNearlyFull: above the point at which a member trims its history. */
const NEARLY_FULL = 0.85

/** What an endpoint has answered. */
export interface EndpointStatus extends Pick<MemberStatusResult, 'endpoint' | 'status' | 'error'> {
  readonly cause?: unknown
}

export interface StoreCheckOptions {
  /**
   * The endpoints that the user has named, all of one store. Without any, the client's are used.
   */
  readonly named?: readonly EndpointStatus[]
  /** The endpoint of a member on this host. */
  readonly own?: string
  /**
   * Whether the addresses that the members advertise are known to work from here. If not, a member
   * that does not answer still counts as working while its peers are connected to it.
   */
  readonly reachesAll: boolean
  readonly isMachine: boolean
  readonly readMetrics: (endpoint: string) => Promise<string>
  /** The flags that aim a command in a remedy at this store. */
  readonly storeFlags?: readonly string[]
}

/** A member, with its metrics or the reason why it gave none, if it has answered. */
export interface CheckedMember extends MemberStatusResult {
  readonly metrics?: string
  readonly metricsError?: unknown
}

/** The verdicts on the members, their quorum, their space and their load. */
export interface EtcdClusterHealth {
  readonly findings: readonly HealthFinding[]
  /** The member of this host comes first. */
  readonly members: readonly CheckedMember[]
  /** `unknown` if no endpoint answers. */
  readonly quorum: 'held' | 'lost' | 'unknown'
}

export async function checkStore(
  store: Client,
  options: StoreCheckOptions,
): Promise<EtcdClusterHealth> {
  const { named = [], own = '', isMachine, storeFlags } = options
  const answering = named.filter(({ status }) => status !== undefined)
  if (named.length > 0 && answering.length === 0) {
    const refused = named.find(({ cause }) => isRefusal(cause))
    if (refused !== undefined) return withoutStore(refused.endpoint, refused.cause)
    const members = named.map(asMember)
    return { findings: judgeMembers(members), members, quorum: 'unknown' }
  }
  const best = answering.find(({ status }) => status?.leader && !status.isLearner) ?? answering[0]
  const at = { endpoint: best?.endpoint }
  let known: readonly MemberInfo[] | undefined
  try {
    known = await listMembers(store, false, at)
  } catch (error) {
    // A learner may not list the members, but its metrics show its peers.
    if (best === undefined) return withoutStore(own, error)
  }
  const [members, isHeld, ofLoad = []] = await Promise.all([
    askMembers(store, known, options),
    known === undefined
      ? Boolean(best?.status?.leader)
      : listMembers(store, true, at).then(Boolean, () => false),
    checkLoad(store, at, storeFlags),
  ])
  const rank = ({ endpoint }: MemberStatusResult): number => Number(endpoint !== own)
  members.sort((a, b) => rank(a) - rank(b) || a.name.localeCompare(b.name))
  const strays = named.filter(
    ({ endpoint, status }) =>
      !members.some((one) => (status ? one.status === status : one.endpoint === endpoint)),
  )
  const findings = [
    ...judgeMembers([...members, ...strays.map(asMember)]),
    judgeQuorum(members, isHeld, isMachine),
    ...judgeSpace(members),
    ...ofLoad,
  ]
  return { findings, members, quorum: isHeld ? 'held' : 'lost' }
}

/** Never rejects. */
export function askEndpoint(store: Client, endpoint: string): Promise<EndpointStatus> {
  return store.status(endpoint).then(
    (status) => ({ endpoint, status }),
    (cause: unknown) => ({ endpoint, error: errorText(cause), cause }),
  )
}

/** Why the store is slow. Undefined for etcd, which does not count its load. */
export async function checkLoad(
  store: Client,
  options: WireCallOptions = {},
  storeFlags: readonly string[] = [],
): Promise<HealthFinding[] | undefined> {
  return store
    .call(reportMethod, { seconds: JUDGED_LOAD_SECONDS }, { ...options, kind: 'read' })
    .catch(unlessUnimplemented)
    .then(
      (load) => load && judgeLoad(load, storeFlags),
      (error: unknown) => [notChecked('load', errorText(error), LOAD_UNCHECKED)],
    )
}

async function listMembers(
  store: Client,
  linearizable: boolean,
  at: WireCallOptions,
): Promise<readonly MemberInfo[]> {
  const { members } = await store.call(listMethod, { linearizable }, { ...at, kind: 'read' })
  return members.map(({ ID, name, peerURLs, clientURLs, isLearner }) => ({
    id: ID,
    name,
    peerUrls: peerURLs,
    clientUrls: clientURLs,
    isLearner,
  }))
}

async function askMembers(
  store: Client,
  known: readonly MemberInfo[] | undefined,
  { named = [], reachesAll, readMetrics }: StoreCheckOptions,
): Promise<CheckedMember[]> {
  const ask = async (member: MemberInfo): Promise<MemberStatusResult> => {
    const { id, clientUrls, isLearner } = member
    const report =
      named.find(({ status }) => status?.memberId === id) ??
      named.find(({ endpoint, status }) => status === undefined && clientUrls.includes(endpoint))
    if (report !== undefined) return { ...report, id, name: nameOf(member), isLearner }
    const { status, ...asked } = await askMember(store, member)
    if (status?.memberId === id) return { ...asked, status }
    // An address such as localhost, or that of a load balancer, may lead to another member.
    const mustAnswer = reachesAll && hasClientPort(asked.endpoint) && status === undefined
    const mayWork = clientUrls.length > 0 && !mustAnswer
    return { ...asked, isLinked: mayWork }
  }
  const withMetrics = async (member: MemberStatusResult): Promise<CheckedMember> => {
    if (member.status === undefined) return member
    return readMetrics(member.endpoint).then(
      (metrics) => ({ ...member, metrics }),
      (metricsError: unknown) => ({ ...member, metricsError }),
    )
  }
  const answering = named.filter(({ status }) => status !== undefined).map(asMember)
  const distinct = [...new Map(answering.map((one) => [one.id, one])).values()]
  const asked = known === undefined ? distinct : await Promise.all(known.map(ask))
  const members = await Promise.all(asked.map(withMetrics))
  const links = peerLinks(members)
  const unlisted = known === undefined ? [...links.keys()] : []
  const peers = unlisted
    .filter((id) => !members.some((one) => one.id === id))
    .map((id) => ({ id, name: id.toString(16), endpoint: '', isLearner: false, isLinked: true }))
  return [...members, ...peers].map((one) =>
    one.isLinked ? { ...one, isLinked: links.get(one.id ?? 0n) === true } : one,
  )
}

/** For each peer of these members, whether one that has a leader is connected to it. */
function peerLinks(members: readonly CheckedMember[]): ReadonlyMap<bigint, boolean> {
  const links = new Map<bigint, boolean>()
  for (const { metrics = '', status } of members) {
    for (const { labels, value } of metricSeries(metrics, 'etcd_network_active_peers')) {
      const id = BigInt(`0x${labels['Remote'] ?? 0}`)
      links.set(id, links.get(id) === true || (value > 0 && Boolean(status?.leader)))
    }
  }
  return links
}

function asMember(report: EndpointStatus): MemberStatusResult {
  const { memberId: id, isLearner = false } = report.status ?? {}
  return { ...report, id, name: id?.toString(16) ?? '', isLearner }
}

function judgeSpace(members: readonly CheckedMember[]): HealthFinding[] {
  const shares = members.map(({ metrics = '', status }) => {
    const quota = metricValue(metrics, 'etcd_server_quota_backend_bytes') ?? 0
    return quota > 0 ? (status?.dbBytesInUse ?? 0) / quota : 0
  })
  const share = Math.max(0, ...shares)
  if (share < NEARLY_FULL) return []
  return [
    verdictsOf('space').warning(
      'QuotaNearlyFull',
      `The store uses ${Math.floor(share * 100)} % of its quota.`,
      'compact the history or set --auto-compaction-near-quota, delete keys, ' +
        'or raise --quota-backend-bytes',
    ),
  ]
}

function isRefusal(cause: unknown): boolean {
  return cause instanceof ClientError && cause.code === 'refused'
}

function withoutStore(endpoint: string, cause: unknown): EtcdClusterHealth {
  const { failure } = verdictsOf('members')
  const error = errorText(cause)
  const finding = isRefusal(cause)
    ? failure(
        'StoreRefuses',
        `The store refuses to list its members: ${error}`,
        'run keelson status --cluster --user NAME',
      )
    : failure(
        'MemberSilent',
        `The member of this host does not answer at ${endpoint}.`,
        `start the member, or read its log; if it is a systemd service, run journalctl -u keelson`,
      )
  const members = [{ name: '', endpoint, isLearner: false, error }]
  return { findings: [finding], members, quorum: 'unknown' }
}

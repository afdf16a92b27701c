// What this host can ask the members of its cluster: the store, and each one's API server.
import { text } from 'node:stream/consumers'
import { durationText, hostOfUrl } from '../../base/index.ts'
import type { ApiServerConnectionConfig } from '../../kube/client/access.ts'
import { accessAt } from '../../kube/client/http/api-server-failover.ts'
import { httpTransport } from '../../kube/client/http/http-transport.ts'
import { loadKubeconfig } from '../../kube/client/kubeconfig/index.ts'
import { verdictsOf } from '../../kube/health/finding.ts'
import type { MemberStatusResult } from '../../store/health/quorum.ts'
import { askEndpoint, checkStore, type EtcdClusterHealth } from '../../store/health/store.ts'
import { realClock } from '../../os/index.ts'
import { knownApiServers } from '../agent/api-servers.ts'
import { readNodeRecord } from '../layout/machine-dir.ts'
import { urlOf } from '../layout/machine.ts'
import { readMetrics } from '../../store/health/read-metrics.ts'
import { storeAccess, withStore, type AdminStoreAccess } from '../find-cluster/clients.ts'
import type { LocalKeelsonInstallation } from '../find-cluster/own-cluster.ts'
import type { HealthFinding } from '../../base/health/finding.ts'

const PING_MS = 4000
/** Stands for `--api-address` among the members' names, none of which is empty. */
const SHARED = ''
/** Certificates are dated back by minutes, so this warns well before one is refused. */
const SKEW_MS_MAX = 30_000

/** The store's health, and the members that have told it. */
export interface StoreHealthWithAccess extends EtcdClusterHealth {
  readonly access: AdminStoreAccess
}

/** The API server of a member, or the address that all of them share. */
export interface ApiServerHealthFacts {
  readonly name: string
  readonly url: string
  /** How far its clock is ahead of this host's. Undefined if it does not answer. */
  readonly aheadMs: number | undefined
  /** The administrator's kubeconfig names it, so kubectl fails without it. */
  readonly isInKubeconfig?: boolean
}

/** Asks the members of this host, and the others if a machine's own does not answer. */
export async function askStore(cluster: LocalKeelsonInstallation): Promise<StoreHealthWithAccess> {
  const local = await storeAccess(cluster)
  const [own = ''] = local.endpoints
  const ask = async (access: AdminStoreAccess): Promise<StoreHealthWithAccess> => {
    const options = {
      own,
      reachesAll: true,
      isMachine: cluster.kind !== 'up',
      readMetrics: (endpoint: string) => readMetrics(endpoint, access.tls),
    }
    const health = await withStore(access, async (store) => {
      // Any member of `up` may hang, and a call without a named endpoint could wait for that one.
      const asked = cluster.kind === 'up' ? access.endpoints : []
      const named = await Promise.all(asked.map((endpoint) => askEndpoint(store, endpoint)))
      return checkStore(store, { ...options, named })
    })
    return { ...health, access }
  }
  const first = await ask(local)
  if (first.quorum !== 'unknown' || cluster.kind === 'up') return first
  const rootDir = (await readNodeRecord(cluster.dir))?.rootDir
  const endpoints = (rootDir === undefined ? [] : knownApiServers(rootDir))
    .map((origin) => urlOf(hostOfUrl(origin), 'client'))
    .filter((endpoint) => endpoint !== own)
  const second = endpoints.length === 0 ? first : await ask({ ...local, endpoints })
  return second.quorum === 'unknown' ? first : second
}

/** Calls the API server of each member of a cluster of machines, this machine's first. */
export async function askServers(
  { kubeconfig: file }: LocalKeelsonInstallation,
  members: readonly MemberStatusResult[],
): Promise<{
  readonly servers: readonly ApiServerHealthFacts[]
  readonly access: ApiServerConnectionConfig
}> {
  const access = await loadKubeconfig({ file, env: {} })
  const running = members
    .filter(({ status }) => status?.leader)
    .map(({ name, endpoint }) => ({ name, url: urlOf(hostOfUrl(endpoint), 'api') }))
  const isOfMember = members.some(({ endpoint }) => {
    return endpoint !== '' && urlOf(hostOfUrl(endpoint), 'api') === access.url
  })
  const shared = isOfMember ? [] : [{ name: SHARED, url: access.url }]
  const servers = await Promise.all(
    [...running, ...shared].map(async ({ name, url }): Promise<ApiServerHealthFacts> => {
      const aheadMs = await ping(accessAt(access, url)).catch(() => undefined)
      return { name, url, aheadMs, isInKubeconfig: url === access.url }
    }),
  )
  const answering = servers.find(({ aheadMs }) => aheadMs !== undefined)
  return { servers, access: answering ? accessAt(access, answering.url) : access }
}

/** `nodes` has the names of all Nodes. A member that only votes has none, and no API server. */
export function judgeServers(
  all: readonly ApiServerHealthFacts[],
  nodes: readonly string[],
): HealthFinding[] {
  const silent = all.filter(({ name, aheadMs }) => name === SHARED && aheadMs === undefined)
  const ofAddress = silent.map(({ url }) =>
    verdictsOf('members').failure(
      'ApiAddressSilent',
      `No API server answers at ${url}, the address in the cluster's kubeconfigs.`,
      "read the leader's log with journalctl -u keelson, since the leader holds that address",
    ),
  )
  return [
    ...ofAddress,
    ...judgeOwnServers(
      all.filter(({ name }) => name !== SHARED),
      nodes,
    ),
  ]
}

function judgeOwnServers(
  servers: readonly ApiServerHealthFacts[],
  nodes: readonly string[],
): HealthFinding[] {
  const offsets = servers.flatMap(({ aheadMs }) => aheadMs ?? []).toSorted((a, b) => a - b)
  // Of two clocks, neither is more likely to be right than this host's.
  const usual = offsets.length < 3 ? 0 : (offsets[offsets.length >> 1] ?? 0)
  return servers.flatMap(({ name, url, aheadMs, isInKubeconfig }): HealthFinding | [] => {
    const subject = { kind: 'Member', name }
    if (aheadMs === undefined) {
      const message = `The API server of ${name} does not answer at ${url}.`
      const remedy =
        'on that machine, read the log with journalctl -u keelson, and restart the keelson service'
      const { warning, failure } = verdictsOf('members')
      const finding = (isInKubeconfig ? failure : warning)('ApiServerSilent', message, remedy)
      return nodes.includes(name) ? { ...finding, subject } : []
    }
    const skewMs = aheadMs - usual
    if (Math.abs(skewMs) <= SKEW_MS_MAX) return []
    const how = `${durationText(Math.abs(skewMs))} ${skewMs > 0 ? 'ahead of' : 'behind'}`
    const message = `The clock of ${name} is ${how} that of another member.`
    const remedy = 'run sudo timedatectl set-ntp true on both machines'
    return { ...verdictsOf('clock').warning('ClockDiffers', message, remedy), subject }
  })
}

/** Resolves with how far the server's clock is ahead. */
async function ping(access: ApiServerConnectionConfig): Promise<number> {
  const signal = AbortSignal.timeout(PING_MS)
  const request = { method: 'GET', path: '/livez/ping', headers: {}, signal }
  const { headers, body } = await httpTransport(access)(request)
  await text(body)
  return Date.parse(String(headers['date'])) - realClock.wallTime() || 0
}

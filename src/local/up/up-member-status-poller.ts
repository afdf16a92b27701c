import { metricValue } from '../../base/index.ts'
import { method } from '../../proto/index.ts'
import { http2Engine } from '../../rpc/http2/index.ts'
import { RpcError, type RpcChannel } from '../../rpc/index.ts'
import type { LocalCluster } from '../../store/process/local-cluster/index.ts'

const STATUS_TIMEOUT_MS = 400
const NO_ANSWER = new Set(['Unavailable', 'DeadlineExceeded'])

const statusMethod = method('etcdserverpb.Maintenance', 'Status')
const rangeMethod = method('etcdserverpb.KV', 'Range')
const OBJECTS = {
  key: Buffer.from('/registry/'),
  rangeEnd: Buffer.from('/registry0'),
  countOnly: true,
  serializable: true,
}

/** One member as `up` shows it. */
export interface UpMemberView {
  readonly name: string
  readonly client: string
  readonly metrics: string
  readonly leads: boolean
  readonly term: number
  readonly revision: number
  readonly index: number
  readonly state: 'serves' | 'no leader' | 'silent' | 'paused' | 'down'
}

/** Polls the status of each member over persistent connections. */
export class UpMemberStatusPoller {
  readonly #cluster: LocalCluster
  readonly #channels: readonly RpcChannel[]

  constructor(cluster: LocalCluster) {
    this.#cluster = cluster
    this.#channels = cluster.members.map(({ spec }) => http2Engine.connect(spec.client))
  }

  look(): Promise<UpMemberView[]> {
    return Promise.all(this.#channels.map((channel, at) => this.#lookAt(channel, at)))
  }

  /** The number of Kubernetes objects in the store; 0 if no member answers. */
  async countObjects(): Promise<number> {
    const options = { deadlineMs: STATUS_TIMEOUT_MS }
    const asked = this.#channels.map((channel) => channel.unary(rangeMethod, OBJECTS, options))
    return Promise.any(asked).then(
      ({ count }) => count,
      () => 0,
    )
  }

  close(): void {
    for (const channel of this.#channels) channel.close()
  }

  async #lookAt(channel: RpcChannel, at: number): Promise<UpMemberView> {
    const member = this.#cluster.members[at]
    const name = member?.spec.name ?? ''
    const client = member?.spec.client ?? ''
    const metrics = member?.spec.metrics ?? ''
    const unknown = { name, client, metrics, leads: false, term: 0, revision: 0, index: 0 }
    if (member?.pid === undefined) return { ...unknown, state: 'down' }
    if (member.paused) return { ...unknown, state: 'paused' }
    try {
      const options = { deadlineMs: STATUS_TIMEOUT_MS }
      const status = await channel.unary(statusMethod, {}, options)
      const leads = status.leader !== 0n && status.leader === status.header?.memberId
      const revision = status.header?.revision ?? 0
      const state = status.leader === 0n ? 'no leader' : 'serves'
      const { raftTerm: term, raftIndex: index } = status
      return { name, client, metrics, leads, term, revision, index, state }
    } catch (error) {
      // With authentication enabled, Status needs a login. The metrics do not.
      const isRefused = error instanceof RpcError && !NO_ANSWER.has(error.code)
      const fromMetrics = isRefused
        ? await viewOfMetrics(metrics).catch(() => undefined)
        : undefined
      return { ...unknown, state: 'silent', ...fromMetrics }
    }
  }
}

async function viewOfMetrics(url: string): Promise<Partial<UpMemberView>> {
  const { readMetrics } = await import('../../store/health/read-metrics.ts')
  const text = await readMetrics(url, undefined)
  const value = (name: string): number => metricValue(text, name) ?? 0
  return {
    leads: value('etcd_server_is_leader') === 1,
    term: value('keelson_raft_term'),
    revision: value('etcd_debugging_mvcc_current_revision'),
    index: value('etcd_server_proposals_committed_total'),
    state: value('etcd_server_has_leader') === 1 ? 'serves' : 'no leader',
  }
}

import { method } from '../../proto/index.ts'
import { http2Engine } from '../../rpc/http2/index.ts'
import type { Channel } from '../../rpc/index.ts'
import type { LocalCluster } from '../../member/supervisor/index.ts'
import type { MemberView } from './up-screen.ts'

const STATUS_TIMEOUT_MS = 400

const statusMethod = method('etcdserverpb.Maintenance', 'Status')
const rangeMethod = method('etcdserverpb.KV', 'Range')
const OBJECTS = {
  key: Buffer.from('/registry/'),
  rangeEnd: Buffer.from('/registry0'),
  countOnly: true,
  serializable: true,
}

/** Polls the status of each member over persistent connections. */
export class ClusterWatcher {
  readonly #cluster: LocalCluster
  readonly #channels: readonly Channel[]

  constructor(cluster: LocalCluster) {
    this.#cluster = cluster
    this.#channels = cluster.members.map(({ spec }) => http2Engine.connect(spec.client))
  }

  look(): Promise<MemberView[]> {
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

  async #lookAt(channel: Channel, at: number): Promise<MemberView> {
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
    } catch {
      return { ...unknown, state: 'silent' }
    }
  }
}

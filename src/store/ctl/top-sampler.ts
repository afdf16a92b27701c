import { method, type Member, type MemberListResponse } from '../../proto/index.ts'
import { readMetrics } from '../health/read-metrics.ts'
import type { CommandContext } from './command-context.ts'
import { askStatus } from './commands/status.ts'
import {
  topScreen,
  writeRate,
  type CtlTopMemberSample,
  type CtlTopClusterSample,
} from './output/top-screen.ts'

const listMethod = method('etcdserverpb.Cluster', 'MemberList')

/** The shortest timeout for a call. It keeps one unresponsive member from stalling the screen. */
const TIMEOUT_MS_MIN = 1000
/** The number of write rates in the chart. */
const CHARTED = 60

/** What `top` remembers of one cluster between refreshes. */
interface CtlTopClusterHistory {
  /** The last known member list, kept so that unresponsive members stay on screen. */
  members: readonly Member[]
  before?: CtlTopClusterSample
  readonly writes: number[]
}

/** Samples the clusters that the endpoints belong to. */
export class TopSampler {
  readonly #ctl: CommandContext
  /** Keyed by cluster ID. */
  readonly #clusters = new Map<bigint, CtlTopClusterHistory>()
  /** Resolved once, because resolving may need DNS. */
  #endpoints: readonly string[] | undefined
  /** Grows up to `--command-timeout` while every endpoint is slow, as on an overloaded machine. */
  #timeoutMs = TIMEOUT_MS_MIN

  constructor(ctl: CommandContext) {
    this.#ctl = ctl
  }

  /** Samples all members and returns the screen. A cluster's first sample yields no lines. */
  async look(): Promise<readonly string[]> {
    await this.#listMembers()
    const clusters = [...this.#clusters]
    const screens = await Promise.all(clusters.map(([, history]) => this.#lookAt(history)))
    if (clusters.length === 1) return screens.flat()
    return clusters.flatMap(([id], at) => [
      `cluster ${id.toString(16)}`,
      ...(screens[at] ?? []),
      '',
    ])
  }

  /** Refreshes the member lists. Throws if no endpoint has ever responded. */
  async #listMembers(): Promise<void> {
    this.#endpoints ??= await this.#ctl.endpoints()
    const { clock } = this.#ctl.deps
    const begin = clock.now()
    let fastestMs = this.#timeoutMs
    const results = await Promise.allSettled(
      this.#endpoints.map(async (endpoint) => {
        const list = await this.#listAt(endpoint)
        fastestMs = Math.min(fastestMs, clock.now() - begin)
        return list
      }),
    )
    const { commandTimeout } = this.#ctl.globals
    this.#timeoutMs = Math.max(TIMEOUT_MS_MIN, Math.min(2 * fastestMs, commandTimeout))
    for (const result of results) if (result.status === 'fulfilled') this.#learn(result.value)
    const failed = results.find((result) => result.status === 'rejected')
    if (failed !== undefined && this.#clusters.size === 0) throw failed.reason as Error
  }

  async #listAt(endpoint: string): Promise<MemberListResponse> {
    const { client, urlOf } = await this.#ctl.connection()
    const ways = { endpoint: urlOf(endpoint), kind: 'read', timeoutMs: this.#timeoutMs } as const
    // A serializable read also works while the cluster has no leader.
    return client.call(listMethod, { linearizable: false }, ways)
  }

  #learn({ header, members }: MemberListResponse): void {
    const id = header?.clusterId ?? 0n
    const history = this.#clusters.get(id)
    if (history === undefined) this.#clusters.set(id, { members, writes: [] })
    else history.members = members
  }

  async #lookAt(history: CtlTopClusterHistory): Promise<readonly string[]> {
    const atMs = this.#ctl.deps.clock.now()
    const members = history.members.toSorted((one, other) => one.name.localeCompare(other.name))
    const now = { atMs, members: await Promise.all(members.map((each) => this.#ask(each))) }
    const { before, writes } = history
    history.before = now
    if (before === undefined) return []
    writes.push(writeRate(before, now))
    return topScreen(before, now, writes.slice(-CHARTED), this.#ctl.io.colors)
  }

  async #ask({ clientURLs, name }: Member): Promise<CtlTopMemberSample> {
    const { clock } = this.#ctl.deps
    const [url = ''] = clientURLs
    const begin = clock.now()
    const { status } = await askStatus(this.#ctl, url, { timeoutMs: this.#timeoutMs })
    const answerMs = clock.now() - begin
    const { tls } = await this.#ctl.connection()
    const metrics =
      status === undefined ? '' : await readMetrics(url, tls, this.#timeoutMs).catch(() => '')
    return { name: name || '(not started)', status, answerMs, metrics }
  }
}

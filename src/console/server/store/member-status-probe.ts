import { errorText, showId, type Clock, timeLimit } from '../../../base/index.ts'
import type { Client } from '../../../client/index.ts'
import { method, type StatusResponse } from '../../../proto/index.ts'
import type {
  ConsoleStoreAlarm,
  ConsoleCallFailure,
  MemberRates,
  ConsoleMemberStatus,
} from '../../protocol/index.ts'
import { failureOf, isDenial, type ConsoleStoreAccess } from '../call.ts'
import { ratesBetween, readingOf, type MemberMetricsReading } from './member-metrics.ts'

const statusMethod = method('etcdserverpb.Maintenance', 'Status')
const STATUS_MS = 1500
const METRICS_MS = 3000
const ALARM = /^(?:memberID:(\d+)\s+)?alarm:(NOSPACE|CORRUPT)/

/** Asks one URL for its status and metrics, and keeps the latest answers. */
export class MemberStatusProbe {
  readonly url: string
  /** The member that answered here last. */
  memberId: bigint | undefined
  failure: ConsoleCallFailure | undefined
  rates: MemberRates | undefined
  readonly #access: ConsoleStoreAccess
  readonly #clock: Clock
  readonly #client: Client
  #status: StatusResponse | undefined
  #reading: MemberMetricsReading | undefined
  #asking: Promise<void> | undefined

  constructor(url: string, access: ConsoleStoreAccess, clock: Clock) {
    this.url = url
    this.#access = access
    this.#clock = clock
    // A client keeps connections only to its own endpoints.
    this.#client = access.client.endpoints.includes(url) ? access.client : access.connectTo(url)
  }

  /** Undefined while the member does not answer. */
  get report(): ConsoleMemberStatus | undefined {
    if (this.#status === undefined) return undefined
    const { header, leader, version, dbSize, dbSizeInUse, dbSizeQuota } = this.#status
    return {
      leader: leader === 0n ? undefined : showId(leader),
      term: this.#status.raftTerm,
      version,
      revision: header?.revision ?? 0,
      appliedIndex: this.#status.raftAppliedIndex,
      // Keelson's quota counts the retained history, and etcd's the size of its file.
      sizeBytes: this.#reading?.isKeelson === true ? dbSizeInUse : dbSize,
      quotaBytes: dbSizeQuota > 0 ? dbSizeQuota : this.#reading?.quotaBytes,
    }
  }

  /** A status names the alarms, which saves a call that needs a quorum. */
  get alarms(): ConsoleStoreAlarm[] {
    return (this.#status?.errors ?? []).flatMap((text) => {
      const [, id = '0', type] = ALARM.exec(text) ?? []
      return type === undefined
        ? []
        : [{ member: showId(BigInt(id)), type: type as ConsoleStoreAlarm['type'] }]
    })
  }

  /** Renews the status, with at most one call under way. Never rejects. */
  askStatus(): Promise<void> {
    return (this.#asking ??= this.#askStatus().finally(() => (this.#asking = undefined)))
  }

  /** Renews the rates. Never rejects. */
  async askMetrics(): Promise<void> {
    using late = timeLimit(this.#clock, METRICS_MS)
    try {
      const text = await this.#access.get(this.url, '/metrics', late.signal)
      const reading = readingOf(text, this.#clock.now())
      this.rates = this.#reading && ratesBetween(this.#reading, reading)
      this.#reading = reading
    } catch {
      // A proxy may pass only gRPC. The member's card works without metrics.
      this.rates = undefined
    }
  }

  close(): void {
    if (this.#client !== this.#access.client) this.#client.close()
  }

  async #askStatus(): Promise<void> {
    const options = { endpoint: this.url, kind: 'read', timeoutMs: STATUS_MS } as const
    try {
      this.#status = await this.#client.call(statusMethod, {}, options)
      this.memberId = this.#status.header?.memberId
      this.failure = undefined
    } catch (error) {
      this.#status = undefined
      const failure = failureOf(error)
      // The client wraps the cause in words about the call, which a member's card does not need.
      const message = errorText((error as Error).cause ?? error)
      this.failure = isDenial(failure) ? failure : { ...failure, message }
    }
  }
}

import { growthOf, type ApplyReply, type StateMachine } from '../../state/apply/index.ts'
import { errorText, Later, ThrottledLog, type Clock, type Log } from '../../../base/index.ts'
import { AlarmAction, AlarmType } from '../../../proto/index.ts'
import { MemberError, type ProposedRequest } from '../api.ts'
import { LIMITS } from '../limits.ts'
import type { MemberOptions, MemberDeps } from '../options.ts'
import { liveRecordBytes, NEARLY_FULL, trimRevision } from './history-trim.ts'
import { exceededQuota } from './prefix-quotas.ts'

/**
 * The alarm is cleared when usage falls to this fraction of its value when the alarm was raised.
 */
const SPACE_IS_BACK = 0.9
/**
 * How long the alarm outlasts the compaction that frees the quota. Scripts for etcd compact,
 * defragment and then disarm, and fail if there is no alarm left to disarm.
 */
const DISARM_GRACE_MS = 5000
/**
 * A member that trims its history admits writes while live data fits, so the history passes the
 * quota if they outrun a compaction. This bounds it if a reader holds the compaction up.
 */
const TRIM_BACKLOG_BYTES = 512 * 1024 * 1024

export interface BackendQuotaHost {
  machine(): StateMachine
  leading(): boolean
  /** Whether the quorum needs this member, whose disk has room only for deletes and compactions. */
  diskIsLow(): boolean
  /** How many bytes must be freed before the disk is no longer low. */
  diskLacks(): number
  /** Whether this member is receiving a snapshot, or needs one that does not fit. */
  awaitsState(): boolean
  /** Whether the link to a member is down. */
  isDown(member: bigint): boolean
  /** Proposes a request on the member's own behalf. */
  propose(request: ProposedRequest): PromiseLike<unknown>
}

/**
 * The backend quota. Refuses requests that do not fit and raises the NOSPACE alarm, which makes all
 * members refuse them. Requests already in flight may exceed the quota. An alarm raised here is
 * cleared automatically when space is free again (etcd needs an operator). An alarm raised by a
 * client is not.
 */
export class BackendQuota {
  /** The quota; negative means unlimited. */
  readonly bytes: number
  readonly #host: BackendQuotaHost
  readonly #self: bigint
  readonly #clock: Clock
  readonly #log: Log
  readonly #refusals: ThrottledLog
  readonly #options: MemberOptions
  readonly #limit: number
  /** Below this usage no single request can exceed the quota. -Infinity with prefix quotas. */
  readonly #looseBytes: number
  /** The usage at which this member raised the active alarm. */
  #raisedAt: number | undefined
  /**
   * The alarm is proposed but not applied here. A lagging member sees it long after the timeout.
   */
  #mayCome = false
  /** Since when the active alarm has had no cause. */
  #freeSince: number | undefined
  #changing: Promise<void> | undefined
  #isTrimming = false
  #isWarned = false

  constructor(
    options: MemberOptions,
    self: bigint,
    { clock, log }: MemberDeps,
    host: BackendQuotaHost,
  ) {
    const { maxRequestBytes, prefixQuotas, quotaBackendBytes } = options
    this.bytes = quotaBackendBytes === 0 ? LIMITS.quotaDefault : quotaBackendBytes
    this.#limit = this.bytes < 0 ? Infinity : this.bytes
    const margin = 2 * maxRequestBytes + LIMITS.quotaMarginBytes
    this.#looseBytes = prefixQuotas.length > 0 ? -Infinity : this.#limit - margin
    this.#self = self
    this.#clock = clock
    this.#log = log
    this.#refusals = new ThrottledLog(clock, log)
    this.#options = options
    this.#host = host
  }

  /** Returns undefined if the request fits. Otherwise raises the alarm and fails with `noSpace`. */
  refuse(request: ProposedRequest): Later<ApplyReply> | undefined {
    const isLoose = this.#host.machine().store.historyBytes < this.#looseBytes
    if (isLoose && !this.#host.diskIsLow()) return undefined
    return this.#refuse(request)
  }

  /** Called once the member has caught up. Takes over its own alarm from before a restart. */
  start(): void {
    if (this.#isOn()) this.#raisedAt = this.#limit
  }

  /** Called periodically. Raises or clears the alarm, and proposes a compaction if one is due. */
  look(): void {
    const { alarms } = this.#host.machine()
    const used = this.#usedBytes()
    if (this.#isOn()) this.#mayCome = false
    else if (!this.#mayCome) this.#raisedAt = undefined
    const isFull = used >= this.#limit || this.#host.diskIsLow()
    this.#freeSince = this.#mayEnd(used) ? (this.#freeSince ?? this.#clock.now()) : undefined
    if (isFull && !alarms.has(AlarmType.NOSPACE)) void this.#raise()
    else if (this.#isEndDue()) void this.#change(AlarmAction.DEACTIVATE)
    else this.#endAbsentMembersAlarm()
    if (this.#options.compactNearQuota) this.#trim()
    else this.#warnInTime(used)
  }

  /** What counts against the quota. History that the member can drop by itself does not. */
  #usedBytes(): number {
    const { store } = this.#host.machine()
    const { historyBytes } = store
    const isTrimmed =
      this.#options.compactNearQuota && historyBytes < this.#limit + TRIM_BACKLOG_BYTES
    return isTrimmed ? Math.min(historyBytes, liveRecordBytes(store)) : historyBytes
  }

  #refuse(request: ProposedRequest): Later<ApplyReply> | undefined {
    const growth = growthOf(request)
    if (growth === 0) return undefined
    const { store } = this.#host.machine()
    const exceeded = exceededQuota(this.#options.prefixQuotas, store, request)
    if (exceeded !== undefined) {
      const { bytes, prefix } = exceeded
      this.#refusals.warn('a prefix quota is exceeded', { prefix, bytes }, prefix)
      return Later.failed(new MemberError('noSpace', 'the quota for this key prefix is exceeded'))
    }
    const isLow = this.#host.diskIsLow()
    if (this.#options.compactNearQuota) this.#trim()
    const fits = this.#usedBytes() + growth < this.#limit
    if (fits && !isLow) return undefined
    const why = isLow
      ? 'the disk is nearly full'
      : `the data reaches the quota of ${this.#limit} bytes`
    const error = new MemberError('noSpace', why)
    if (this.#isOn()) return Later.failed(error)
    const refused = new Later<ApplyReply>()
    void this.#raise().then(() => refused.fail(error))
    return refused
  }

  #isOn(): boolean {
    return this.#host.machine().alarms.has(AlarmType.NOSPACE, this.#self)
  }

  #raise(): Promise<void> {
    // Two states fill the disk only briefly, and the member could neither see nor clear its alarm.
    if (this.#host.awaitsState()) return Promise.resolve()
    this.#mayCome = true
    // The history size is irrelevant when other files fill the disk.
    this.#raisedAt = this.#host.diskIsLow() ? Infinity : this.#usedBytes()
    return this.#change(AlarmAction.ACTIVATE)
  }

  #mayEnd(used: number): boolean {
    if (!this.#options.alarmEndsItself || this.#raisedAt === undefined) return false
    if (this.#host.diskIsLow() || used >= this.#limit) return false
    return this.#isOn() && used <= this.#raisedAt * SPACE_IS_BACK
  }

  #isEndDue(): boolean {
    if (this.#freeSince === undefined) return false
    const wasForDisk = this.#raisedAt === Infinity
    return wasForDisk || this.#clock.now() - this.#freeSince >= DISARM_GRACE_MS
  }

  /**
   * The leader clears the alarm of a member that is removed or down, which cannot do so itself. Any
   * other member that is out of space raises its own.
   */
  #endAbsentMembersAlarm(): void {
    const { alarms, cluster } = this.#host.machine()
    const isGone = (id: bigint): boolean => cluster.isRemoved(id) || this.#host.isDown(id)
    const left = alarms.active.find(
      ({ alarm, memberID }) => alarm === AlarmType.NOSPACE && isGone(memberID),
    )
    if (left === undefined || !this.#options.alarmEndsItself || !this.#host.leading()) return
    void this.#change(AlarmAction.DEACTIVATE, left.memberID)
  }

  /** Proposes one alarm change at a time. Never rejects. */
  #change(action: number, memberID = this.#self): Promise<void> {
    this.#changing ??= this.#propose(action, memberID).finally(() => {
      this.#changing = undefined
    })
    return this.#changing
  }

  async #propose(action: number, memberID: bigint): Promise<void> {
    const alarm = { action, alarm: AlarmType.NOSPACE, memberID }
    const why = memberID === this.#self ? 'space is available again' : 'its member is gone'
    const disk = { 'disk-full': this.#host.diskIsLow(), 'disk-lacks-bytes': this.#host.diskLacks() }
    const fields = { 'quota-size-bytes': this.#limit, ...disk }
    try {
      await this.#host.propose({ alarm })
      if (action === AlarmAction.ACTIVATE) {
        this.#mayCome = false
        this.#log.warn('out of space: raised the alarm NOSPACE', fields)
      } else this.#log.info(`${why}: cleared the alarm NOSPACE`, fields)
    } catch (error) {
      this.#refusals.warn('failed to change the alarm NOSPACE', { error: errorText(error) })
    }
  }

  #trim(): void {
    const { store } = this.#host.machine()
    if (this.#isTrimming || !store.compactFinished) return
    const revision = trimRevision(store, this.#limit)
    if (revision === undefined) return
    this.#isTrimming = true
    void this.#compact(revision).finally(() => {
      this.#isTrimming = false
    })
  }

  async #compact(revision: number): Promise<void> {
    try {
      await this.#host.propose({ compaction: { revision, physical: false } })
      this.#log.info('compacted the oldest history, since the quota is near', { revision })
    } catch (error) {
      this.#log.debug('failed to compact near the quota', { error: errorText(error) })
    }
  }

  #warnInTime(used: number): void {
    const isNear = used >= this.#limit * NEARLY_FULL
    if (isNear && !this.#isWarned) {
      this.#log.warn(
        'the history nears the quota, at which writes fail: compact it, ' +
          'or set --auto-compaction-near-quota',
        { 'used-bytes': used, 'quota-size-bytes': this.#limit },
      )
    }
    this.#isWarned = isNear
  }
}

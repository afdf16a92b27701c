import { growthOf, type ApplyReply, type StateMachine } from '../../state/apply/index.ts'
import { errorText, Later, ThrottledLog, type Log } from '../../base/index.ts'
import { AlarmAction, AlarmType } from '../../proto/index.ts'
import { MemberError, type ProposedRequest } from '../api.ts'
import { LIMITS } from '../limits.ts'
import type { MemberOptions, World } from '../options.ts'
import { exceededQuota } from './prefix-quotas.ts'

/** The alarm ends once so much of what was in use when it was raised is left. */
const SPACE_IS_BACK = 0.9
/**
 * History is compacted where so much of the quota is in use, and the second part has come since the
 * last time: what a compaction could not free is no reason for another.
 */
const NEARLY_FULL = 0.8
const WORTH_COMPACTING = 0.1

export interface QuotaHost {
  machine(): StateMachine
  leading(): boolean
  /** Whether the disk has only left what deletes and compactions may need. */
  diskIsLow(): boolean
  /** So many bytes are to be freed on it then. */
  diskLacks(): number
  /** Whether a state is on its way to this member, or is needed and has no room. */
  awaitsState(): boolean
  /** Whether a member does not answer this one. */
  isDown(member: bigint): boolean
  /** Proposes what the member wants for itself. */
  propose(request: ProposedRequest): PromiseLike<unknown>
}

/**
 * The quota on history: refuses what does not fit and raises the alarm NOSPACE, by which all
 * members refuse it. What is on its way meanwhile may go beyond. The alarm that it raised ends by
 * itself when space is back (etcd leaves that to people); the one that a client raised does not.
 */
export class Quota {
  /** Negative is none. */
  readonly bytes: number
  readonly #host: QuotaHost
  readonly #self: bigint
  readonly #log: Log
  readonly #refusals: ThrottledLog
  readonly #options: MemberOptions
  readonly #limit: number
  /** While less is in use, no single request is too much; never, where prefixes have quotas. */
  readonly #looseBytes: number
  /** What was in use when this member raised the alarm that is on. */
  #raisedAt: number | undefined
  /** It was raised and is not seen yet: one that lags sees it long after its request has ended. */
  #mayCome = false
  #changing: Promise<void> | undefined
  /** The least that was in use since history was compacted near the quota. */
  #leastBytes = 0

  constructor(options: MemberOptions, self: bigint, { clock, log }: World, host: QuotaHost) {
    const { maxRequestBytes, prefixQuotas, quotaBackendBytes } = options
    this.bytes = quotaBackendBytes === 0 ? LIMITS.quotaDefault : quotaBackendBytes
    this.#limit = this.bytes < 0 ? Infinity : this.bytes
    const margin = 2 * maxRequestBytes + LIMITS.quotaMarginBytes
    this.#looseBytes = prefixQuotas.length > 0 ? -Infinity : this.#limit - margin
    this.#self = self
    this.#log = log
    this.#refusals = new ThrottledLog(clock, log)
    this.#options = options
    this.#host = host
  }

  /** Undefined for what fits; else it fails with `noSpace`, once the alarm is on. */
  refuse(request: ProposedRequest): Later<ApplyReply> | undefined {
    const isLoose = this.#host.machine().store.historyBytes < this.#looseBytes
    if (isLoose && !this.#host.diskIsLow()) return undefined
    return this.#refuse(request)
  }

  /** The member has caught up: from now on it is looked after. */
  start(): void {
    if (this.#isOn()) this.#raisedAt = this.#limit
  }

  /** To be called now and then: raises the alarm, ends it, or asks for a compaction. */
  look(): void {
    const { alarms, store } = this.#host.machine()
    const used = store.historyBytes
    if (this.#isOn()) this.#mayCome = false
    else if (!this.#mayCome) this.#raisedAt = undefined
    const isFull = used >= this.#limit || this.#host.diskIsLow()
    if (isFull && !alarms.has(AlarmType.NOSPACE)) void this.#raise()
    else if (this.#mayEnd(used)) void this.#change(AlarmAction.DEACTIVATE)
    else this.#endAbsentMembersAlarm()
    if (this.#options.compactNearQuota && store.compactFinished) this.#compactNearly(used)
  }

  #refuse(request: ProposedRequest): Later<ApplyReply> | undefined {
    const growth = growthOf(request)
    if (growth === 0) return undefined
    const { store } = this.#host.machine()
    const exceeded = exceededQuota(this.#options.prefixQuotas, store, request)
    if (exceeded !== undefined) {
      const { bytes, prefix } = exceeded
      this.#refusals.warn('the keys with a prefix reach their quota', { prefix, bytes }, prefix)
      return Later.failed(new MemberError('noSpace', 'the keys with this prefix reach their quota'))
    }
    const isLow = this.#host.diskIsLow()
    const fits = store.historyBytes + growth < this.#limit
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
    // Two states fill its disk for a while only, and it could neither see its alarm nor end it.
    if (this.#host.awaitsState()) return Promise.resolve()
    this.#mayCome = true
    // What is in use has no part in it where the disk is full of other things.
    this.#raisedAt = this.#host.diskIsLow() ? Infinity : this.#host.machine().store.historyBytes
    return this.#change(AlarmAction.ACTIVATE)
  }

  #mayEnd(used: number): boolean {
    if (!this.#options.alarmEndsItself || this.#raisedAt === undefined) return false
    if (this.#host.diskIsLow() || used >= this.#limit) return false
    return this.#isOn() && used <= this.#raisedAt * SPACE_IS_BACK
  }

  /**
   * A member that was removed, or is down, cannot end its alarm: the leader does. Who has no space
   * either raises another.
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

  /** One change of an alarm at a time; never rejects. */
  #change(action: number, memberID = this.#self): Promise<void> {
    this.#changing ??= this.#propose(action, memberID).finally(() => {
      this.#changing = undefined
    })
    return this.#changing
  }

  async #propose(action: number, memberID: bigint): Promise<void> {
    const alarm = { action, alarm: AlarmType.NOSPACE, memberID }
    const why = memberID === this.#self ? 'space is back' : 'its member is gone'
    const disk = { 'disk-full': this.#host.diskIsLow(), 'disk-lacks-bytes': this.#host.diskLacks() }
    const fields = { 'quota-size-bytes': this.#limit, ...disk }
    try {
      await this.#host.propose({ alarm })
      if (action === AlarmAction.ACTIVATE) {
        this.#mayCome = false
        this.#log.warn('out of space: raised the alarm NOSPACE', fields)
      } else this.#log.info(`${why}: ended the alarm NOSPACE`, fields)
    } catch (error) {
      this.#refusals.warn('failed to change the alarm NOSPACE', { error: errorText(error) })
    }
  }

  #compactNearly(used: number): void {
    this.#leastBytes = Math.min(this.#leastBytes, used)
    const grown = used - this.#leastBytes
    if (used < this.#limit * NEARLY_FULL || grown < this.#limit * WORTH_COMPACTING) return
    this.#leastBytes = used
    const { revision } = this.#host.machine().store
    this.#log.info('compacting history since the quota is nearly reached', { revision })
    const compaction = { revision, physical: false }
    this.#host.propose({ compaction }).then(undefined, (error: unknown) => {
      this.#log.debug('failed to compact near the quota', { error: errorText(error) })
    })
  }
}

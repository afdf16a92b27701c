import { backoffMs, nap, type BackoffDelays } from '../../base/index.ts'
import { realClock } from '../../os/index.ts'
import { maySucceed, type EtcdMoveRecord } from '../state/apply/index.ts'
import { spotCheck } from './compare-history.ts'
import { HistoryCopier } from './history-copier.ts'
import { MoveCutOver, usersChanged, type CutOverPrepareOptions } from './move-cut-over.ts'
import { alarmText, attemptOf } from './fence.ts'
import {
  hasCopy,
  isCuttingOver,
  MoveError,
  type CutOverRequest,
  type EtcdMoveStatus,
} from './protocol.ts'
import type { EtcdMoveCommandRequest, SourceMemberState } from './protocol.ts'
import { isAccessRefused, problemText, withSource, type SourceClient } from './source-client.ts'
import { MoveTarget, type EtcdMoveHost } from './move-target.ts'

const FIRST: EtcdMoveRecord = { phase: 'connecting', source: '', attempt: 0 }
const SURVEY_MS = 1000
/** Less often, because etcd writes even a question for its alarms to its log. */
const ALARMS_MS = 10_000
/** The fence does not stop changes of users, so the leader looks for them this often. */
const GUARD_MS = 100
/** An order counts for this long. A command repeats it many times a second. */
const ORDER_MS = 3000
/** A fence is lifted after this long without a command, so that a lost terminal is no outage. */
const ORPHAN_MS = 30_000
/** A failed copy may have cost etcd a whole snapshot, so it waits longer. */
const RETRY: Readonly<Record<'copy' | 'control', BackoffDelays>> = {
  copy: { firstMs: 250, maxMs: 30_000 },
  control: { firstMs: 100, maxMs: 1000 },
}

/** What the leader needs of its member's service. */
export interface EtcdMoveCoordinatorHost extends Pick<CutOverPrepareOptions, 'checkMembers'> {
  readonly onFenceSeen: () => void
}

/** Drives a move for one term. */
export class MoveLeader {
  readonly #ending = new AbortController()
  readonly #target: MoveTarget
  readonly #copier: HistoryCopier
  readonly #service: EtcdMoveCoordinatorHost
  readonly #wake = { copy: () => {}, control: () => {} }
  #order: CutOverRequest | undefined
  #orderedAt = performance.now()
  /** The latest cut-over that has failed here. It never opens, even before its end is committed. */
  #failedAttempt = 0
  #sourceRevision: number | undefined
  #unfencedAttempt: number | undefined
  #alarmsReadAt = -Infinity
  #problem: string | undefined
  #sourceAlarm: string | undefined
  /** The copy's revision at the last survey. A restored etcd has other writes there. */
  #surveyedRevision: number

  constructor(host: EtcdMoveHost, service: EtcdMoveCoordinatorHost) {
    this.#target = new MoveTarget(host, this.#ending.signal)
    this.#surveyedRevision = host.member.store.revision
    this.#copier = new HistoryCopier(this.#target)
    this.#service = service
    void this.#keep('copy', (source) => this.#copier.run(source))
    void this.#keep('control', (source) => this.#control(source))
  }

  get term(): number {
    return this.#target.term
  }

  get status(): Pick<
    EtcdMoveStatus,
    'sourceRevision' | 'unfencedAttempt' | 'sourceAlarm' | 'progress' | 'problems'
  > {
    const { difference, hasUnreviewedUsers } = this.#target.record ?? {}
    const present = [this.#problem, this.#copier.problem].filter((text) => text !== undefined)
    const problems = [
      // If the source does not answer, both say so.
      ...(this.#sourceRevision === undefined ? present.slice(0, 1) : present),
      ...(difference === undefined ? [] : [difference]),
      ...(hasUnreviewedUsers === true ? [usersChanged().message] : []),
    ]
    return {
      sourceRevision: this.#sourceRevision,
      unfencedAttempt: this.#unfencedAttempt,
      progress: this.#target.progress,
      sourceAlarm: this.#sourceAlarm,
      problems: [...new Set(problems)],
    }
  }

  close(): void {
    this.#ending.abort()
  }

  async take(order: EtcdMoveCommandRequest): Promise<void> {
    if (order.type === 'status') return
    const isNew = order.type === 'abort' || this.#orderFor(order.attempt) === undefined
    if (order.type === 'abort') await this.#end(order.attempt, order.reason)
    else {
      this.#order = order
      this.#orderedAt = performance.now()
    }
    if (!isNew) return
    this.#wake.control()
    if (order.type === 'cutOver') this.#wake.copy()
  }

  /**
   * Opens the cluster to clients if the source is proven equal, and all its members have stopped.
   */
  async openIfStopped(states: readonly SourceMemberState[], isWitnessed: boolean): Promise<void> {
    const { record } = this.#target
    if (record?.phase !== 'proven' || record.attempt === this.#failedAttempt) return
    const order = this.#orderFor(record.attempt)
    const hasStopped = ({ state, isGone }: SourceMemberState): boolean =>
      state === 'stopped' ||
      (state === 'silent' && (isGone === true || order?.silentIsStopped === 'all'))
    if (states.length !== record.members?.length || !states.every(hasStopped)) return
    if (this.#copier.receivedRevision > (record.proof?.revision ?? 0)) {
      return this.#end(record.attempt, 'etcd has accepted a write again')
    }
    if (!isWitnessed && order?.fenceWasKept !== true) return
    const leases = record.renewsWithoutLogin === true ? this.#target.member.lessor.ids() : undefined
    const leasesWithoutLogin = leases?.map((id) => id.toString(16))
    await this.#target.advance({ ...record, phase: 'open', leasesWithoutLogin })
  }

  #orderFor(attempt: number): CutOverRequest | undefined {
    const isFresh = performance.now() - this.#orderedAt < ORDER_MS
    return isFresh && this.#order?.attempt === attempt ? this.#order : undefined
  }

  /** Repeats `work` after each failure, on a new connection. */
  async #keep(
    name: 'copy' | 'control',
    work: (source: SourceClient) => Promise<void>,
  ): Promise<void> {
    const { flags, log, signal } = this.#target
    for (let failures = 1; !signal.aborted; failures++) {
      const since = performance.now()
      try {
        if (name === 'copy' && this.#target.record === undefined) await this.#target.advance(FIRST)
        await withSource(flags, signal, work)
      } catch (error) {
        if (signal.aborted) return
        const text = problemText(error)
        const isNew = text !== this.#problem && text !== this.#copier.problem
        if (isNew) log.warn('the move from etcd is held up', { error: text })
        if (name === 'copy') this.#copier.problem = text
        else {
          this.#problem = text
          this.#sourceRevision = undefined
        }
      }
      if (performance.now() - since > 20 * RETRY[name].maxMs) failures = 1
      await this.#nap(name, backoffMs(RETRY[name], failures))
    }
  }

  #nap(name: 'copy' | 'control', ms: number): Promise<void> {
    return nap(realClock, ms, this.#target.signal, (wake) => (this.#wake[name] = wake))
  }

  async #control(source: SourceClient): Promise<void> {
    while (!this.#target.signal.aborted) {
      const { record } = this.#target
      const order = record?.phase === 'following' ? this.#orderFor(record.attempt + 1) : undefined
      if (!record?.source || record.phase === 'open') await this.#nap('control', GUARD_MS)
      else if (order !== undefined || isCuttingOver(record)) await this.#step(source, record, order)
      else {
        await this.#survey(source, record)
        if (this.#target.record === record) await this.#nap('control', SURVEY_MS)
      }
    }
  }

  /** Between cut-overs: measures the lag, lifts old fences and repeats the source's compactions. */
  async #survey(source: SourceClient, record: EtcdMoveRecord): Promise<void> {
    const { store } = this.#target.member
    const wasAway = this.#sourceRevision === undefined
    const revision = await this.#checkContinuity(source, record)
    const isDue =
      this.#unfencedAttempt !== record.attempt || performance.now() - this.#alarmsReadAt > ALARMS_MS
    if (isDue || this.#problem !== undefined) await this.#liftFences(source, record.attempt)
    this.#sourceRevision = revision
    if (wasAway) this.#wake.copy()
    if (record.phase !== 'following') return
    const compactRevision = await source.compactedAbove(Math.max(store.compactRevision, 1))
    if (compactRevision === undefined || store.compactRevision >= store.revision) return
    const history = { compactRevision: Math.min(compactRevision, store.revision) }
    await this.#target.propose({ history })
  }

  /**
   * Returns the source's revision. A sign of a restore goes into the record, because the sign is
   * gone once the source has passed the copy again, while the difference stays.
   */
  async #checkContinuity(source: SourceClient, record: EtcdMoveRecord): Promise<number> {
    const { store } = this.#target.member
    const copied = store.revision
    const mayRecord = record.phase === 'following' && record.difference === undefined
    try {
      const revision = await source.revision(record.source, copied)
      if (mayRecord && revision !== this.#sourceRevision) {
        await spotCheck(source, store, this.#surveyedRevision)
      }
      this.#surveyedRevision = copied
      return revision
    } catch (error) {
      if (mayRecord && error instanceof MoveError && error.code === 'differs') {
        // In `following`, only a record with the next number can replace the present one.
        const attempt = record.attempt + 1
        await this.#target.advance({ ...record, attempt, difference: error.message })
      }
      throw error
    }
  }

  /** Lifts the fences of all cut-overs up to `ended`, and reads the alarms back. */
  async #liftFences(source: SourceClient, ended: number): Promise<void> {
    const { clusterId } = this.#target.member.identity
    const alarms = await source.alarms()
    const fence = alarms.find((alarm) => (attemptOf(clusterId, alarm) ?? Infinity) <= ended)
    if (fence !== undefined) {
      await source.setFence(fence.memberID, false)
      return this.#liftFences(source, ended)
    }
    this.#alarmsReadAt = performance.now()
    this.#unfencedAttempt = ended
    this.#problem = this.#sourceAlarm = alarms.map(alarmText)[0]
  }

  /** Takes a cut-over to its next phase, or ends it. */
  async #step(
    source: SourceClient,
    record: EtcdMoveRecord,
    order: CutOverRequest | undefined,
  ): Promise<void> {
    const target = this.#target
    const cutOver = new MoveCutOver(source, target, record)
    try {
      if (order !== undefined) await target.advance(await cutOver.prepare(this.#preparation(order)))
      else if (record.proof === undefined) {
        const proof = await cutOver.fence()
        this.#service.onFenceSeen()
        await target.advance({ ...record, phase: 'proven', proof })
      } else await this.#guard(cutOver, record.proof.revision)
    } catch (error) {
      // Once both sides are equal, the source is meant to stop answering.
      const isFault = error instanceof MoveError || isAccessRefused(error)
      if (record.phase === 'proven' && !isFault) throw error
      // Behind the fence, etcd refuses the user only if its users have changed.
      const isRefusedLate = isFault && order === undefined
      const code = error instanceof MoveError ? error.code : isRefusedLate ? 'users' : undefined
      await this.#end((order ?? record).attempt, problemText(error), code)
    } finally {
      target.progress = undefined
    }
  }

  #preparation(order: CutOverRequest): CutOverPrepareOptions {
    const checkWanted = (): void => {
      if (this.#orderFor(order.attempt) === undefined) throw commandGone()
    }
    return { order, checkWanted, checkMembers: this.#service.checkMembers }
  }

  async #guard(cutOver: MoveCutOver, revision: number): Promise<void> {
    await cutOver.checkUnchanged(revision)
    this.#service.onFenceSeen()
    this.#sourceRevision = revision
    this.#problem = undefined
    if (performance.now() - this.#orderedAt > ORPHAN_MS) throw commandGone()
    await this.#nap('control', GUARD_MS)
  }

  /** Commits the end of a cut-over, unless it has ended or opened. The survey lifts its fence. */
  async #end(attempt: number, failure: string, code?: MoveError['code']): Promise<void> {
    const { record } = this.#target
    if (record === undefined) return
    const next = { phase: 'following', source: record.source, attempt, failure } as const
    if (!hasCopy(record) || !maySucceed(record, next)) return
    this.#failedAttempt = attempt
    await this.#target.advance({
      ...next,
      hasUnreviewedUsers: code === 'users' || record.hasUnreviewedUsers === true,
      difference: code === 'differs' ? failure : record.difference,
    })
  }
}

function commandGone(): MoveError {
  return new MoveError('target', 'the command that asked for the cut-over has ended')
}

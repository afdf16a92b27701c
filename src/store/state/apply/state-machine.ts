import { AuthStore, AUTH_PREFIX, AuthError } from '../auth/index.ts'
import {
  assert,
  equalBytes,
  type StateMachineBackend,
  type KeelsonError,
  type TermHistory,
  type TermStart,
} from '../../../base/index.ts'
import { LEASE_PREFIX, LeaseError, Lessor } from '../lease/index.ts'
import {
  ClusterMembership,
  hasVote,
  MEMBER_PREFIX,
  MembershipError,
  REMOVED_PREFIX,
  VERSION_PREFIX,
  type MemberSet,
  type MembershipChangeStep,
} from '../membership/index.ts'
import {
  createStore,
  DEAD_PREFIX,
  MARK_PREFIX,
  MvccError,
  RECORD_PREFIX,
  type MvccStore,
  type MvccStoreOptions,
  type StoredHistoryChecksum,
} from '../mvcc/index.ts'
import type {
  ConfState,
  EntryTime,
  InternalRaftRequest,
  MembershipMember,
} from '../../../proto/generated/messages.ts'
import { AlarmStore } from './alarm-store.ts'
import { authChangeOf } from './auth-change.ts'
import { CountedBackend } from './counted-backend.ts'
import { ApplyError } from './errors.ts'
import { isOfKeys } from './growth.ts'
import { MoveApplier } from './move-applier.ts'
import { userOf } from './permit-request.ts'
import {
  APPLY_PREFIX,
  CONF_KEY,
  damaged,
  decodeConf,
  decodeMoment,
  decodePosition,
  decodeTrail,
  EMPTY_CONF,
  encodeConf,
  encodePosition,
  MOVE_KEY,
  POSITION_KEY,
  type AppliedPosition,
} from './position.ts'
import { RecordJournal } from './record-journal.ts'
import type { ApplyOutcome, ApplyReply } from './reply.ts'
import { runRequest } from './run-request.ts'

/** Entries between two marks. Members under load are never at the same index when compared. */
const MARK_EVERY = 256
/** Enough to reach as far back as the marks of history. */
const MARKS_KEPT = 128
/** A member that has missed more elections cannot tell whether histories have parted. */
const TERMS_KEPT = 100

/** The checksum of all records other than history, after the entry at `index`. */
export interface RecordChecksumMark {
  readonly index: number
  readonly sum: number
}

/** Options of a state machine. */
export interface StateMachineOptions {
  readonly backend: StateMachineBackend
  /** Overrides of the store's defaults. */
  readonly store?: Partial<MvccStoreOptions>
}

/** A committed membership change: raft's steps and the record of the member it adds or updates. */
export interface CommittedMembershipChange {
  readonly steps: readonly MembershipChangeStep[]
  readonly record: MembershipMember | undefined
}

/** A state machine on `backend`, empty until the records found there are fed to `restore`. */
export function createStateMachine(options: StateMachineOptions): StateMachine {
  return new StateMachine(options)
}

/**
 * The replicated state and its position in the log. Entries are applied in order, each in one
 * synchronous call, so every flush stores a state together with its position. If a fault interrupts
 * a call, all later flushes fail.
 */
export class StateMachine {
  readonly store: MvccStore
  readonly lessor: Lessor
  readonly cluster: ClusterMembership
  readonly auth: AuthStore
  readonly alarms: AlarmStore
  readonly move: MoveApplier
  readonly journal: RecordJournal
  readonly #backend: CountedBackend
  #position: AppliedPosition = { index: 0, term: 0 }
  /** The position that the backend has. */
  #saved: AppliedPosition = this.#position
  #conf: ConfState = EMPTY_CONF
  /** The latest time in the log. It dates only the entries of its own term. */
  #clock: EntryTime = { term: 0, time: 0 }
  /** Replaced at each change, and never changed. */
  #terms: readonly TermStart[] = []
  /** The history checksum that was loaded from disk. */
  #trail: StoredHistoryChecksum | undefined
  /** Kept in memory only. The checksums cover the current records, so a restart recomputes them. */
  readonly #marks: RecordChecksumMark[] = []
  /** True while an entry is being applied, and forever after a fault interrupted one. */
  #within = false

  constructor({ backend, store }: StateMachineOptions) {
    this.#backend = new CountedBackend(backend)
    backend.beforeFlush(() => this.#savePosition())
    this.store = createStore(this.#backend, store)
    this.journal = new RecordJournal(this.#backend)
    this.lessor = new Lessor(this.journal)
    this.cluster = new ClusterMembership(this.#backend)
    this.auth = new AuthStore(this.journal)
    this.alarms = new AlarmStore(this.#backend)
    this.move = new MoveApplier(this.#backend)
  }

  /** The index of the last applied entry. */
  get appliedIndex(): number {
    return this.#position.index
  }

  /** The term of that entry. */
  get appliedTerm(): number {
    return this.#position.term
  }

  /** Which leaders wrote the latest applied entries. */
  get termHistory(): TermHistory {
    return { applied: this.#position.index, term: this.#position.term, terms: this.#terms }
  }

  /** Raft's configuration at the applied index. */
  get confState(): ConfState {
    return this.#conf
  }

  /** Checksums at indexes that the other members mark too, and at the applied index. */
  get recordMarks(): readonly RecordChecksumMark[] {
    // A partly applied entry belongs to no index.
    return this.#within ? [...this.#marks] : [...this.#marks, this.#mark()]
  }

  /**
   * Loads a stored record at startup; those of history come in key order. Throws `damaged` for a
   * corrupt record or an unknown key.
   */
  restore(key: Uint8Array, value: Uint8Array): void {
    switch (key[0]) {
      case RECORD_PREFIX:
      case MARK_PREFIX:
      case DEAD_PREFIX:
        return this.store.restore(key, value)
      case LEASE_PREFIX:
        return this.lessor.restore(key, value)
      case MEMBER_PREFIX:
      case REMOVED_PREFIX:
      case VERSION_PREFIX:
        return this.cluster.restore(key, value)
      case AUTH_PREFIX:
        return this.auth.restore(key, value)
      case APPLY_PREFIX:
        return this.#restore(key, value)
      case undefined:
      default:
        throw damaged('key of a record')
    }
  }

  /**
   * Completes loading, and attaches keys to their leases. Throws `damaged` if a lease is missing.
   */
  finishRestore(): void {
    this.store.finishRestore()
    // An older Keelson did not record which entry that was.
    this.journal.changedIndex = Math.min(this.journal.changedIndex, this.appliedIndex)
    const { revision, trail } = this.store
    if (this.#trail !== undefined) trail.restore(this.#trail)
    // An older Keelson stored no history checksum.
    else if (revision > 1) trail.lose(revision)
    this.store.leasedKeys((lease, key, revision) => {
      if (this.lessor.has(lease)) return this.lessor.attach(lease, key)
      // In etcd's backups a key may outlive its lease. It then has no lease.
      if (revision > this.store.restoredRevision) throw damaged('lease of a key')
    })
  }

  /**
   * Applies a committed entry; an undefined `request` is an empty entry. Returns undefined for an
   * entry that is already applied, which the log may deliver again after a crash.
   */
  applyNormal(
    index: number,
    term: number,
    request: InternalRaftRequest | undefined,
  ): ApplyOutcome | undefined {
    if (!this.#begin(index, term)) return undefined
    if (request?.time?.term === term) this.#advanceClock(request.time)
    const before = this.store.revision
    const outcome = this.#attempt(() =>
      request === undefined ? {} : this.#run(request, index, term),
    )
    if (request !== undefined) this.#noteChanges(request, index, term, before)
    this.#reach({ index, term })
    return outcome
  }

  /**
   * Applies a committed membership change. `toRaft` tells Raft whether it was accepted, and returns
   * Raft's resulting configuration. For an entry that is already applied it returns undefined
   * without calling `toRaft`, since Raft started from this state's configuration.
   */
  applyConf(
    index: number,
    term: number,
    change: CommittedMembershipChange,
    toRaft: (accepted: boolean) => ConfState,
  ): ApplyOutcome | undefined {
    if (!this.#begin(index, term)) return undefined
    const outcome = this.#attempt(() => {
      this.cluster.change(change.steps, change.record)
      return {}
    })
    this.#conf = toRaft('reply' in outcome)
    this.#checkMembers()
    this.#reach({ index, term })
    return outcome
  }

  /** Gives an empty state its members and its log position, before data is imported into it. */
  seed(set: MemberSet, position: AppliedPosition): void {
    assert(this.appliedIndex === 0, 'only an empty state is seeded')
    this.cluster.seed(set)
    const members = this.cluster.members()
    const voters = members.filter(hasVote).map(({ ID }) => ID)
    const learners = members.filter((member) => !hasVote(member)).map(({ ID }) => ID)
    this.#conf = { ...EMPTY_CONF, voters, learners }
    this.#position = position
  }

  #restore(key: Uint8Array, value: Uint8Array): void {
    if (equalBytes(key, POSITION_KEY)) this.#saved = this.#position = decodePosition(value)
    else if (equalBytes(key, CONF_KEY)) {
      this.#conf = decodeConf(value)
      this.#trail = decodeTrail(value)
      const moment = decodeMoment(value)
      const { timeTerm = 0, time = 0, changedIndex = Infinity, terms = [] } = moment ?? {}
      this.#terms = terms
      this.#clock = { term: timeTerm, time }
      this.journal.changedIndex = changedIndex
    } else if (equalBytes(key, MOVE_KEY)) this.move.restore(value)
    else this.alarms.restore(key)
  }

  #run(request: InternalRaftRequest, index: number, term: number): ApplyReply {
    if (request.move !== undefined) {
      this.move.run(this, request.move, term)
      return {}
    }
    if (this.move.isUnderWay && (isOfKeys(request) || authChangeOf(request) !== undefined)) {
      throw new ApplyError('moving', 'this cluster follows another etcd until the cut-over')
    }
    return runRequest(this, request, index)
  }

  #advanceClock({ term, time: leaderTime }: EntryTime): void {
    const { revision, stamps } = this.store
    const { newest } = stamps
    const time = Math.max(leaderTime, this.#clock.time, newest?.time ?? 0)
    const start = this.#clock.term === term ? undefined : this.#terms.at(-1)
    if (start?.[0] === term) {
      this.#terms = [...this.#terms.slice(0, -1), [term, start[1], leaderTime, start[3], start[4]]]
    }
    this.#clock = { term, time }
    // From now on a time can name the current state, even if its revision has no time.
    if (revision <= (newest?.last ?? 0)) return
    stamps.addRun({ first: revision, last: revision, time, user: '', isUpperBound: true })
  }

  /** Dates what an entry has changed. The store had the revision `before` until then. */
  #noteChanges(request: InternalRaftRequest, index: number, term: number, before: number): void {
    const { revision, stamps } = this.store
    const time = this.#clock.term === term ? this.#clock.time : 0
    // A move copies revisions that were written earlier.
    if (revision > before && time > 0 && request.move === undefined) {
      stamps.add(revision, time, userOf(request))
    }
    if (!this.journal.hasWrites) return
    const isCheckpoint = request.leaseCheckpoint !== undefined
    this.journal.seal({ index, revision, time, isCheckpoint }, this.store.keptRevision)
  }

  /** Begins an entry. Returns false if it is already applied. */
  #begin(index: number, term: number): boolean {
    if (index <= this.#position.index) return false
    assert(index === this.#position.index + 1, 'entries are applied without a gap')
    assert(term >= this.#position.term, 'terms never fall along the log')
    if (term > this.#position.term) {
      const { revision, stamps } = this.store
      const written = stamps.newest?.last === revision ? stamps.newest.time : 0
      this.#terms = [...this.#terms.slice(1 - TERMS_KEPT), [term, index, 0, revision, written]]
    }
    this.#within = true
    return true
  }

  #reach(position: AppliedPosition): void {
    this.#position = position
    this.#within = false
    if (position.index % MARK_EVERY !== 0) return
    if (this.#marks.push(this.#mark()) > MARKS_KEPT) this.#marks.shift()
  }

  #mark(): RecordChecksumMark {
    const sum = (this.auth.sum + this.lessor.sum + this.cluster.sum + this.alarms.sum) >>> 0
    return { index: this.#position.index, sum }
  }

  #attempt(run: () => ApplyReply): ApplyOutcome {
    const written = this.#written()
    try {
      return { reply: run() }
    } catch (error) {
      if (!isRefusal(error)) throw error
      assert(this.#written() === written, 'a refused request has written nothing')
      return { refusal: error }
    }
  }

  #written(): number {
    return this.#backend.writes + this.store.recordsWritten
  }

  #savePosition(): void {
    // A partial entry stored without its position would be applied again after a restart.
    assert(!this.#within, 'a state is flushed between two entries')
    if (this.#saved === this.#position) return
    this.#saved = this.#position
    this.#backend.put(POSITION_KEY, encodePosition(this.#position))
    const { revision, trail } = this.store
    const { time, term: timeTerm } = this.#clock
    const { changedIndex } = this.journal
    const moment = { revision, time, timeTerm, changedIndex, terms: this.#terms }
    this.#backend.put(CONF_KEY, encodeConf(this.#conf, trail.stored, moment))
  }

  /** Checks that Raft and the member records agree. In etcd they once diverged (#19557). */
  #checkMembers(): void {
    const { voters, learners, learnersNext } = this.#conf
    const listening = [...learners, ...learnersNext]
    const members = this.cluster.members()
    assert(
      voters.length + listening.length === members.length,
      'raft and the records have as many members',
    )
    for (const member of members) {
      const kind = hasVote(member) ? voters : listening
      assert(kind.includes(member.ID), 'raft and the records agree who votes')
    }
  }
}

/** Damage is local to this member, so it must stop the member instead of rejecting the request. */
function isRefusal(error: unknown): error is KeelsonError {
  return (
    (error instanceof MvccError ||
      error instanceof LeaseError ||
      error instanceof MembershipError ||
      error instanceof AuthError ||
      error instanceof ApplyError) &&
    error.code !== 'damaged'
  )
}

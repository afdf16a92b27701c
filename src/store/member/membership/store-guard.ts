import { errorText, haveParted, sleep, ThrottledLog } from '../../../base/index.ts'
import type { StoreIdentity, TermHistory, TermStart } from '../../../base/index.ts'
import { NOBODY } from '../../raft/core/index.ts'
import type { ForeignMember } from '../../raft/transport/index.ts'
import { findMember, hasRun, isSamePlace } from '../../state/membership/index.ts'
import type { MemberContext } from '../context.ts'
import { markDisplaced } from '../identity/displaced-marker.ts'
import { ForeignMembers } from '../identity/foreign-members.ts'
import { nameAtUpgrade } from '../identity/name-at-upgrade.ts'
import { withMove } from '../identity/identity-keeper.ts'
import { ANSWER_MS } from '../identity/question.ts'
import { findCluster } from './find-cluster.ts'
import type { Replication } from '../loop/replication.ts'

/** The pause between two attempts to give an upgraded store its identity. */
const NAMING_MS = 1_000

/** Keeps a running member apart from other stores, and tells its peers which store it is. */
export class StoreGuard {
  readonly #context: MemberContext
  readonly #replication: Replication
  readonly #foreign: ForeignMembers
  readonly #stopping = new AbortController()
  /** The terms with which this member last introduced itself. */
  #terms: readonly TermStart[]
  #moved: StoreIdentity | undefined
  #naming: Promise<void> | undefined
  #displacing: Promise<unknown> | undefined

  constructor(context: MemberContext, replication: Replication) {
    this.#context = context
    this.#replication = replication
    this.#foreign = new ForeignMembers(context.deps)
    this.#terms = context.storage.machine.termHistory.terms
  }

  /** See `Member.storeIdentity`. */
  get identity(): StoreIdentity | undefined {
    const { identity } = this.#context.identityKeeper
    const known = this.#moved ?? withMove(identity, this.#context.storage.machine.move.record)
    // Each call of a client that names its store reads this.
    if (known !== identity) this.#moved = known
    return known
  }

  /** See `MemberStatus.foreign`. */
  foreign(): readonly ForeignMember[] {
    const peers = this.#context.transport.peers()
    return this.#foreign.list(({ urls }, since) =>
      peers.some((peer) => (peer.lastActivity ?? 0) > since && isSamePlace(peer.urls, urls)),
    )
  }

  /** Gives an unnamed store its identity: at once if this member is alone, or else when it can. */
  async start(): Promise<void> {
    const { identity, identityKeeper, storage, transport } = this.#context
    if (identityKeeper.store !== 'unnamed') return
    const { voters } = storage.machine.confState
    const hasAll = storage.machine.appliedIndex === storage.raftLog.lastIndex()
    const isAlone = hasAll && voters.includes(identity.id) && transport.peers().length === 0
    if (isAlone) await this.#tryToName(true)
    else this.#naming = this.#nameUntilDone()
  }

  /** Called after each slice of applied entries. */
  applied(): void {
    const { terms } = this.#context.storage.machine.termHistory
    if (terms === this.#terms) return
    this.#terms = terms
    this.#context.transport.reintroduce()
  }

  /**
   * A leader must also have all that a peer has applied up to the leader's term. One that was
   * elected on older disks may not, and would wait for ever for that peer to accept its entries.
   */
  hasParted(theirs: TermHistory): boolean {
    const { machine, raftLog } = this.#context.storage
    if (haveParted(machine.termHistory, theirs)) return true
    const { commit, role, term } = this.#replication.loop.status
    if (role !== 'leader' || theirs.term > term || theirs.applied <= commit) return false
    return theirs.term === term || raftLog.term(theirs.applied) !== theirs.term
  }

  /** Answers a peer whose store has no identity yet. */
  answer(question: Uint8Array): Promise<Uint8Array> {
    return this.#context.identityKeeper.answer(question, (id) => {
      const record = this.#context.storage.machine.cluster.member(id)
      return record !== undefined && hasRun(record)
    })
  }

  /** Reports a foreign member, and finds out whether this member has taken a place in its store. */
  met(member: ForeignMember): void {
    // A caller that is unknown and names no address is no evidence of a store.
    const isKnown = this.#context.storage.machine.cluster.member(member.id) !== undefined
    if (!isKnown && !member.urls.some((url) => /^(http|unix)s?:/.test(url))) return
    this.#foreign.note(member)
    if (this.#displacing !== undefined || !this.#mayBeUsurper(member)) return
    this.#displacing = this.#yieldTo(member).then(
      () => (this.#displacing = undefined),
      (error: unknown) => this.#replication.fatal(error),
    )
  }

  /** Resolves when no write is in progress. */
  async stop(): Promise<void> {
    this.#stopping.abort()
    await Promise.all([this.#naming, this.#displacing])
  }

  /**
   * A caller that never was a member here shows that its store has grown without this member's
   * data. A store that a user has restored or recovered is meant to replace the caller's.
   */
  #mayBeUsurper({ id, why }: ForeignMember): boolean {
    const { cluster } = this.#context.storage.machine
    const isStranger = cluster.member(id) === undefined && !cluster.isRemoved(id)
    const isServing =
      this.#replication.loop.status.leader !== NOBODY && cluster.members().length > 0
    const isMeant = why === 'otherStore' && (this.identity?.ancestors.length ?? 0) > 0
    return isStranger && isServing && !isMeant
  }

  /** Throws if the caller's store has a quorum, and one of its members has run at this address. */
  async #yieldTo(caller: ForeignMember): Promise<void> {
    const { deps, identity, storage } = this.#context
    const found = await findCluster(deps, caller.urls, true, ANSWER_MS)
    const own = storage.machine.cluster.member(identity.id)
    if (found?.header?.memberId !== caller.id || own === undefined) return
    const replaced = findMember(found.members, own)
    if (replaced !== undefined && hasRun(replaced)) throw await markDisplaced(deps.disk, caller)
  }

  async #nameUntilDone(): Promise<void> {
    const { deps, identity, identityKeeper } = this.#context
    const { signal } = this.#stopping
    const failures = new ThrottledLog(deps.clock, deps.log)
    while (identityKeeper.store === 'unnamed' && !signal.aborted) {
      await this.#tryToName(this.#replication.loop.status.leader === identity.id).catch((error) => {
        failures.warn('cannot give the store an identity yet', { error: errorText(error) })
      })
      await sleep(deps.clock, NAMING_MS, signal).catch(() => {})
    }
  }

  async #tryToName(mayPropose: boolean): Promise<void> {
    const { deps, identityKeeper, storage, transport } = this.#context
    const { voters } = storage.machine.confState
    await nameAtUpgrade(identityKeeper, transport.peers(), voters, mayPropose)
    const { id } = identityKeeper.identity ?? {}
    if (id === undefined) return
    // Only now can the peers compare their histories with this member's.
    transport.reintroduce()
    deps.log.info('the store has got its identity', { 'store-id': id })
  }
}

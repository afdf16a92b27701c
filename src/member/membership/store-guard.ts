import { errorText, haveParted, sleep, ThrottledLog } from '../../base/index.ts'
import type { StoreIdentity, TermHistory, TermStart } from '../../base/index.ts'
import { NOBODY } from '../../raft/core/index.ts'
import type { ForeignMember } from '../../raft/transport/index.ts'
import { hasRun, isSamePlace } from '../../state/membership/index.ts'
import type { MemberContext } from '../context.ts'
import { markDisplaced } from '../identity/displaced-marker.ts'
import { ForeignMembers } from '../identity/foreign-members.ts'
import { nameAtUpgrade } from '../identity/name-at-upgrade.ts'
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
  #displacing: Promise<void> | undefined

  constructor(context: MemberContext, replication: Replication) {
    this.#context = context
    this.#replication = replication
    this.#foreign = new ForeignMembers(context.deps)
    this.#terms = context.storage.machine.termHistory.terms
  }

  /** See `Member.storeIdentity`. A store learns its parent only at the end of a move from etcd. */
  get identity(): StoreIdentity | undefined {
    const { identity } = this.#context.identityKeeper
    const move = this.#context.storage.machine.move.record
    if (identity?.origin !== 'founded' || move?.phase !== 'open') return identity
    const parent = { clusterId: move.source.padStart(16, '0'), revision: move.proof?.revision ?? 0 }
    return (this.#moved ??= { ...identity, origin: 'moved', ancestors: [parent] })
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
    const [theirTerm = Infinity] = theirs.terms.at(-1) ?? []
    if (role !== 'leader' || theirTerm > term || theirs.applied <= commit) return false
    return theirTerm === term || raftLog.term(theirs.applied) !== theirTerm
  }

  /** Answers a peer whose store has no identity yet. */
  answer(question: Uint8Array): Promise<Uint8Array> {
    return this.#context.identityKeeper.answer(question, (id) => {
      const record = this.#context.storage.machine.cluster.member(id)
      return record !== undefined && hasRun(record)
    })
  }

  /**
   * Reports a foreign member. Stops this member if it has taken a place in a store that works
   * without it: the caller is none of its own members, so that store had grown before this one
   * began.
   */
  met(member: ForeignMember): void {
    const { deps, storage } = this.#context
    this.#foreign.note(member)
    const { cluster } = storage.machine
    const isStranger = cluster.member(member.id) === undefined && !cluster.isRemoved(member.id)
    const isServing =
      this.#replication.loop.status.leader !== NOBODY && cluster.members().length > 0
    const isFounded = this.#context.identityKeeper.identity?.origin === 'founded'
    if (!member.claimsAddress || !isStranger || !isServing || !isFounded) return
    const fatal = (error: unknown): void => this.#replication.fatal(error)
    this.#displacing ??= markDisplaced(deps.disk, member).then(fatal, fatal)
  }

  /** Resolves when no write is in progress. */
  async stop(): Promise<void> {
    this.#stopping.abort()
    await Promise.all([this.#naming, this.#displacing])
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
    if (id !== undefined) deps.log.info('the store has got its identity', { 'store-id': id })
  }
}

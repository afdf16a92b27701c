import { printable, showId, sleep, ThrottledLog, type StoreLineage } from '../../../base/index.ts'
import type { Member as MemberRecord } from '../../../proto/index.ts'
import type { PeerAddress, PeerTransportHandlers } from '../../raft/transport/index.ts'
import { checkListed, hasRun, InitialClusterError } from '../../state/membership/index.ts'
import { refuseReturn, startedBefore } from '../../state/membership/index.ts'
import { MemberError } from '../api.ts'
import type { IdentityKeeper } from '../identity/identity-keeper.ts'
import { ANSWER_MS, type IdentityAnswer } from '../identity/question.ts'
import { findCluster, type FoundCluster } from '../membership/find-cluster.ts'
import type { MemberDeps, MemberOptions } from '../options.ts'

const QUORUM_MS = 5_000
const RETRY_MS = 200
/** Initial members rarely start at the same moment, so a shorter wait is not logged. */
const PATIENCE_MS = 3_000
/** The member with the lowest id proposes. It may not reach a quorum, so others do after this. */
const TURN_ROUNDS = 8
/** The most members outside the initial cluster that are asked because they have called. */
const CALLERS_MAX = 16

/** The members that begin a store together, on empty disks or from one backup. */
export interface Founders {
  readonly own: MemberRecord
  readonly others: readonly MemberRecord[]
  readonly lineage: StoreLineage
  /** Other members with this cluster id that expect a peer at this address. */
  readonly callers: readonly PeerAddress[]
}

/** A peer, and what it has answered in one round. */
type PeerReport = PeerAddress & Omit<IdentityAnswer, 'from' | 'birth'>

/**
 * Keeps a member that has never run out of Raft, until it is certain to be new and knows its store.
 * Its disk may be empty because it was lost, and then its vote could undo entries that it had
 * acknowledged.
 *
 * It founds a store if a quorum, itself included, is new, and no member that answers or calls has
 * data. It enters a running store if members of that store, enough for a quorum with it, have no
 * record that it has run. Until then a directory that was empty holds no member, and the next start
 * begins from scratch.
 */
export class BootstrapGate {
  readonly #deps: MemberDeps
  readonly #options: MemberOptions
  readonly #keeper: IdentityKeeper
  readonly #founders: Founders
  readonly #callers: Map<bigint, PeerAddress>
  /** The rounds in a row in which a quorum was new. */
  #roundsWithQuorum = 0
  /** Ends the pause between two rounds of questions early. */
  #news = new AbortController()

  constructor(
    deps: MemberDeps,
    options: MemberOptions,
    keeper: IdentityKeeper,
    founders: Founders,
  ) {
    this.#deps = deps
    this.#options = options
    this.#keeper = keeper
    this.#founders = founders
    this.#callers = new Map(founders.callers.map((caller) => [caller.id, caller]))
    keeper.onNews = () => this.#news.abort()
  }

  /** Whether `admit` has no peer to wait for. */
  get isAlone(): boolean {
    return this.#founders.others.length + this.#callers.size === 0
  }

  /** Wraps the handlers to hear of callers, and to describe no cluster until the gate opens. */
  guard(handlers: PeerTransportHandlers): PeerTransportHandlers {
    return {
      ...handlers,
      onForeign: (member) => {
        if (member.why !== 'undecided') return handlers.onForeign(member)
        if (this.#callers.has(member.id) || this.#callers.size >= CALLERS_MAX) return
        this.#callers.set(member.id, member)
        this.#news.abort()
      },
      onAsked: async (method, body) => {
        if (method === 'transport/join' && this.#keeper.store === 'undecided') {
          throw new MemberError('stopped', 'this member is still bootstrapping')
        }
        return handlers.onAsked(method, body)
      },
    }
  }

  /**
   * Resolves with true once this member may take part and its identity is stored, or with false if
   * `isOver` comes first. Throws InitialClusterError if it must not.
   */
  async admit(isOver: () => boolean): Promise<boolean> {
    const { clock, log } = this.#deps
    const warnings = new ThrottledLog(clock, log)
    const begun = clock.now()
    while (!isOver()) {
      this.#news = new AbortController()
      const reports = await this.#askAll()
      if (isOver()) break
      const isLate = clock.now() - begun >= PATIENCE_MS
      const awaited = await this.#advance(reports, isLate)
      if (awaited === undefined) return true
      if (isLate) {
        const members = this.#founders.others.map(({ name }) => name).join()
        const { objection } = this.#keeper
        warnings.warn(awaited, objection === undefined ? { members } : { members, objection })
      }
      await sleep(clock, RETRY_MS, this.#news.signal).catch(() => {})
    }
    return false
  }

  /** Gives this member its store if it can. Otherwise it says what it waits for. */
  async #advance(reports: readonly PeerReport[], isLate: boolean): Promise<string | undefined> {
    const clusterId = showId(this.#keeper.record.clusterId)
    const ours = reports.filter((report) => report.clusterId === clusterId)
    const running = ours.filter(({ phase }) => phase !== 'new')
    const silent = [...this.#callers.values()].filter(
      ({ id }) => !ours.some((one) => one.id === id),
    )
    if (running.length === 0 && silent.length > 0) {
      const urls = printable(silent.flatMap((caller) => caller.urls).join(', '))
      const text = `members of an older store have called from ${urls}, but do not answer`
      if (isLate && !this.#options.waitsForOtherCluster)
        throw new InitialClusterError('unreachable', text)
      return text
    }
    if (running.length > 0) {
      if (await this.#enter(running)) return undefined
      return 'this member has no data, but others have: waiting for a quorum of them'
    }
    if (await this.#found(ours)) return undefined
    const strangers = reports.filter((report) => !ours.includes(report))
    if (this.#isQuorum(this.#founders.others.length + 1 - strangers.length)) {
      return 'waiting for a quorum of the founding members'
    }
    if (!this.#options.waitsForOtherCluster) throw otherCluster(strangers)
    return 'the other founding members belong to another cluster: waiting until they are replaced'
  }

  /** Founds the store with the peers that are new too. */
  async #found(newcomers: readonly PeerReport[]): Promise<boolean> {
    const { own, others, lineage } = this.#founders
    const peers = newcomers.filter(({ id }) => others.some(({ ID }) => ID === id))
    this.#roundsWithQuorum = this.#isQuorum(peers.length + 1) ? this.#roundsWithQuorum + 1 : 0
    if (this.#roundsWithQuorum === 0) return false
    const objection = this.#keeper.objection ?? peers.find((peer) => peer.objection)?.objection
    if (objection !== undefined) throw new InitialClusterError('olderBackups', objection)
    const rank = peers.filter(({ id }) => id < own.ID).length
    if (this.#roundsWithQuorum <= rank * TURN_ROUNDS) return false
    const votes = peers.flatMap(({ vote }) => vote ?? [])
    if (await this.#keeper.agree(lineage, peers, others.length + 1, votes)) return true
    // Two proposers may outbid each other.
    await sleep(this.#deps.clock, this.#deps.random.below(RETRY_MS))
    return false
  }

  /** Enters the store of the peers that have data. */
  async #enter(running: readonly PeerReport[]): Promise<boolean> {
    const { own } = this.#founders
    if (running.some(({ phase }) => phase === 'lost')) throw startedBefore(own)
    if (new Set(running.flatMap(({ store }) => store?.id ?? [])).size > 1) return false
    const witness = running.find(({ phase }) => phase === 'founded') ?? (await this.#vouch(running))
    if (witness !== undefined) await this.#keeper.adopt(witness.store)
    return witness !== undefined
  }

  /** A list of members which proves that this member has never run. */
  async #vouch(running: readonly PeerReport[]): Promise<FoundCluster | undefined> {
    const { own } = this.#founders
    const asked = running.map(({ urls }) => findCluster(this.#deps, urls, false, ANSWER_MS))
    // A peer that knows of no started member has not applied its log yet.
    const lists = (await Promise.all(asked)).flatMap((list) =>
      list?.members.some(hasRun) ? list : [],
    )
    const [first] = lists
    if (first === undefined) return undefined
    if (2 * running.length > first.members.length) {
      const urls = running.flatMap((peer) => peer.urls)
      const found = await findCluster(this.#deps, urls, true, QUORUM_MS)
      if (found !== undefined) checkListed(found.members, own)
      return found
    }
    // The others need this member for a quorum, so their own records must do.
    for (const { members } of lists) refuseReturn(members, own)
    return 2 * (lists.length + 1) > first.members.length ? first : undefined
  }

  async #askAll(): Promise<readonly PeerReport[]> {
    const founders = this.#founders.others.map(({ ID, peerURLs }) => ({ id: ID, urls: peerURLs }))
    const callers = this.#callers.values().filter(({ id }) => !founders.some((f) => f.id === id))
    const reports = await Promise.all([...founders, ...callers].map((peer) => this.#ask(peer)))
    return reports.filter((report) => report !== undefined)
  }

  async #ask({ id, urls }: PeerAddress): Promise<PeerReport | undefined> {
    const answer = await this.#keeper.ask({ id, urls })
    if (answer !== 'olderRelease') return answer && { ...answer, id, urls }
    const header = (await findCluster(this.#deps, urls, false, ANSWER_MS))?.header
    return header && { id, urls, clusterId: showId(header.clusterId), phase: 'runs' }
  }

  #isQuorum(count: number): boolean {
    return 2 * count > this.#founders.others.length + 1
  }
}

function otherCluster(peers: readonly PeerReport[]): InitialClusterError {
  const urls = peers.flatMap((peer) => peer.urls).join(', ')
  const text = `the members at ${urls} belong to another cluster, so this member has no quorum`
  return new InitialClusterError('otherCluster', text)
}

import {
  EMPTY_BYTES,
  errorText,
  haveParted,
  NetworkError,
  sleep,
  type MemberDataDisk,
  type OrderedKeyValueDb,
  type TermHistory,
} from '../../../base/index.ts'
import { MembershipError, parseInitialCluster } from '../../state/membership/index.ts'
import { AlarmAction } from '../../../proto/index.ts'
import { NOBODY, type MemberId, type Message, type SnapshotMeta } from '../../raft/core/index.ts'
import { damageText, openRaftLog, type DurableLog } from '../../raft/log/index.ts'
import {
  createPeerTransport,
  type ForeignMember,
  type OwnStore,
  type PeerAddress,
  type PeerTransportHandlers,
  type PeerTransport,
} from '../../raft/transport/index.ts'
import { MemberError, type Caller, type ProposedRequest } from '../api.ts'
import { identityOf, type DataDirIdentity } from '../disk/data-dir.ts'
import { withStoppedMember } from '../disk/open-stopped.ts'
import { setAside } from '../disk/set-aside.ts'
import { ForeignMembers } from '../identity/foreign-members.ts'
import { readStoredHistory } from '../disk/stored-history.ts'
import { DIFFERS } from './divergence-check.ts'
import { findCluster } from '../membership/find-cluster.ts'
import { forgetCut, lossOfLoneMember, readCut } from '../disk/cut-marker.ts'
import { isDamage, reconcileWithVoteFile, LOG_PATH, openMember } from '../disk/open-member.ts'
import type { MemberOptions, MemberDeps } from '../options.ts'
import type { OwnMembership } from '../membership/own-membership.ts'
import { endOf, isNewer, type RaftVoteRecord } from '../disk/vote-file.ts'
import type { SnapshotTransfer } from '../loop/snapshot-transfer.ts'
import { freeStatePath, makeCurrent, type OpenedStateMachine } from '../disk/state.ts'
import { discardState, SnapshotRefused, receiveState } from '../disk/receive-state.ts'

/** Peer methods: send a state newer than this request, or send the current state. */
const RENEW = 'state/renew'
const COPY = 'state/copy'
const ASK_MS = 5_000
const RETRY_MS = 500
const NOBODY_LEFT = 'if the others are gone permanently, stop this member and use keelson recover'

/** What a member has lost. */
export interface DataLoss {
  readonly fault: Error
  /** Whether a readable log may be kept. False if the log may be incomplete without showing it. */
  readonly keepsLog: boolean
}

type SnapshotMessage = Extract<Message, { type: 'snapshot' }>

/** Which states a rebuilding member can accept. */
interface RebuildSnapshotCriteria {
  readonly method: typeof RENEW | typeof COPY
  /** The highest term that the member knows. */
  readonly term: number
  takes(state: SnapshotMeta): boolean
  /** What the member had applied. The state must continue each of these. */
  readonly histories?: readonly TermHistory[]
  /** The last committed entry up to `index`. Present only if the member's log is intact. */
  committedUpTo?(index: number): { readonly commit: number; readonly commitTerm: number }
}

/**
 * Restores a member's lost data from its peers. Meanwhile the member neither votes nor acknowledges
 * entries, because it does not know what it has forgotten.
 *
 * It accepts a state that includes an entry proposed after its request, and that has reached the
 * highest term it knew. Every entry that it had acknowledged, and that is or will be committed,
 * precedes that entry: in the same term because one leader appended both, and in a later term
 * because that leader was elected without this member. So the member has forgotten nothing, and
 * keeps its id. Its remaining data is not removed until then. Only a member of the same store is
 * asked, and only a state that continues this member's history is taken. Data that differs from the
 * majority's is set aside.
 *
 * If its log is intact, it has lost only committed state. Any state that the log continues from is
 * then enough, and no quorum is needed. So two of three members may lose their state.
 *
 * Throws `fault`, which describes the loss, if there is no peer to ask.
 */
export async function rebuildMember(
  deps: MemberDeps,
  options: MemberOptions,
  identity: DataDirIdentity,
  voteRecord: RaftVoteRecord | undefined,
  { fault, keepsLog }: DataLoss,
): Promise<void> {
  const { disk, log, network } = deps
  const { clusterId, memberId: self } = identity
  const urls = peerUrlsOf(options, voteRecord)
  const raftLog = keepsLog ? await openWholeLog(disk, voteRecord) : undefined
  await raftLog?.close()
  const wanted = raftLog === undefined ? stateToCome(voteRecord) : stateBefore(raftLog)
  const loss = urls.length === 0 ? (await readCut(disk))?.loss : undefined
  if (loss !== undefined) throw lossOfLoneMember(loss)
  if (wanted === undefined || urls.length === 0) throw fault
  log.warn('found damage that cannot be repaired locally: rebuilding from peers', {
    error: damageText(fault),
  })
  // The history of data that is set aside need not go on.
  const histories = fault.message === DIFFERS ? [] : await historiesLeft(disk, raftLog, voteRecord)
  const handlers = new RebuildPeerHandlers(deps, options, identity, { ...wanted, histories })
  const transport = createPeerTransport({
    network,
    self,
    clusterId,
    log,
    clock: deps.clock,
    handlers,
  })
  handlers.transport = transport
  try {
    await transport.serve(options.listenPeerUrls)
    const state = await askAll(deps, transport, handlers, identity, urls, wanted)
    const { appliedIndex: index, appliedTerm: term, confState: conf } = state.machine
    await state.backend.close()
    if (fault.message === DIFFERS) await setDifferingAside(deps, identity)
    await makeCurrent(disk, state)
    const snapshot = { index, term, conf }
    if (raftLog === undefined && voteRecord !== undefined) {
      if (!keepsLog || !(await isLogWhole(deps, voteRecord)))
        await replaceLog(disk, snapshot, voteRecord)
      await forgetCut(disk)
    }
    log.info("rebuilt from a peer's snapshot", { 'snapshot-index': index })
  } finally {
    await transport.close()
  }
}

/** What the remains of a member still say of the entries that it knew to be committed. */
async function historiesLeft(
  disk: MemberDataDisk,
  raftLog: DurableLog | undefined,
  voteRecord: RaftVoteRecord | undefined,
): Promise<readonly TermHistory[]> {
  const commit = raftLog?.hardState().commit ?? 0
  const positions = [
    voteRecord?.committed ?? [],
    { index: commit, term: raftLog?.term(commit) ?? 0 },
  ].flat()
  const histories: TermHistory[] = positions.map(({ index, term }) => ({
    applied: index,
    term,
    terms: [],
  }))
  for (const path of await disk.list('')) {
    if (path.startsWith('state-')) histories.push(await readStoredHistory(disk, path))
  }
  return histories
}

/** Data that only differs may be right, and may be the last copy of some writes. */
async function setDifferingAside(deps: MemberDeps, identity: DataDirIdentity): Promise<void> {
  const name = await withStoppedMember(deps.disk, identity, (member) => setAside(deps, member))
  const advice = `keelson recover DATA-DIR/member/${name} can use it; otherwise delete it`
  deps.log.warn(`set the differing data of this member aside: ${advice}`)
}

/** The peers' last known URLs, and those of the initial cluster. */
function peerUrlsOf(
  options: MemberOptions,
  voteRecord: RaftVoteRecord | undefined,
): readonly string[] {
  const own = new Set([...options.initialAdvertisePeerUrls, ...options.listenPeerUrls])
  const initial = parseInitialCluster(options.initialCluster)
  const others = initial.filter(({ name }) => name !== options.name)
  const urls = [...(voteRecord?.peerUrls ?? []), ...others.flatMap(({ peerURLs }) => peerURLs)]
  return [...new Set(urls)].filter((url) => !own.has(url))
}

/** Asks the peers in turn until one sends an acceptable state. */
async function askAll(
  deps: MemberDeps,
  transport: PeerTransport,
  handlers: RebuildPeerHandlers,
  identity: DataDirIdentity,
  urls: readonly string[],
  { method }: RebuildSnapshotCriteria,
): Promise<OpenedStateMachine> {
  const { clock, log } = deps
  const { memberId: self } = identity
  const needsQuorum = method === RENEW
  for (;;) {
    // Another cluster or store may be listening at these URLs by now.
    const found = await findCluster(deps, urls, needsQuorum, ASK_MS, identity)
    if (found === undefined) {
      const who = needsQuorum ? 'no quorum of the other members' : 'no other member'
      log.warn(`${who} answers yet: waiting for it; ${NOBODY_LEFT}`, { urls: urls.join() })
      await sleep(clock, RETRY_MS)
      continue
    }
    // Only a linearizable list proves removal: a lagging peer may not know this member yet.
    if (needsQuorum && !found.members.some(({ ID }) => ID === self)) handlers.onRemoved()
    const others = found.members.filter(({ ID }) => ID !== self)
    transport.setPeers(others.map(({ ID, peerURLs }): PeerAddress => ({ id: ID, urls: peerURLs })))
    for (const { ID } of others) {
      try {
        const state = await handlers.ask(ID)
        if (state !== undefined) return state
      } catch (error) {
        if (!(error instanceof NetworkError)) throw error
        log.info('a peer could not send a snapshot yet', {
          peer: ID.toString(16),
          error: errorText(error),
        })
      }
    }
    await sleep(clock, RETRY_MS)
  }
}

/** Opens the log if it holds everything that this member has acknowledged. */
async function openWholeLog(
  disk: MemberDataDisk,
  voteRecord: RaftVoteRecord | undefined,
): Promise<DurableLog | undefined> {
  let store: OrderedKeyValueDb | undefined
  try {
    store = await disk.open('log')
    const raftLog = await openRaftLog(store, { path: LOG_PATH, snapshot: () => undefined })
    // A missing log opens as empty, and the vote file of a new member may not reveal the loss.
    if (raftLog.hardState().term > 0) {
      await reconcileWithVoteFile(raftLog, voteRecord)
      return raftLog
    }
  } catch (error) {
    if (!isDamage(error)) throw error
  }
  await store?.close()
  return undefined
}

/** Accepts a state that is newer than the request and has reached the term known here. */
function stateToCome(voteRecord: RaftVoteRecord | undefined): RebuildSnapshotCriteria | undefined {
  if (voteRecord === undefined) return undefined
  const { term } = voteRecord
  return { method: RENEW, term, takes: (state) => state.term >= term }
}

/** Accepts a state that the log continues from, or that is newer than the whole log. */
function stateBefore(raftLog: DurableLog): RebuildSnapshotCriteria {
  const { term } = raftLog.hardState()
  const committed = Math.max(raftLog.hardState().commit, raftLog.firstIndex() - 1)
  const takes = (state: SnapshotMeta): boolean =>
    raftLog.term(state.index) === state.term || isNewer(state, endOf(raftLog))
  const committedUpTo = (index: number) => {
    const commit = Math.min(index, committed)
    return { commit, commitTerm: raftLog.term(commit) ?? 0 }
  }
  return { method: COPY, term, takes, committedUpTo }
}

/** Whether the log can be used with the new state. */
async function isLogWhole(deps: MemberDeps, voteRecord: RaftVoteRecord): Promise<boolean> {
  try {
    const { raftLog, state } = await openMember(deps, voteRecord, () => undefined, {
      mendsDisk: true,
      prefixQuotas: [],
    })
    await state.backend.close()
    await raftLog.close()
    return true
  } catch (error) {
    if (isDamage(error)) return false
    throw error
  }
}

/** Starts a new log after the new state, which covers all that the old log had acknowledged. */
async function replaceLog(
  disk: MemberDataDisk,
  snapshot: SnapshotMeta,
  voteRecord: RaftVoteRecord,
): Promise<void> {
  await disk.remove('log')
  const store = await disk.open('log')
  const raftLog = await openRaftLog(store, { path: LOG_PATH, snapshot: () => undefined })
  const isLater = snapshot.term > voteRecord.term
  const { term, vote } = isLater ? { term: snapshot.term, vote: NOBODY } : voteRecord
  const hardState = { term, vote, commit: snapshot.index }
  await raftLog.append([{ entries: [], hardState, snapshot, replies: [] }])
  await raftLog.close()
}

/** Handles peer traffic while the member is rebuilding. */
class RebuildPeerHandlers implements PeerTransportHandlers {
  transport: PeerTransport | undefined
  readonly #deps: MemberDeps
  readonly #options: MemberOptions
  readonly #self: MemberId
  readonly #store: OwnStore
  readonly #foreign: ForeignMembers
  readonly #wanted: RebuildSnapshotCriteria
  /** The peer that is being asked, and the state that it sent. */
  #asked: MemberId = NOBODY
  #received: OpenedStateMachine | undefined
  /** Only one state is stored at a time, even if an abandoned peer is still sending. */
  #storing = false
  #removed = false

  constructor(
    deps: MemberDeps,
    options: MemberOptions,
    identity: DataDirIdentity,
    wanted: RebuildSnapshotCriteria,
  ) {
    this.#deps = deps
    this.#options = options
    this.#self = identity.memberId
    this.#store = identityOf(identity) ?? 'unnamed'
    this.#foreign = new ForeignMembers(deps)
    this.#wanted = wanted
  }

  /** Returns the peer's state if acceptable. Rejects with a NetworkError if it sends none. */
  async ask(peer: MemberId): Promise<OpenedStateMachine | undefined> {
    if (this.#removed) {
      const text = 'the member has been permanently removed from the cluster'
      throw new MembershipError('removed', text)
    }
    this.#asked = peer
    try {
      await this.transport?.call(
        peer,
        this.#wanted.method,
        EMPTY_BYTES,
        new AbortController().signal,
      )
    } catch (error) {
      // The state may have arrived although the reply was lost.
      if (this.#received === undefined) throw error
    } finally {
      this.#asked = NOBODY
    }
    const state = this.#received
    this.#received = undefined
    return state
  }

  store(): OwnStore {
    return this.#store
  }

  hasParted(theirs: TermHistory): boolean {
    return this.#wanted.histories?.some((ours) => haveParted(ours, theirs)) === true
  }

  onForeign(member: ForeignMember): void {
    this.#foreign.note(member)
  }

  introduction(): { urls: readonly string[]; applied: number } {
    return { urls: this.#options.initialAdvertisePeerUrls, applied: 0 }
  }

  isRemoved(): boolean {
    return false
  }

  /** Accepts every sender, because the membership known here may be outdated. */
  hears(): boolean {
    return true
  }

  /**
   * Rejects a leader of an older term, as any member would. Otherwise that leader's commits could
   * not be told from the entries that this member forgot. With an intact log, it also tells a
   * pre-candidate what is committed, since the candidate's state may be behind the start of that
   * log.
   */
  onMessages(messages: readonly Message[]): void {
    const nothing = { index: 0, reject: false, hintIndex: 0, hintTerm: 0 }
    const { term: ours } = this.#wanted
    for (const message of messages) {
      const { from: to, term, type } = message
      const reply = { from: this.#self, to, term: ours }
      const committed =
        type === 'preVote' ? this.#wanted.committedUpTo?.(message.lastIndex) : undefined
      if (committed !== undefined) {
        this.transport?.send([{ type: 'preVoteReply', ...reply, reject: true, ...committed }])
      } else if ((type === 'heartbeat' || type === 'append') && term < ours) {
        this.transport?.send([{ type: 'appendReply', ...reply, ...nothing }])
      }
    }
  }

  onUnreachable(): void {}

  onGone(): void {}

  onUndelivered(): void {}

  onRemoved(): void {
    this.#removed = true
  }

  onAsked(): Promise<Uint8Array> {
    return Promise.reject(silent())
  }

  onCall(): Promise<Uint8Array> {
    return Promise.reject(silent())
  }

  async onSnapshot(message: SnapshotMessage, chunks: AsyncIterable<Uint8Array>): Promise<void> {
    // A snapshot that Raft sends unasked may be older than what this member has forgotten.
    const wanted = message.term === 0 && message.from === this.#asked
    if (!wanted || this.#received !== undefined || this.#storing) throw silent()
    if (!this.#wanted.takes(message.snapshot)) {
      throw new SnapshotRefused('stale', 'the snapshot is older than what this member knows')
    }
    const { disk } = this.#deps
    this.#storing = true
    const path = await freeStatePath(disk)
    const state = await receiveState(this.#deps, path, message.snapshot, chunks).finally(() => {
      this.#storing = false
    })
    const isTaken = message.from === this.#asked && !this.hasParted(state.machine.termHistory)
    if (isTaken) this.#received = state
    else await discardState(disk, state)
  }
}

function silent(): MemberError {
  return new MemberError('stopped', 'this member is rebuilding from its peers')
}

/** The member that serves a rebuild request. */
export interface RebuildDonorMember {
  readonly identity: { readonly id: MemberId }
  readonly snapshots: Pick<SnapshotTransfer, 'give'>
  snapshotMeta(): SnapshotMeta
  readonly membership: Pick<OwnMembership, 'isMember'>
  propose(request: ProposedRequest, caller: Caller): PromiseLike<unknown>
}

/** Answers a rebuilding peer; undefined for any other method. */
export function answerRebuild(
  source: RebuildDonorMember,
  to: MemberId,
  method: string,
): Promise<Uint8Array> | undefined {
  return method === RENEW || method === COPY ? giveState(source, to, method === RENEW) : undefined
}

async function giveState(
  source: RebuildDonorMember,
  to: MemberId,
  isToCome: boolean,
): Promise<Uint8Array> {
  // The entry's content is irrelevant. It only has to be proposed after the request.
  if (isToCome) await source.propose({ alarm: { action: AlarmAction.GET } }, { aborted: false })
  // A peer that is still unknown at this point is not a member.
  if (!source.membership.isMember(to))
    throw new MemberError('stopped', 'snapshots are sent only to members')
  const { id: from } = source.identity
  await source.snapshots.give({
    type: 'snapshot',
    from,
    to,
    term: 0,
    snapshot: source.snapshotMeta(),
  })
  return EMPTY_BYTES
}

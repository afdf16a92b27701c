import { DiskError, type MemberDataDisk } from '../../../base/index.ts'
import { hasVote } from '../../state/membership/index.ts'
import { createRaft, type RaftConfig, type SnapshotMeta } from '../../raft/core/index.ts'
import { DAMAGE_ADVICE, openRaftLog } from '../../raft/log/index.ts'
import { createPeerTransport } from '../../raft/transport/index.ts'
import { BootstrapGate, type Founders } from './bootstrap-gate.ts'
import { readBirthRecord } from '../identity/birth-record.ts'
import { refuseDisplaced } from '../identity/displaced-marker.ts'
import { IdentityKeeper } from '../identity/identity-keeper.ts'
import { identityOf, type DataDirIdentity } from '../disk/data-dir.ts'
import { clearUnfinished } from '../disk/unfinished.ts'
import { devicesOf, useReserve } from '../disk/disk-space.ts'
import { removeRebuildMarker, readRebuildMarker } from '../disk/rebuild-marker.ts'
import { bootstrapCluster, type StartingMember } from './bootstrap.ts'
import { joinCluster } from './join-cluster.ts'
import { LIMITS } from '../limits.ts'
import { lossOfLoneMember, readCut } from '../disk/cut-marker.ts'
import { membersAtEnd } from './members-at-end.ts'
import { isDamage, LOG_PATH, openMember, type OpenedRaftLogAndState } from '../disk/open-member.ts'
import type { MemberOptions, MemberDeps } from '../options.ts'
import { readVoteFile } from '../disk/vote-file.ts'
import { rebuildMember } from '../repair/rebuild-member.ts'
import { MemberStorage } from '../disk/member-storage.ts'
import { RunningMember } from '../running-member.ts'
import { reportFlawedFiles, reportMissingVoteFile } from '../repair/small-files.ts'
import { forceNewCluster, noteForced } from './force-new-cluster.ts'
import { readMember } from '../disk/migrations/format-4.ts'

/**
 * Opens the member on `deps.disk`, or bootstraps or joins a cluster, and starts it. Lost data is
 * first rebuilt from the peers, however long they need for a quorum. Resolves once the member is
 * listening for peers, before it has a leader.
 *
 * `onFatal` is called once if the member later cannot continue, with MembershipError `removed`
 * after its removal. If the error `isMendable`, a restart may repair it.
 *
 * Throws DataDirError, DiskError, InitialClusterError, or NetworkError if a port is taken, and
 * leaves nothing open.
 */
export async function startMember(
  deps: MemberDeps,
  options: MemberOptions,
  onFatal: (error: Error) => void,
): Promise<RunningMember> {
  if (options.mendsDisk) {
    for (const device of devicesOf(deps)) await useReserve(device)
    await reportFlawedFiles(deps)
  }
  const storedIdentity = await readMember(deps.disk)
  let starting: StartingMember =
    storedIdentity === undefined ? await initialise(deps, options) : { identity: storedIdentity }
  const running: { member?: RunningMember } = {}
  const snapshot = (): SnapshotMeta | undefined => running.member?.snapshotMeta()
  const opened = await openOrRebuild(deps, options, starting.identity, snapshot)
  try {
    if (storedIdentity !== undefined) {
      if (options.mendsDisk) await reportMissingVoteFile(deps.disk, deps.log, opened.raftLog)
      const identity = await forceNewCluster(deps, options, { ...opened, identity: storedIdentity })
      await refuseDisplaced(deps.disk)
      starting = { identity, founders: restoredFounders(identity, opened) }
    }
    running.member = await assemble(deps, options, starting, opened, onFatal)
    return running.member
  } catch (error) {
    // Closing may fail for the same reason.
    await Promise.allSettled([opened.raftLog.close(), opened.state.store.close()])
    throw error
  }
}

/** Begins a member in an empty directory. */
async function initialise(deps: MemberDeps, options: MemberOptions): Promise<StartingMember> {
  await clearUnfinished(deps.disk)
  // Record the flag now, so that one given from the first start on never takes effect.
  await noteForced(deps.disk, options)
  const begin = options.initialClusterState === 'existing' ? joinCluster : bootstrapCluster
  const store = await deps.disk.open('log')
  try {
    const raftLog = await openRaftLog(store, { path: LOG_PATH, snapshot: () => undefined })
    return await begin(deps, options, raftLog)
  } finally {
    await store.close()
  }
}

/** The members that were restored together, if they have not agreed on their identity yet. */
function restoredFounders(
  identity: DataDirIdentity,
  { state }: OpenedRaftLogAndState,
): Founders | undefined {
  const { memberId, store: lineage } = identity
  const { cluster } = state.machine
  const own = cluster.member(memberId)
  if (own === undefined || lineage === undefined || identityOf(identity)) return undefined
  const others = cluster.members().filter((member) => member !== own && hasVote(member))
  return { own, others, lineage, callers: [] }
}

async function openOrRebuild(
  deps: MemberDeps,
  options: MemberOptions,
  identity: DataDirIdentity,
  snapshot: () => SnapshotMeta | undefined,
): Promise<OpenedRaftLogAndState> {
  const voteRecord = await readVoteFile(deps.disk)
  let fault: Error | undefined = await readRebuildMarker(deps.disk)
  try {
    if (fault === undefined) return await openMember(deps, voteRecord, snapshot, options)
  } catch (error) {
    if (!isDamage(error) || !options.mendsDisk) throw error
    fault = error
  }
  deps.onDamage?.()
  // `openMember` may just have written the marker.
  const keepsLog = (await readRebuildMarker(deps.disk)) === undefined
  await rebuildMember(deps, options, identity, voteRecord, { fault, keepsLog })
  await removeRebuildMarker(deps.disk)
  return openMember(deps, voteRecord, snapshot, { ...options, mendsDisk: true })
}

async function assemble(
  deps: MemberDeps,
  options: MemberOptions,
  { founders, identity, objection }: StartingMember,
  { raftLog, state }: OpenedRaftLogAndState,
  onFatal: (error: Error) => void,
): Promise<RunningMember> {
  const { appliedIndex: applied, confState: conf } = state.machine
  const config = raftConfig(deps, options, identity.memberId)
  // A member that may have confirmed a read lease before it stopped must not campaign during it.
  const free = options.preVote && options.readMode !== 'lease'
  const advance = options.initialElectionTickAdvance && free
  const electionElapsed = advance ? config.electionTicks - 1 : 0
  const cut = await readCut(deps.disk)
  const isCut = cut !== undefined
  if (cut?.loss !== undefined) {
    if (isOnlyVoter(identity.memberId, { raftLog, state })) throw lossOfLoneMember(cut.loss)
    deps.log.warn(`${cut.loss}: check the disk`)
    deps.onDamage?.()
  }
  if (isCut) await checkVoteKnown(deps.disk, { raftLog, state })
  const start = { ...raftLog.start({ applied, conf }), electionElapsed, isCut }
  const raft = createRaft(config, raftLog, start)
  const transport = createPeerTransport({
    network: deps.network,
    clock: deps.clock,
    log: deps.log,
    self: identity.memberId,
    clusterId: identity.clusterId,
    // A getter, because the member needs the transport first. It exists before any peer connects.
    get handlers() {
      return handlers
    },
  })
  const birth = await readBirthRecord(deps.disk, deps.random)
  const identityKeeper = new IdentityKeeper(deps, identity, birth, objection)
  const context = {
    deps,
    options,
    identity: { id: identity.memberId, clusterId: identity.clusterId, name: options.name },
    identityKeeper,
    storage: new MemberStorage(deps.disk, raftLog, state),
    transport,
  }
  const member: RunningMember = new RunningMember(context, raft, onFatal)
  const gate = founders && new BootstrapGate(deps, options, identityKeeper, founders)
  const handlers = gate?.guard(member.peerEvents) ?? member.peerEvents
  try {
    await transport.serve(options.listenPeerUrls)
    const admitted = gate?.admit(() => member.membership.stopped) ?? Promise.resolve(true)
    const started = admitted.then((isIn) => (isIn ? member.start() : undefined))
    // Clients and status requests need not wait for the other founders.
    if (gate?.isAlone !== false) await started
    else started.catch((error: Error) => member.fail(error))
    return member
  } catch (error) {
    await transport.close()
    throw error
  }
}

function isOnlyVoter(self: bigint, { raftLog, state }: OpenedRaftLogAndState): boolean {
  const voters = [...membersAtEnd(raftLog, state.machine).members.values()].filter(hasVote)
  return voters.length === 1 && voters[0]?.ID === self
}

/** The lost tail of the log may have held the term and vote, so the vote file is required. */
async function checkVoteKnown(
  disk: MemberDataDisk,
  { raftLog, state }: OpenedRaftLogAndState,
): Promise<void> {
  const isAlone = membersAtEnd(raftLog, state.machine).members.size === 1
  if (isAlone || (await readVoteFile(disk)) !== undefined) return
  const what = `the log in ${LOG_PATH} has lost its end, and its vote file is unreadable`
  throw new DiskError('damaged', `${what}; ${DAMAGE_ADVICE}`)
}

function raftConfig(deps: MemberDeps, options: MemberOptions, id: bigint): RaftConfig {
  return {
    id,
    electionTicks: Math.max(2, Math.floor(options.electionMs / options.heartbeatMs)),
    heartbeatTicks: 1,
    preVote: options.preVote,
    checkQuorum: true,
    readMode: options.readMode,
    messageBytesMax: LIMITS.messageBytes,
    inflightMessagesMax: LIMITS.inflightMessages,
    inflightBytesMax: LIMITS.inflightBytes,
    uncommittedBytesMax: options.pendingBytesMax,
    committedBytesMax: LIMITS.committedBytes,
    random: deps.random,
  }
}

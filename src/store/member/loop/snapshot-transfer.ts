import { readStateMeta, STATE_META_KEYS } from '../../state/apply/index.ts'
import { assert, DiskError, DurationHistogram, errorText } from '../../../base/index.ts'
import { haveParted, loadRange, sleep } from '../../../base/index.ts'
import type { Message, RaftStorageWrite } from '../../raft/core/index.ts'
import type { PeerTransport } from '../../raft/transport/index.ts'
import { SNAPSHOT_BUCKETS } from '../metrics/buckets.ts'
import { isNoSpace } from '../disk/disk-space.ts'
import type { MemberContext } from '../context.ts'
import type { MemberStorage } from '../disk/member-storage.ts'
import type { MemberDeps } from '../options.ts'
import type { RaftPeerMetricsTracker } from '../metrics/peer-counts.ts'
import { SnapshotBackoff } from './snapshot-backoff.ts'
import { packRecords } from '../disk/snapshot-chunks.ts'
import { makeCurrent, nextStatePath, type OpenedStateMachine } from '../disk/state.ts'
import { discardState, SnapshotRefused, receiveState } from '../disk/receive-state.ts'

type SnapshotMessage = Extract<Message, { type: 'snapshot' }>

export interface RaftSnapshotTransferHost {
  /** Steps the message of a received snapshot into Raft, and performs the effects. */
  step(message: Message): void
  report(id: bigint, ok: boolean): void
  /** The member must switch to this state. */
  swapped(next: OpenedStateMachine): void
  /** A send failed because of this member's own disk or state. */
  sendFailed(fault: DiskError): void
}

/**
 * Catches up a follower whose entries have been truncated. The leader streams its pinned state. The
 * follower writes it to a new store, and switches to it once Raft accepts the snapshot.
 *
 * Writes continue at both ends meanwhile. The state sent may be newer than the one Raft named.
 */
export class SnapshotTransfer {
  /** The time to receive, store and load each snapshot. */
  readonly received = new DurationHistogram(SNAPSHOT_BUCKETS)
  readonly #deps: MemberDeps
  readonly #storage: MemberStorage
  readonly #transport: PeerTransport
  readonly #counts: RaftPeerMetricsTracker
  readonly #host: RaftSnapshotTransferHost
  readonly #sending = new Map<bigint, Promise<void>>()
  readonly #pauses = new SnapshotBackoff()
  #sends = new AbortController()
  #stopped = false
  #receiving: Promise<void> | undefined
  #received: OpenedStateMachine | undefined
  #installing = false
  /** The index of the newest snapshot that did not fit on the disk. */
  #unstored = 0
  /** Settles when the latest rewrite of `CURRENT` has finished. */
  #rewritten: Promise<unknown> = Promise.resolve()

  constructor(
    context: MemberContext,
    counts: RaftPeerMetricsTracker,
    host: RaftSnapshotTransferHost,
  ) {
    this.#deps = context.deps
    this.#storage = context.storage
    this.#transport = context.transport
    this.#counts = counts
    this.#host = host
  }

  /** Whether a received snapshot is being installed. */
  get applying(): boolean {
    return this.#installing
  }

  /** Whether the snapshot that this member needs does not fit on its disk, so it cannot serve. */
  get lacksSpace(): boolean {
    return this.#unstored > 0 && this.#unstored > this.#storage.machine.appliedIndex
  }

  /** Whether this member applies nothing until it has installed a snapshot. */
  get awaited(): boolean {
    return this.#receiving !== undefined || this.#installing || this.lacksSpace
  }

  /** Starts streaming the state to a follower, and reports the outcome to Raft. */
  send(message: SnapshotMessage): void {
    // Raft sends this follower nothing until it gets a report, so make it retry.
    if (this.#sending.has(message.to)) return this.#host.report(message.to, false)
    const sent = this.#sendCounted(message, this.#sends.signal)
    this.#sending.set(
      message.to,
      sent.finally(() => this.#sending.delete(message.to)),
    )
  }

  /** Streams the state to a peer that asked for it outside Raft. Rejects if the peer refuses. */
  async give(message: SnapshotMessage): Promise<void> {
    while (this.#sending.has(message.to)) await this.#sending.get(message.to)
    const given = this.#stream(message, this.#sends.signal)
    const ended = given.then(
      () => {},
      (error: unknown) => {
        if (error instanceof DiskError) this.#host.sendFailed(error)
      },
    )
    this.#sending.set(
      message.to,
      ended.finally(() => this.#sending.delete(message.to)),
    )
    return given
  }

  /** Receives a snapshot from the leader. Rejects if it is not needed or is incomplete. */
  async receive(message: SnapshotMessage, chunks: AsyncIterable<Uint8Array>): Promise<void> {
    const free = this.#receiving === undefined && this.#received === undefined
    if (!free || this.#stopped) throw busy()
    // Only applied entries can be compared with the snapshot's history.
    const { machine, raftLog } = this.#storage
    if (machine.appliedIndex < raftLog.hardState().commit) {
      throw new SnapshotRefused('busy', 'this member is still applying its own log')
    }
    this.#receiving = this.#take(message, chunks).finally(() => {
      this.#receiving = undefined
    })
    return this.#receiving
  }

  /** Makes the received state current. This must happen before the log drops what it covers. */
  async install(write: RaftStorageWrite): Promise<void> {
    const next = this.#received
    assert(next !== undefined, 'a state was received before raft takes it')
    assert(next.machine.appliedIndex === write.snapshot?.index, 'raft takes the received state')
    const old = this.#storage.state
    await old.backend.flush(false)
    await this.#rewritten
    await makeCurrent(this.#deps.disk, next)
    this.#host.swapped(next)
    this.#received = undefined
    this.#installing = false
    this.#deps.log.info('applied snapshot', { 'snapshot-index': next.machine.appliedIndex })
    // This member is a follower now, and any send in progress still reads the old state.
    await this.#endSends()
    await this.#discard(old)
  }

  /**
   * Rewrites `CURRENT`, unless an install is pending. The two must not overlap: a late rewrite
   * would name the old state, which the install removes.
   */
  async rewriteCurrent(): Promise<void> {
    if (this.#installing) return
    const written = makeCurrent(this.#deps.disk, this.#storage.state)
    this.#rewritten = Promise.allSettled([written])
    await written
  }

  /** Called when Raft has queued the write that installs the received snapshot. */
  wanted(): void {
    this.#installing = true
  }

  /** Refuses new snapshots and aborts the sends in progress. */
  stop(): void {
    this.#stopped = true
    this.#sends.abort()
  }

  /** Resolves when no transfer is running and only the current state is still open. */
  async close(): Promise<void> {
    this.stop()
    await this.#endSends()
    await this.#receiving?.catch(() => {
      // The sending peer gets this error.
    })
    // Do not remove it: after a fault, `CURRENT` may already name it.
    await this.#received?.backend.close()
    this.#received = undefined
  }

  async #endSends(): Promise<void> {
    this.#sends.abort()
    await Promise.all(this.#sending.values())
    this.#sends = new AbortController()
  }

  async #take(message: SnapshotMessage, chunks: AsyncIterable<Uint8Array>): Promise<void> {
    const state = await this.#storeCounted(message, chunks)
    // The introductions of the two members may not have shown this yet.
    if (haveParted(state.machine.termHistory, this.#storage.machine.termHistory)) {
      await this.#discard(state)
      throw new SnapshotRefused(
        'mismatch',
        'the snapshot lacks entries that this member has applied',
      )
    }
    this.#received = state
    this.#host.step(message)
    if (this.#installing) return
    this.#received = undefined
    await this.#discard(state)
    throw new SnapshotRefused('stale', 'the snapshot holds nothing new')
  }

  async #sendCounted(message: SnapshotMessage, signal: AbortSignal): Promise<void> {
    const { to } = message
    const { clock, log } = this.#deps
    const counts = this.#counts.sent(to)
    counts.inFlight += 1
    const begun = clock.now()
    try {
      await this.#stream(message, signal).finally(() => (counts.inFlight -= 1))
      counts.succeeded += 1
      counts.times.note(clock.now() - begun)
      this.#pauses.reset(to)
      this.#host.report(to, true)
    } catch (error) {
      counts.failed += 1
      log.warn('failed to send a snapshot', { to: to.toString(16), error: errorText(error) })
      const pauseMs = this.#pauses.after(to, error, clock.now() - begun)
      // Raft waits for the report, so delaying it is the backoff. Aborting the sends ends it.
      if (pauseMs > 0) await Promise.allSettled([sleep(clock, pauseMs, signal)])
      this.#host.report(to, false)
      // A peer's failure says nothing about this disk.
      if (error instanceof DiskError) this.#host.sendFailed(error)
    }
  }

  async #stream(message: SnapshotMessage, signal: AbortSignal): Promise<void> {
    const pinned = await this.#storage.state.backend.snapshot()
    try {
      const snapshot = readStateMeta(await loadRange(pinned, STATE_META_KEYS))
      this.#deps.log.info('sending database snapshot', {
        to: message.to.toString(16),
        'snapshot-index': snapshot.index,
      })
      await this.#transport.sendSnapshot({ ...message, snapshot }, packRecords(pinned), signal)
      this.#deps.log.info('sent database snapshot', { to: message.to.toString(16) })
    } finally {
      await pinned.close()
    }
  }

  async #storeCounted(
    message: SnapshotMessage,
    chunks: AsyncIterable<Uint8Array>,
  ): Promise<OpenedStateMachine> {
    const counts = this.#counts.received(message.from)
    counts.inFlight += 1
    const { clock } = this.#deps
    const begun = clock.now()
    try {
      const { machine, path } = this.#storage.state
      const prefixes = machine.store.prefixUsages.map(({ prefix }) => prefix)
      const next = nextStatePath(path)
      const state = await receiveState(this.#deps, next, message.snapshot, chunks, prefixes)
      counts.succeeded += 1
      const took = clock.now() - begun
      counts.times.note(took)
      this.received.note(took)
      return state
    } catch (error) {
      counts.failed += 1
      if (isNoSpace(error)) this.#noteUnstored(message.snapshot.index, error)
      throw error
    } finally {
      counts.inFlight -= 1
    }
  }

  #noteUnstored(index: number, { message: error }: DiskError): void {
    const text = "not enough disk space for the leader's snapshot: free some on this member's disk"
    if (!this.lacksSpace) this.#deps.log.error(text, { error })
    this.#unstored = Math.max(this.#unstored, index)
  }

  #discard(state: OpenedStateMachine): Promise<void> {
    return discardState(this.#deps.disk, state)
  }
}

function busy(): SnapshotRefused {
  return new SnapshotRefused('busy', 'another snapshot is being received')
}

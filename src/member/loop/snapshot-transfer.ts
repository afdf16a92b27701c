import { readStateMeta } from '../../state/apply/index.ts'
import { assert, DiskError, errorText, sleep } from '../../base/index.ts'
import type { Message, Write } from '../../raft/core/index.ts'
import type { PeerTransport } from '../../raft/transport/index.ts'
import { Durations, SNAPSHOT_BUCKETS } from '../metrics/durations.ts'
import { isNoSpace } from '../disk/disk-space.ts'
import type { MemberContext } from '../context.ts'
import type { MemberStorage } from '../disk/storage.ts'
import type { World } from '../options.ts'
import type { PeerCounts } from '../metrics/peer-counts.ts'
import { SnapshotBackoff } from './snapshot-backoff.ts'
import { packRecords } from './snapshot-chunks.ts'
import { makeCurrent, nextStatePath, type State } from '../disk/state.ts'
import { discardState, SnapshotRefused, receiveState } from '../disk/receive-state.ts'

type SnapshotMessage = Extract<Message, { type: 'snapshot' }>

export interface SnapshotTransferHost {
  /** Gives raft the message that a received state came with, and performs what follows. */
  step(message: Message): void
  report(id: bigint, ok: boolean): void
  /** The member's state is now this one. */
  swapped(next: State): void
  /** The state does not read, or the disk has failed. */
  sendFailed(fault: DiskError): void
}

/**
 * Brings a follower whose entries are truncated away up to date: the leader streams its pinned
 * state, the follower writes it to a store of its own, and swaps it in once raft says so.
 *
 * Writes go on at both ends meanwhile. The state that is sent may be newer than the one raft named.
 */
export class SnapshotTransfer {
  /** From the begin of each received state until it was stored and read. */
  readonly received = new Durations(SNAPSHOT_BUCKETS)
  readonly #world: World
  readonly #storage: MemberStorage
  readonly #transport: PeerTransport
  readonly #counts: PeerCounts
  readonly #host: SnapshotTransferHost
  readonly #sending = new Map<bigint, Promise<void>>()
  readonly #pauses = new SnapshotBackoff()
  #sends = new AbortController()
  #stopped = false
  #receiving: Promise<void> | undefined
  #received: State | undefined
  #installing = false
  /** The index of the newest state that the disk had no room for. */
  #unstored = 0
  /** Settles when `CURRENT` is not being written anew for the state that is in use. */
  #rewritten: Promise<unknown> = Promise.resolve()

  constructor(context: MemberContext, counts: PeerCounts, host: SnapshotTransferHost) {
    this.#world = context.world
    this.#storage = context.storage
    this.#transport = context.transport
    this.#counts = counts
    this.#host = host
  }

  /** Whether a received state is being swapped in. */
  get applying(): boolean {
    return this.#installing
  }

  /** Whether there is no room for the state that this member needs: callers would wait in vain. */
  get lacksSpace(): boolean {
    return this.#unstored > 0 && this.#unstored > this.#storage.machine.appliedIndex
  }

  /** Whether this member applies nothing until it has another state. */
  get awaited(): boolean {
    return this.#receiving !== undefined || this.#installing || this.lacksSpace
  }

  /** Starts to stream the state to the follower that raft names; tells raft how it ended. */
  send(message: SnapshotMessage): void {
    // Raft sends nothing else before it hears of this: it is to try again.
    if (this.#sending.has(message.to)) return this.#host.report(message.to, false)
    const sent = this.#sendCounted(message, this.#sends.signal)
    this.#sending.set(
      message.to,
      sent.finally(() => this.#sending.delete(message.to)),
    )
  }

  /**
   * Streams the state to a peer that asked for it itself, past raft; rejects where the peer does
   * not take it.
   */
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

  /** Takes a state that the leader streams; rejects when it is not wanted or not whole. */
  async receive(message: SnapshotMessage, chunks: AsyncIterable<Uint8Array>): Promise<void> {
    const free = this.#receiving === undefined && this.#received === undefined
    if (!free || this.#stopped) throw busy()
    this.#receiving = this.#take(message, chunks).finally(() => {
      this.#receiving = undefined
    })
    return this.#receiving
  }

  /** Raft takes the received state: it becomes current before the log forgets what it covers. */
  async install(write: Write): Promise<void> {
    const next = this.#received
    assert(next !== undefined, 'a state was received before raft takes it')
    assert(next.machine.appliedIndex === write.snapshot?.index, 'raft takes the received state')
    const old = this.#storage.state
    await old.backend.flush(false)
    await this.#rewritten
    await makeCurrent(this.#world.disk, next)
    this.#host.swapped(next)
    this.#received = undefined
    this.#installing = false
    this.#world.log.info('applied snapshot', { 'snapshot-index': next.machine.appliedIndex })
    // From here on this member leads no one, and what it still sends is read from the old state.
    await this.#endSends()
    await this.#discard(old)
  }

  /**
   * Writes `CURRENT` anew, unless an install is about to. The two never overlap: a copy that named
   * the old state after the new one would name what is removed.
   */
  async rewriteCurrent(): Promise<void> {
    if (this.#installing) return
    const written = makeCurrent(this.#world.disk, this.#storage.state)
    this.#rewritten = Promise.allSettled([written])
    await written
  }

  /** Called while raft's write with the snapshot is queued: the state will be wanted. */
  wanted(): void {
    this.#installing = true
  }

  /** Begins nothing more, and ends what is being sent. */
  stop(): void {
    this.#stopped = true
    this.#sends.abort()
  }

  /** Resolves when nothing is under way and no state but the member's own is open. */
  async close(): Promise<void> {
    this.stop()
    await this.#endSends()
    await this.#receiving?.catch(() => {
      // The peer that sends it hears of it.
    })
    // It is not removed: after a fault it may be the one that the next start takes for current.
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
    this.#received = state
    this.#host.step(message)
    if (this.#installing) return
    this.#received = undefined
    await this.#discard(state)
    throw new SnapshotRefused('stale', 'the snapshot holds nothing new')
  }

  async #sendCounted(message: SnapshotMessage, signal: AbortSignal): Promise<void> {
    const { to } = message
    const { clock, log } = this.#world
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
      // Raft waits for the report; the end of all sending cuts the pause short.
      if (pauseMs > 0) await Promise.allSettled([sleep(clock, pauseMs, signal)])
      this.#host.report(to, false)
      // A peer's failure is none of this disk's.
      if (error instanceof DiskError) this.#host.sendFailed(error)
    }
  }

  async #stream(message: SnapshotMessage, signal: AbortSignal): Promise<void> {
    const pinned = await this.#storage.state.backend.snapshot()
    try {
      const snapshot = readStateMeta((key) => pinned.get(key))
      this.#world.log.info('sending database snapshot', {
        to: message.to.toString(16),
        'snapshot-index': snapshot.index,
      })
      await this.#transport.sendSnapshot({ ...message, snapshot }, packRecords(pinned), signal)
      this.#world.log.info('sent database snapshot', { to: message.to.toString(16) })
    } finally {
      await pinned.close()
    }
  }

  async #storeCounted(message: SnapshotMessage, chunks: AsyncIterable<Uint8Array>): Promise<State> {
    const counts = this.#counts.received(message.from)
    counts.inFlight += 1
    const { clock } = this.#world
    const begun = clock.now()
    try {
      const { machine, path } = this.#storage.state
      const prefixes = machine.store.prefixUsages.map(({ prefix }) => prefix)
      const { disk } = this.#world
      const next = nextStatePath(path)
      const state = await receiveState(disk, next, message.snapshot, chunks, prefixes)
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
    const text = "no room for the leader's state beside this member's own: free some on its disk"
    if (!this.lacksSpace) this.#world.log.error(text, { error })
    this.#unstored = Math.max(this.#unstored, index)
  }

  #discard(state: State): Promise<void> {
    return discardState(this.#world.disk, state)
  }
}

function busy(): SnapshotRefused {
  return new SnapshotRefused('busy', 'another snapshot is being received')
}

import type { ClientPath, Clock, Random, Timer } from '../../../../base/index.ts'
import { Measure, TOO_MANY_REQUESTS, type Member, type OpenWatch } from '../../../member/index.ts'
import {
  keySpan,
  type Watcher,
  type WatchBatch,
  type WatchBatchSink,
} from '../../../state/mvcc/index.ts'
import {
  FilterType,
  type EncodedMessage,
  type Event,
  type Encodable,
  type Init,
  type ResponseHeader,
  type WatchCreateRequest,
  type WatchRequest,
  type WatchResponse,
} from '../../../../proto/index.ts'
import type { RpcCallContext, RpcError } from '../../../../rpc/index.ts'
import { areMany, joinReply, wireEvents } from './events.ts'
import { fragments } from './fragments.ts'
import { cancelReasonOf, type WatchPermission } from './permission.ts'
import { toRpcError } from '../../status.ts'
import type { WatchReplies, WorkTimes } from '../../work-times.ts'

/** What the watch service needs of its member. */
export type WatchServiceHost = Pick<
  Member,
  'identity' | 'load' | 'watchHub' | 'term' | 'leader' | 'onLeaderChange'
>

export interface WatchServiceOptions {
  readonly clock: Clock
  readonly random: Random
  /** The interval between progress notifications (10 minutes by default in etcd). */
  readonly progressNotifyMs: number
  /** etcd's max-request-bytes. */
  readonly requestBytesMax: number
  readonly electionMs: number
  /** Decides whether a caller may create a watch. Returns undefined if auth is off. */
  readonly permit?: (
    call: RpcCallContext,
    request: WatchCreateRequest,
  ) => Promise<WatchPermission> | undefined
  /** Records send durations, if set. */
  readonly workTimes?: WorkTimes | undefined
}

/** The watch ID of a refused create, and of a progress report for the whole stream. */
const NO_WATCH = -1
/** etcd's minimum progress interval. */
const PROGRESS_NOTIFY_MIN_MS = 100
/** What etcd allows a message beyond max-request-bytes. */
const MESSAGE_OVERHEAD_BYTES = 512 * 1024

/** One in this many deliveries is timed, because reading the clock would cost a tenth of each. */
const TIMED_DELIVERY = 17

const FIRST_KEY = Uint8Array.of(0)

const DUPLICATE_ID = 'mvcc: duplicate watch ID provided on the WatchStream'
const EMPTY_RANGE = 'mvcc: watcher range is empty'
const COMPACTED = 'etcdserver: mvcc: required revision has been compacted'
const OVER_LIMIT = cancelReasonOf(toRpcError(TOO_MANY_REQUESTS) as RpcError)

/**
 * One client's watch stream. While the client is not reading, the stream accepts no requests and
 * its watchers pause in the hub. It therefore buffers at most the sink's limit plus one batch.
 */
export class ServerWatchStream {
  readonly #member: WatchServiceHost
  readonly #options: WatchServiceOptions
  readonly #replies: WatchReplies
  readonly #watches = new Map<number, StreamWatcherSink>()
  #nextId = 0
  #deliveries = 0
  readonly #failed = Promise.withResolvers<never>()
  #drained: Promise<void> | undefined
  #closed = false
  #progressTimer: Timer | undefined

  constructor(member: WatchServiceHost, options: WatchServiceOptions, replies: WatchReplies) {
    this.#member = member
    this.#options = options
    this.#replies = replies
  }

  /** Whether the stream can send more. */
  get ready(): boolean {
    return this.#drained === undefined && !this.#closed
  }

  /** Rejects when the stream cannot continue. The client then resumes from its last revision. */
  get failed(): Promise<never> {
    return this.#failed.promise
  }

  /** Resolves when the stream can send more, or is closed. */
  async writable(): Promise<void> {
    while (this.#drained !== undefined) await this.#drained
  }

  /** Handles a request. As in etcd, an empty request is ignored. */
  handle(request: WatchRequest, permission: WatchPermission): void {
    if (this.#closed) return
    const { createRequest, cancelRequest, progressRequest } = request
    if (createRequest !== undefined) this.#create(createRequest, permission)
    else if (cancelRequest !== undefined) this.#cancel(cancelRequest.watchId)
    else if (progressRequest !== undefined) this.#reportProgress()
  }

  /** Cancels all watches. Nothing is sent afterwards. */
  close(): void {
    this.#closed = true
    this.#progressTimer?.cancel()
    for (const watch of this.#watches.values()) this.#end(watch)
    this.#watches.clear()
  }

  /**
   * Sends a watch's events, in fragments if it asked for them. A large batch is encoded in steps
   * between other work, and the stream accepts nothing else until it is sent.
   */
  sendEvents(watch: StreamWatcherSink, batch: WatchBatch): void {
    const { clock } = this.#options
    const since = ++this.#deliveries % TIMED_DELIVERY === 0 ? clock.now() : undefined
    const events = wireEvents(batch, watch.prevKv)
    if (events !== undefined) this.#sendEncoded(watch, batch, events)
    else this.#waitFor(this.#sendLater(watch, batch))
    if (since === undefined) return
    watch.load.account.add(Measure.busyMs, (clock.now() - since) * TIMED_DELIVERY)
  }

  async #sendLater(watch: StreamWatcherSink, batch: WatchBatch): Promise<void> {
    const pin = this.#member.watchHub.pinFrom(batch.events[0]?.modRevision ?? batch.revision)
    try {
      while (!this.#closed) {
        await new Promise<void>((resolve) => this.#options.clock.defer(resolve))
        const events = wireEvents(batch, watch.prevKv)
        if (events === undefined || this.#closed) continue
        this.#sendEncoded(watch, batch, events)
        break
      }
    } finally {
      pin.release()
    }
    if (!this.#closed) await this.#replies.drained()
  }

  #sendEncoded(
    watch: StreamWatcherSink,
    batch: WatchBatch,
    events: readonly EncodedMessage<Event>[],
  ): void {
    let bytes = 0
    for (const { start, end } of events) bytes += end - start
    watch.load.account.add(Measure.events, events.length)
    watch.load.account.add(Measure.sentBytes, bytes)
    const header = this.#header(batch.revision)
    const reply = { header, watchId: watch.id, events }
    const bytesMax = this.#options.requestBytesMax + MESSAGE_OVERHEAD_BYTES
    for (const part of watch.fragment ? fragments(reply, bytesMax) : [reply]) {
      if (areMany(events)) this.#sent(this.#replies.sendEncoded(joinReply(part)))
      else this.#send(part)
    }
  }

  /**
   * Reports that a watch was compacted. As in etcd, its ID stays taken until the client cancels.
   */
  sendCompacted(watch: StreamWatcherSink, compactRevision: number): void {
    this.#member.load.closeWatch(watch.load)
    // etcd leaves the revision out here, and gives no reason.
    this.#send({ header: this.#header(0), watchId: watch.id, canceled: true, compactRevision })
  }

  #create(request: WatchCreateRequest, permission: WatchPermission): void {
    if (request.startRevision < 0) return this.#refuse(COMPACTED)
    if ('refusal' in permission) return this.#refuse(permission.refusal)
    const span = keySpan(request.key.length > 0 ? request.key : FIRST_KEY, request.rangeEnd)
    if (span.to !== undefined && span.to <= span.from) return this.#refuse(EMPTY_RANGE)
    if (this.#watches.has(request.watchId) && request.watchId !== 0) {
      return this.#refuse(DUPLICATE_ID)
    }
    const load = this.#member.load.openWatch(permission.caller, span)
    if (load === undefined) return this.#refuse(OVER_LIMIT)
    const id = request.watchId !== 0 ? request.watchId : this.#freeId()
    this.#watches.set(id, this.#start(id, load, request))
    this.#send({ header: this.#header(this.#revision), watchId: id, created: true })
    if (request.progressNotify) this.#progressTimer ??= this.#nextNotification(this.#interval())
  }

  #start(id: number, load: OpenWatch, request: WatchCreateRequest): StreamWatcherSink {
    const { filters, startRevision } = request
    const without = {
      puts: filters.includes(FilterType.NOPUT),
      deletes: filters.includes(FilterType.NODELETE),
    }
    return new StreamWatcherSink(this, id, load, request, (sink) =>
      this.#member.watchHub.watch({ span: load.span, startRevision, without, sink }),
    )
  }

  #refuse(cancelReason: string): void {
    const header = this.#header(this.#revision)
    this.#send({ header, watchId: NO_WATCH, created: true, canceled: true, cancelReason })
  }

  #freeId(): number {
    while (this.#watches.has(this.#nextId)) this.#nextId += 1
    return this.#nextId++
  }

  #cancel(id: number): void {
    const watch = this.#watches.get(id)
    if (watch === undefined) return
    this.#end(watch)
    this.#watches.delete(id)
    this.#send({ header: this.#header(this.#revision), watchId: id, canceled: true })
  }

  #end({ watcher, load }: StreamWatcherSink): void {
    this.#member.watchHub.cancel(watcher)
    this.#member.load.closeWatch(load)
  }

  /** As in etcd, a progress request is answered only if every watch of the stream is synced. */
  #reportProgress(): void {
    const { watchHub } = this.#member
    const watchers = [...this.#watches.values()]
      .map(({ watcher }) => watcher)
      .filter(({ state }) => state !== 'ended')
    if (watchers.length === 0) return
    if (!watchers.every((watcher) => watchHub.isCurrent(watcher))) return
    this.#send({ header: this.#header(this.#revision), watchId: NO_WATCH })
  }

  #interval(): number {
    const interval = Math.max(this.#options.progressNotifyMs, PROGRESS_NOTIFY_MIN_MS)
    // Up to 10% jitter, as in etcd, so that streams opened together do not report together.
    return interval + this.#options.random.below(interval / 10)
  }

  #nextNotification(interval: number): Timer {
    return this.#options.clock.after(interval, () => {
      this.#progressTimer = this.#nextNotification(interval)
      for (const watch of this.#watches.values()) this.#notifyProgress(watch)
    })
  }

  #notifyProgress(watch: StreamWatcherSink): void {
    const due = watch.progressNotify && !watch.heard
    watch.heard = false
    // Skipped under backpressure, since the client is not reading anyway.
    if (!due || !this.ready || !this.#member.watchHub.isCurrent(watch.watcher)) return
    this.#send({ header: this.#header(this.#revision), watchId: watch.id })
  }

  get #revision(): number {
    return this.#member.watchHub.revision
  }

  #header(revision: number): Init<ResponseHeader> {
    const { clusterId, id } = this.#member.identity
    return { clusterId, memberId: id, revision, raftTerm: this.#member.term() }
  }

  #send(reply: Encodable<WatchResponse>): void {
    this.#sent(this.#replies.send(reply))
  }

  #sent(flows: boolean): void {
    if (!flows && this.#drained === undefined) this.#waitFor(this.#replies.drained())
  }

  /** Pauses the stream until `done` settles. */
  #waitFor(done: Promise<void>): void {
    // `done` can reject: it reads previous values, and a snapshot may replace the store.
    this.#drained = done.catch(this.#failed.reject).then(() => {
      this.#drained = undefined
      for (const { watcher } of this.#watches.values()) this.#member.watchHub.resume(watcher)
    })
  }
}

/** One watch of a stream, as the hub's sink. */
class StreamWatcherSink implements WatchBatchSink {
  readonly id: number
  readonly prevKv: boolean
  readonly fragment: boolean
  readonly progressNotify: boolean
  readonly load: OpenWatch
  readonly watcher: Watcher
  /** Whether events were sent since the last progress tick. */
  heard = false
  readonly #stream: ServerWatchStream

  constructor(
    stream: ServerWatchStream,
    id: number,
    load: OpenWatch,
    request: WatchCreateRequest,
    start: (sink: WatchBatchSink) => Watcher,
  ) {
    this.#stream = stream
    this.id = id
    this.prevKv = request.prevKv
    this.fragment = request.fragment
    this.progressNotify = request.progressNotify
    this.load = load
    this.watcher = load.watcher = start(this)
  }

  get client(): ClientPath {
    return this.load.account.connection.path
  }

  get ready(): boolean {
    return this.#stream.ready
  }

  deliver(batch: WatchBatch): void {
    this.heard = true
    this.#stream.sendEvents(this, batch)
  }

  compacted(revision: number): void {
    this.#stream.sendCompacted(this, revision)
  }
}

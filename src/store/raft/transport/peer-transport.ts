import {
  EMPTY_BYTES,
  NetworkError,
  showId,
  ThrottledLog,
  type RaftPeerHandler,
  type RaftPeerFrameSender,
} from '../../../base/index.ts'
import { codec, DecodeError, type Message as WireMessage } from '../../../proto/index.ts'
import type { MemberId, Message } from '../core/index.ts'
import { OPEN_CALLS } from './ask-cluster.ts'
import { TransportError } from './errors.ts'
import {
  decodeIntroduction,
  encodeIntroduction,
  urlsText,
  type PeerIntroduction,
} from './introduction.ts'
import { frameBytesMax, introducedMax } from './limits.ts'
import { farewellMethod, RaftPeer, probeMethod, READS_TAGS } from './raft-peer.ts'
import {
  decodeEnvelope,
  encodeEnvelope,
  encodeFrame,
  unpackMessages,
  type PeerHeader,
} from './peer-envelope.ts'
import { decodeMessage, encodeMessage, toWire } from './raft-wire.ts'
import { decodeSnapshot, encodeSnapshot } from './snapshot-stream.ts'
import { descendsFrom, isSameStore, tagOf } from './store-tag.ts'
import type { OwnStore, StoreTag } from './store-tag.ts'
import type {
  PeerAddress,
  RaftPeerLinkStatus,
  PeerTransport,
  PeerTransportOptions,
  PeerRefusalCounts,
  RaftSnapshotMessage,
} from './types.ts'

const wire = codec('raftpb.Message')
const snapshotMethod = 'transport/snapshot'

/** Creates a member's transport. It is idle until `serve` and `setPeers` are called. */
export function createPeerTransport(options: PeerTransportOptions): PeerTransport {
  return new RaftPeerTransport(options)
}

class RaftPeerTransport implements PeerTransport, RaftPeerHandler {
  readonly #options: PeerTransportOptions
  readonly #log: ThrottledLog
  readonly #peers = new Map<MemberId, RaftPeer>()
  /** Each peer's URLs according to this member's state, as `urlsText`. */
  readonly #recorded = new Map<MemberId, string>()
  /** Removed peers that are being notified of their removal. */
  readonly #leaving = new Set<RaftPeer>()
  /** Peers whose latest introduction shows other entries than this member has applied. */
  readonly #parted = new Set<MemberId>()
  /** The tag of `store`, which is kept because every frame needs it. */
  #tagged: { readonly store: OwnStore; readonly tag: StoreTag | undefined } | undefined
  readonly #refused = {
    malformed: 0,
    clusterMismatch: 0,
    otherStore: 0,
    partedHistory: 0,
    removedMember: 0,
    stranger: 0,
    wrongMember: 0,
  }
  #outbox = new Map<MemberId, Message[]>()
  #servers: { close(): Promise<void> }[] = []
  #closed = false

  constructor(options: PeerTransportOptions) {
    this.#options = options
    this.#log = new ThrottledLog(options.clock, options.log)
  }

  async serve(urls: readonly string[]): Promise<void> {
    this.#servers.push(await this.#options.network.serve(urls, this))
  }

  setPeers(peers: readonly PeerAddress[]): void {
    if (this.#closed) return
    for (const [id, peer] of this.#peers) {
      if (this.#options.handlers.isRemoved(id)) this.#dismiss(id, peer)
    }
    for (const { id, urls } of peers) {
      const place = urlsText(urls)
      if (this.#recorded.get(id) === place) continue
      this.#recorded.set(id, place)
      this.#reach({ id, urls })
    }
  }

  send(messages: readonly Message[]): void {
    if (this.#closed) return
    // Cheaper than `queueMicrotask`, which makes an async resource.
    if (this.#outbox.size === 0) void Promise.resolve().then(() => this.#flush())
    for (const message of messages) {
      const waiting = this.#outbox.get(message.to)
      if (waiting === undefined) this.#outbox.set(message.to, [message])
      else waiting.push(message)
    }
  }

  async call(
    to: MemberId,
    method: string,
    body: Uint8Array,
    signal: AbortSignal,
  ): Promise<Uint8Array> {
    return this.#peer(to).call(method, encodeEnvelope(this.#header(to), [body]), signal)
  }

  async sendSnapshot(
    message: RaftSnapshotMessage,
    chunks: AsyncIterable<Uint8Array>,
    signal: AbortSignal,
  ): Promise<void> {
    const head = encodeEnvelope(this.#header(message.to), [encodeMessage(message)])
    await this.#peer(message.to).upload(snapshotMethod, encodeSnapshot(head, chunks), signal)
  }

  reintroduce(): void {
    for (const peer of this.#peers.values()) peer.ask()
  }

  peers(): readonly RaftPeerLinkStatus[] {
    return Array.from(this.#peers.values(), (peer) => peer.status())
  }

  refused(): PeerRefusalCounts {
    return { ...this.#refused }
  }

  async close(): Promise<void> {
    this.#closed = true
    this.#outbox = new Map()
    for (const peer of [...this.#peers.values(), ...this.#leaving]) peer.close()
    await Promise.all(this.#servers.map((server) => server.close()))
  }

  onFrame(frame: Uint8Array, answer?: RaftPeerFrameSender): void {
    const messages = this.#decodeFrame(frame, answer)
    if (messages.length > 0 && !this.#closed) this.#options.handlers.onMessages(messages)
  }

  async onCall(method: string, body: Uint8Array, signal: AbortSignal): Promise<Uint8Array> {
    const { handlers } = this.#options
    const openCall = OPEN_CALLS.find((name) => name === method)
    if (openCall !== undefined) return handlers.onAsked(openCall, body)
    if (method === probeMethod) return this.#checked(() => this.#onProbe(body))
    const { header, payload } = this.#checked(() => this.#open(body))
    switch (method) {
      case farewellMethod:
        // The caller may run on a copy of an old data directory, so ask the known peers instead.
        this.reintroduce()
        return EMPTY_BYTES
      default:
        return handlers.onCall(header.from, method, payload, signal)
    }
  }

  async onUpload(
    method: string,
    records: AsyncIterable<Uint8Array>,
    signal: AbortSignal,
  ): Promise<Uint8Array> {
    const { head, chunks } = await decodeSnapshot(records)
    const message = this.#checked(() => {
      const decoded = decodeMessage(this.#open(head).payload)
      if (method === snapshotMethod && decoded.type === 'snapshot') return decoded
      throw new TransportError('malformed', 'a peer sent an upload that is not a snapshot')
    })
    await this.#options.handlers.onSnapshot(message, this.#counted(message.from, chunks), signal)
    return EMPTY_BYTES
  }

  async *#counted(
    from: MemberId,
    chunks: AsyncIterable<Uint8Array>,
  ): AsyncGenerator<Uint8Array, void, void> {
    for await (const chunk of chunks) {
      this.#peers.get(from)?.noteActivity(chunk.length)
      yield chunk
    }
  }

  #decodeFrame(frame: Uint8Array, answer: RaftPeerFrameSender | undefined): readonly Message[] {
    try {
      return this.#checked(() => {
        const { header, payload } = this.#open(frame, answer)
        if (payload.length === 0) this.#peers.get(header.from)?.noteConnected()
        return unpackMessages(payload).map(decodeMessage)
      })
    } catch (error) {
      // A frame has no reply: a rejected one is only counted and logged.
      if (error instanceof TransportError) return []
      throw error
    }
  }

  /** Judges a peer's introduction, which also a member that is refused sends. */
  #onProbe(body: Uint8Array): Uint8Array {
    const { handlers, self } = this.#options
    const { header, payload } = decodeEnvelope(body)
    const introduction = decodeIntroduction(payload)
    const { from: id } = header
    const { history, urls } = introduction
    const isOfCluster = header.cluster === this.#options.clusterId
    if (handlers.store() === 'undecided') {
      if (isOfCluster) handlers.onForeign({ id, urls, why: 'undecided' })
    } else if (!isOfCluster) {
      // A restore changes the cluster id, but not the members' ids.
      if (header.to === self) handlers.onForeign({ id, urls, why: 'otherStore' })
    } else if (!isSameStore(this.#tag(), header.store)) {
      if (!this.#isLeftBehind(header)) handlers.onForeign({ id, urls, why: 'otherStore' })
    } else if (history !== undefined && header.to === self && handlers.hasParted(history)) {
      this.#parted.add(id)
      handlers.onForeign({ id, urls, why: 'partedHistory' })
    } else this.#parted.delete(id)
    this.#open(body)
    this.#meet(id, introduction)
    return READS_TAGS
  }

  /** Whether the sender belongs to the store that a recovery has continued without it. */
  #isLeftBehind({ from, store }: PeerHeader): boolean {
    const { handlers } = this.#options
    return handlers.isRemoved(from) && descendsFrom(handlers.store(), store)
  }

  #checkCluster({ cluster, from }: PeerHeader): void {
    if (cluster === this.#options.clusterId) return
    const theirs = hex(cluster)
    const ours = hex(this.#options.clusterId)
    throw new TransportError(
      'clusterMismatch',
      `member ${hex(from)} belongs to cluster ${theirs}, this member to ${ours}: ` +
        'one of them runs on the data directory of another cluster',
    )
  }

  #checkStore(header: PeerHeader): void {
    const { from, store } = header
    if (this.#options.handlers.store() === 'undecided') {
      throw new TransportError('undecided', 'this member does not belong to a store yet')
    }
    const own = this.#tag()
    if (!isSameStore(own, store) && !this.#isLeftBehind(header)) {
      const text = `member ${hex(from)} belongs to ${storeName(store)}, this member to`
      throw new TransportError('otherStore', `${text} ${storeName(own)}`)
    }
    if (this.#parted.has(from)) {
      const text = `member ${hex(from)} has applied other entries than this member`
      throw new TransportError('partedHistory', text)
    }
  }

  /** Checks cluster, store, sender and recipient. Throws TransportError. */
  #open(
    bytes: Uint8Array,
    answer?: RaftPeerFrameSender,
  ): { readonly header: PeerHeader; readonly payload: Uint8Array } {
    const opened = decodeEnvelope(bytes)
    const { from, to } = opened.header
    this.#checkCluster(opened.header)
    this.#checkStore(opened.header)
    if (this.#options.handlers.isRemoved(from)) {
      throw new TransportError('removedMember', `member ${hex(from)} was removed from the cluster`)
    }
    if (to !== this.#options.self) {
      throw new TransportError(
        'wrongMember',
        `member ${hex(from)} expects member ${hex(to)} at this address`,
      )
    }
    if (!this.#options.handlers.hears(from)) {
      throw new TransportError('stranger', `${hex(from)} is not a known member of the cluster`)
    }
    this.#peers.get(from)?.noteActivity(bytes.length, answer)
    return opened
  }

  /** Runs `decode`; counts and logs what it rejects, and then throws TransportError. */
  #checked<T>(decode: () => T): T {
    try {
      return decode()
    } catch (error) {
      const refused =
        error instanceof DecodeError
          ? new TransportError('malformed', error.message, { cause: error })
          : error
      if (
        refused instanceof TransportError &&
        refused.code !== 'damaged' &&
        refused.code !== 'undecided'
      ) {
        this.#refused[refused.code] += 1
        this.#log.warn(`rejected a peer: ${refused.code}`, { error: refused.message })
      }
      throw refused
    }
  }

  /**
   * Handles a peer's introduction. This member's state may predate the peer or its change of URLs,
   * and cannot catch up until the peer is answered. A known peer's URLs are replaced only by those
   * that this member's state has, or by those of a newer state while the peer does not answer at
   * the old ones.
   */
  #meet(id: MemberId, { applied, urls }: PeerIntroduction): void {
    if (this.#closed || urls.length === 0) return
    const known = this.#peers.get(id)
    const isNews = applied > this.#options.handlers.introduction().applied
    const isRecorded = this.#recorded.get(id) === urlsText(urls)
    const isNew = known === undefined && this.#peers.size < this.#recorded.size + introducedMax
    if (isNew || isRecorded || (isNews && known?.answers === false)) this.#reach({ id, urls })
  }

  #reach(address: PeerAddress): void {
    const { id } = address
    const known = this.#peers.get(id)
    if (known?.isAt(address.urls) === true) return
    known?.close()
    const { network, clock, handlers } = this.#options
    const peer = new RaftPeer(address, {
      network,
      clock,
      onUnreachable: () => handlers.onUnreachable(id),
      onGone: () => handlers.onGone(id),
      onAccepted: () => this.#onAccepted(id),
      onRefused: (code) => this.#onRefused(address, code),
      onFrame: (frame) => this.onFrame(frame),
      probe: () => this.#probeOf(id),
    })
    this.#peers.set(id, peer)
  }

  #probeOf(to: MemberId): Uint8Array {
    const header = this.#header(to)
    const own = this.#options.handlers.introduction()
    const introduction = header.store === undefined ? { ...own, history: undefined } : own
    return encodeEnvelope(header, [encodeIntroduction(introduction)])
  }

  #dismiss(id: MemberId, peer: RaftPeer): void {
    const farewell = encodeEnvelope(this.#header(id), [])
    this.#peers.delete(id)
    this.#recorded.delete(id)
    this.#parted.delete(id)
    this.#leaving.add(peer)
    void peer.dismiss(farewell).then(() => this.#leaving.delete(peer))
  }

  #onAccepted(by: MemberId): void {
    // If the peer's own link is down, an empty frame makes it retry, and shows it a way back.
    this.#peers.get(by)?.post(encodeEnvelope(this.#header(by), []))
    // Start scripts, such as Bitnami's, wait for etcd's words here and in `#onRefused`.
    const fields = { 'remote-peer-id': hex(by) }
    this.#options.log.info('established TCP streaming connection with remote peer', fields)
  }

  #onRefused(address: PeerAddress, code: string): void {
    if (code === 'undecided') return
    const { id: by } = address
    if (code === 'otherStore' || code === 'partedHistory') {
      this.#options.handlers.onForeign({ ...address, why: code })
    }
    const error = code === 'clusterMismatch' ? { error: 'cluster ID mismatch' } : {}
    this.#log.warn('a peer refuses this member', { peer: hex(by), why: code, ...error }, code)
    if (code === 'removedMember') this.#options.handlers.onRemoved(by)
  }

  #flush(): void {
    const outbox = this.#outbox
    this.#outbox = new Map()
    for (const [to, messages] of outbox) this.#post(to, messages)
  }

  /** Posts the messages in as few frames as `frameBytesMax` allows. */
  #post(to: MemberId, messages: readonly Message[]): void {
    const frame: WireMessage[] = []
    let bytes = 0
    for (const message of messages) {
      const fields = toWire(message)
      const size = wire.size(fields)
      if (frame.length > 0 && bytes + size > frameBytesMax) break
      frame.push(fields)
      bytes += size
    }
    const sent = this.#peers.get(to)?.post(encodeFrame(this.#header(to), frame, bytes))
    if (sent !== true) this.#options.handlers.onUndelivered(messages.slice(0, frame.length))
    if (frame.length < messages.length) this.#post(to, messages.slice(frame.length))
  }

  #header(to: MemberId): PeerHeader {
    const tag = this.#tag()
    const isUnread = tag?.isUpgraded === true && this.#peers.get(to)?.readsTags === false
    const store = isUnread ? undefined : tag
    return { cluster: this.#options.clusterId, from: this.#options.self, to, store }
  }

  #tag(): StoreTag | undefined {
    const store = this.#options.handlers.store()
    if (this.#tagged?.store !== store) {
      this.#tagged = { store, tag: typeof store === 'string' ? undefined : tagOf(store) }
    }
    return this.#tagged.tag
  }

  #peer(id: MemberId): RaftPeer {
    const peer = this.#peers.get(id)
    if (peer !== undefined) return peer
    throw new NetworkError('unreachable', `member ${hex(id)} is not a peer of this one`)
  }
}

function hex(id: bigint): string {
  return id.toString(16)
}

function storeName(tag: StoreTag | undefined): string {
  return tag === undefined ? 'a store without an identity' : `store ${showId(tag.id)}`
}

import {
  bytesToLatin1,
  latin1ToBytes,
  NetworkError,
  sleep,
  ThrottledLog,
} from '../../base/index.ts'
import { refuseReturn, startedBefore } from '../../state/membership/index.ts'
import type { Member as MemberRecord } from '../../proto/index.ts'
import type { MemberId } from '../../raft/core/index.ts'
import type { PeerHandlers, PeerTransport } from '../../raft/transport/index.ts'
import { MemberError } from '../api.ts'
import { writeBootstrapRecord, type BootstrapRecord } from './bootstrap-record.ts'
import { writeIdentity, type DataDirIdentity } from '../disk/data-dir.ts'
import { findCluster } from './join-cluster.ts'
import type { World } from '../options.ts'

/** What a founding member asks the others. */
const ASK = 'member/new'
/** Who answers later is asked again, and not waited for. */
const ANSWER_MS = 1_000
const QUORUM_MS = 5_000
const RETRY_MS = 200
/** Founding members seldom start at the same moment: sooner it is nothing to speak of. */
const PATIENCE_MS = 3_000

/**
 * What a peer is to the founding member that asks: as `new` as that; one that has `founded` the
 * cluster with it, or with one whose data is `lost` since; or one that `runs`, and does not know.
 */
const STANDINGS = ['new', 'founded', 'lost', 'runs'] as const
type Standing = (typeof STANDINGS)[number]

/** Those who found a cluster: this member, and the others. */
export interface Founders {
  readonly own: MemberRecord
  readonly others: readonly MemberRecord[]
}

export interface BootstrapGateParts {
  readonly world: World
  readonly identity: DataDirIdentity
  /** Undefined where this member founds nothing, or was admitted in an earlier life. */
  readonly founders: Founders | undefined
  readonly birth: BootstrapRecord
  readonly transport: PeerTransport
}

/**
 * Keeps a member that founds its cluster from taking part before it is sure to be new. Its disk may
 * be empty since it was lost: then its vote could bring down what it has acknowledged.
 *
 * It is new if a quorum is, itself included, and nobody who answers has data: no cluster has begun
 * then, or a majority has no data. Or if the others have a quorum without it, and do not
 * know that it has run. Until then its directory is nobody's, and the next start begins anew.
 */
export class BootstrapGate {
  readonly #parts: BootstrapGateParts
  #isOpen: boolean
  #birth: BootstrapRecord
  /** Ends the pause between two rounds of questions. */
  #news = new AbortController()

  constructor(parts: BootstrapGateParts) {
    this.#parts = parts
    this.#isOpen = parts.founders === undefined
    this.#birth = parts.birth
  }

  /** The same handlers, but no state is taken until this member takes part. */
  guard(handlers: PeerHandlers): PeerHandlers {
    return {
      ...handlers,
      onSnapshot: async (message, chunks, signal) => {
        if (!this.#isOpen) throw new MemberError('stopped', 'this member takes no part yet')
        await handlers.onSnapshot(message, chunks, signal)
      },
      onCall: async (from, method, body, signal) =>
        method === ASK
          ? this.#answer(from, bytesToLatin1(body))
          : handlers.onCall(from, method, body, signal),
    }
  }

  /**
   * Resolves once this member may take part, and its directory says who it is; with false if it
   * `isOver` before. Throws `startedBefore` if it has lost its data.
   */
  async admit(isOver: () => boolean): Promise<boolean> {
    const { founders, transport, world } = this.#parts
    if (founders === undefined) return true
    const { others } = founders
    const warnings = new ThrottledLog(world.clock, world.log)
    const begun = world.clock.now()
    transport.setPeers(others.map(({ ID, peerURLs }) => ({ id: ID, urls: peerURLs })))
    while (!isOver()) {
      this.#news = new AbortController()
      const standings = await Promise.all(others.map(({ ID }) => this.#ask(ID)))
      if (await this.#isNew(founders, standings)) {
        if (!isOver()) await this.#open()
        return this.#isOpen
      }
      const who = standings.includes('runs')
        ? 'this member has no data, but others have: waiting for a quorum of them'
        : 'waiting for a quorum of the founding members'
      if (world.clock.now() - begun >= PATIENCE_MS) {
        warnings.warn(who, { members: others.map(({ name }) => name).join() })
      }
      await sleep(world.clock, RETRY_MS, this.#news.signal).catch(() => {})
    }
    return false
  }

  /** Who hears until the end that this member is new counts on being remembered. */
  async #open(): Promise<void> {
    const { disk } = this.#parts.world
    let written: BootstrapRecord | undefined
    while (written !== this.#birth) {
      written = this.#birth
      await writeBootstrapRecord(disk, written)
      await writeIdentity(disk, this.#parts.identity)
    }
    this.#isOpen = true
  }

  async #isNew(
    { others, own }: Founders,
    standings: readonly (Standing | undefined)[],
  ): Promise<boolean> {
    if (standings.includes('lost')) throw startedBefore(own)
    if (standings.includes('founded')) return true
    if (!standings.includes('runs')) return this.#birth.others.size + 1 > (others.length + 1) / 2
    const urls = others.flatMap(({ peerURLs }) => peerURLs)
    const found = await findCluster(this.#parts.world, urls, true, QUORUM_MS)
    if (found !== undefined) refuseReturn(found.members, own)
    return found !== undefined
  }

  /** Undefined for who does not answer, or is of another cluster. */
  async #ask(peer: MemberId): Promise<Standing | undefined> {
    const { transport, world } = this.#parts
    const limit = new AbortController()
    const timer = world.clock.after(ANSWER_MS, () => limit.abort())
    try {
      const question = latin1ToBytes(this.#birth.own)
      const answer = await transport.call(peer, ASK, question, limit.signal)
      const [standing, birth = ''] = bytesToLatin1(answer).split(' ')
      if (standing === 'new') this.#note(peer, birth)
      return STANDINGS.find((each) => each === standing)
    } catch (error) {
      if (!(error instanceof NetworkError)) throw error
      // Who refuses, for whatever other reason, is there and not new.
      const isThere = error.code === 'refused' && error.peerCode !== 'clusterMismatch'
      return isThere ? 'runs' : undefined
    } finally {
      timer.cancel()
    }
  }

  #answer(from: MemberId, birth: string): Uint8Array {
    if (!this.#isOpen) {
      this.#note(from, birth)
      return latin1ToBytes(`new ${this.#birth.own}`)
    }
    const known = this.#birth.others.get(from)
    const founded = known === birth ? 'founded' : 'lost'
    return latin1ToBytes(known === undefined ? 'runs' : founded)
  }

  /** Another is new, too. */
  #note(peer: MemberId, birth: string): void {
    const { others, own } = this.#birth
    if (others.get(peer) === birth) return
    this.#birth = { own, others: new Map([...others, [peer, birth]]) }
    this.#news.abort()
  }
}

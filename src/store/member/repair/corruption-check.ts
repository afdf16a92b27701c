import { errorText, NetworkError, sleep, type Clock, type Log } from '../../../base/index.ts'
import type { HistoryHash } from '../../state/mvcc/index.ts'
import { AlarmAction, AlarmType, codec, type HashKVResponse } from '../../../proto/index.ts'
import { MemberError, type ProposedRequest } from '../api.ts'

/** Peer methods that return the history hash: after catching up, or immediately. */
const SETTLED = 'hash/settled'
const PRESENT = 'hash/present'
/** How long the initial check tries to reach each peer. */
const REACH_MS = 2_000
const REACH_RETRY_MS = 100

const hashRequest = codec('etcdserverpb.HashKVRequest')
const hashReply = codec('etcdserverpb.HashKVResponse')

export interface CorruptionCheckHost {
  readonly self: bigint
  /** The other members. */
  peers(): readonly bigint[]
  /** The store's newest revision. */
  revision(): number
  hash(revision: number): Promise<HistoryHash>
  /** Resolves when all that is committed now is applied here. */
  caughtUp(): PromiseLike<void>
  ask(peer: bigint, method: string, body: Uint8Array): Promise<Uint8Array>
  propose(request: ProposedRequest): PromiseLike<unknown>
}

/** A member's hash at the compared revision, or an impossible revision count. */
export type CorruptionCheckHash = number | 'too few revisions' | 'too many revisions'

/**
 * Compares the members' history hashes at one revision. A member that differs from the majority
 * gets the CORRUPT alarm, which blocks all writes until an operator clears it.
 */
export class CorruptionCheck {
  readonly #clock: Clock
  readonly #log: Log
  readonly #host: CorruptionCheckHost

  constructor(clock: Clock, log: Log, host: CorruptionCheckHost) {
    this.#clock = clock
    this.#log = log
    this.#host = host
  }

  /**
   * Compares all members at `revision` (0 for the newest), on the leader. Returns how many peers
   * were compared. Peers that are down or have another compaction revision are skipped.
   */
  async run(revision: number): Promise<number> {
    const own = await this.#host.hash(revision)
    const peers = this.#host.peers()
    const findings = new Map<bigint, CorruptionCheckHash>([[this.#host.self, own.hash]])
    await Promise.all(
      peers.map(async (peer) => {
        const finding = await this.#lookAt(peer, own)
        if (finding !== undefined) findings.set(peer, finding)
      }),
    )
    const odd = divergentMembers(findings, peers.length + 1)
    if (odd.length > 0) await this.raise(odd, own)
    return findings.size - 1
  }

  /**
   * Compares this member's stored history with its peers' before it starts. As in etcd, throws
   * `corrupt` if a peer with the same compaction revision has another hash.
   */
  async atStart(): Promise<void> {
    const own = await this.#host.hash(0)
    const end = this.#clock.now() + REACH_MS
    const replies = await Promise.all(
      this.#host.peers().map((peer) => this.#reach(peer, own.revision, end)),
    )
    const differs = replies.some(
      (reply) => reply?.compactRevision === own.compactRevision && reply.hash !== own.hash,
    )
    if (differs) {
      const self = this.#host.self.toString(16)
      throw new MemberError('corrupt', `${self} found data inconsistency with peers`)
    }
    this.#log.info('initial corruption checking passed; no corruption', { revision: own.revision })
  }

  /** Answers a peer's hash request; undefined for any other method. */
  answer(method: string, body: Uint8Array): Promise<Uint8Array> | undefined {
    if (method !== SETTLED && method !== PRESENT) return undefined
    return this.#answer(hashRequest.decode(body).revision, method === SETTLED)
  }

  async #answer(revision: number, settled: boolean): Promise<Uint8Array> {
    if (settled) await this.#host.caughtUp()
    const { hash, compactRevision, revision: hashRevision } = await this.#host.hash(revision)
    const header = { revision: this.#host.revision() }
    return hashReply.encode({ header, hash, compactRevision, hashRevision })
  }

  /** Returns undefined if the peer cannot be compared. */
  async #lookAt(peer: bigint, own: HistoryHash): Promise<CorruptionCheckHash | undefined> {
    try {
      const reply = await this.#ask(peer, SETTLED, own.revision)
      // After this, everything that the peer had applied when it answered is applied here too.
      await this.#host.caughtUp()
      if ((reply.header?.revision ?? 0) > this.#host.revision()) return 'too many revisions'
      return reply.compactRevision === own.compactRevision ? reply.hash : undefined
    } catch (error) {
      // The peer has applied the entries that produced this revision, yet does not have it.
      if (peerCode(error) === 'futureRevision') return 'too few revisions'
      const fields = { peer: peer.toString(16), error: errorText(error) }
      this.#log.warn("skipped a peer's hash", fields)
      return undefined
    }
  }

  /** Raises the alarm for these members; id 0 stands for the whole cluster. */
  async raise(
    odd: readonly bigint[],
    { compactRevision, revision }: Pick<HistoryHash, 'compactRevision' | 'revision'>,
  ): Promise<void> {
    const members = odd.map((id) => id.toString(16))
    this.#log.error('found data inconsistency with peers', { members, revision, compactRevision })
    for (const memberID of odd) {
      const alarm = { action: AlarmAction.ACTIVATE, alarm: AlarmType.CORRUPT, memberID }
      await this.#host.propose({ alarm })
    }
  }

  /** Returns undefined if the peer does not answer in time, or refuses the revision. */
  async #reach(peer: bigint, revision: number, end: number): Promise<HashKVResponse | undefined> {
    for (;;) {
      try {
        return await this.#ask(peer, PRESENT, revision)
      } catch (error) {
        if (peerCode(error) !== undefined || this.#clock.now() >= end) return undefined
      }
      await sleep(this.#clock, REACH_RETRY_MS)
    }
  }

  async #ask(peer: bigint, method: string, revision: number): Promise<HashKVResponse> {
    return hashReply.decode(await this.#host.ask(peer, method, hashRequest.encode({ revision })))
  }
}

/**
 * The members whose finding differs from the majority of all members. Without such a majority it
 * returns id 0, which stands for the whole cluster, as in etcd.
 */
export function divergentMembers(
  findings: ReadonlyMap<bigint, CorruptionCheckHash>,
  members: number,
): readonly bigint[] {
  const counts = new Map<CorruptionCheckHash, number>()
  for (const finding of findings.values()) counts.set(finding, (counts.get(finding) ?? 0) + 1)
  if (counts.size === 1) return []
  const common = [...counts].find(([, count]) => count > members / 2)?.[0]
  if (common === undefined) return [0n]
  return [...findings].filter(([, finding]) => finding !== common).map(([id]) => id)
}

function peerCode(error: unknown): string | undefined {
  return error instanceof NetworkError ? error.peerCode : undefined
}

import { errorText, NetworkError, sleep, type Clock, type Log } from '../../base/index.ts'
import type { HistoryHash } from '../../state/mvcc/index.ts'
import { AlarmAction, AlarmType, codec, type HashKVResponse } from '../../proto/index.ts'
import { MemberError, type ProposedRequest } from '../api.ts'

/** What a member asks another: the hash of its history, once it has caught up or as it is. */
const SETTLED = 'hash/settled'
const PRESENT = 'hash/present'
/** At start, peers are given so long to be reached. */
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

/** What a member has at the compared revision: its hash, or that it cannot be there by rights. */
export type Finding = number | 'too few revisions' | 'too many revisions'

/**
 * Compares the members' history by its hash at one revision. Who differs from the majority gets the
 * alarm CORRUPT, which ends all writing until somebody has looked.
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
   * The leader compares all members at `revision`, 0 for the newest. Answers how many peers could
   * be compared: who is down is not, nor who has compacted more or less by now.
   */
  async run(revision: number): Promise<number> {
    const own = await this.#host.hash(revision)
    const peers = this.#host.peers()
    const findings = new Map<bigint, Finding>([[this.#host.self, own.hash]])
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
   * Compares what this member was left with before it takes part. Throws `corrupt` when a peer that
   * has compacted alike has another hash (etcd).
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

  /** Answers a peer; undefined when it asks for something else. */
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

  /** Undefined for who cannot be compared. */
  async #lookAt(peer: bigint, own: HistoryHash): Promise<Finding | undefined> {
    try {
      const reply = await this.#ask(peer, SETTLED, own.revision)
      // Whatever the peer had applied when it answered is applied here then.
      await this.#host.caughtUp()
      if ((reply.header?.revision ?? 0) > this.#host.revision()) return 'too many revisions'
      return reply.compactRevision === own.compactRevision ? reply.hash : undefined
    } catch (error) {
      // It has applied all that made the revision here, and still does not know it.
      if (peerCode(error) === 'futureRevision') return 'too few revisions'
      const fields = { peer: peer.toString(16), error: errorText(error) }
      this.#log.warn("skipped a peer's hash", fields)
      return undefined
    }
  }

  /** Raises the alarm for those members, 0 for the whole cluster. */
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

  /** Undefined for who does not answer in time, or not at that revision. */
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
 * Who has something else than the majority of all members; 0, which stands for the whole cluster,
 * where there is no such majority (etcd).
 */
export function divergentMembers(
  findings: ReadonlyMap<bigint, Finding>,
  members: number,
): readonly bigint[] {
  const counts = new Map<Finding, number>()
  for (const finding of findings.values()) counts.set(finding, (counts.get(finding) ?? 0) + 1)
  if (counts.size === 1) return []
  const common = [...counts].find(([, count]) => count > members / 2)?.[0]
  if (common === undefined) return [0n]
  return [...findings].filter(([, finding]) => finding !== common).map(([id]) => id)
}

function peerCode(error: unknown): string | undefined {
  return error instanceof NetworkError ? error.peerCode : undefined
}

import { decodeJson, encodeJson, showId } from '../../../base/index.ts'
import type { Random, StoreIdentity, StoreLineage } from '../../../base/index.ts'
import { TransportError, type OwnStore, type PeerAddress } from '../../raft/transport/index.ts'
import type { EtcdMoveRecord } from '../../state/apply/index.ts'
import { identityOf, writeIdentity, type DataDirIdentity } from '../disk/data-dir.ts'
import type { MemberDeps } from '../options.ts'
import { nextBallot, tryBallot, voteOn, type IdProposal, type IdVote } from './agreement.ts'
import { writeBirthRecord, type BirthRecord } from './birth-record.ts'
import { askIdentity, type IdentityAnswer, type IdentityQuestion } from './question.ts'

const HEX_ID = /^[\da-f]{16}$/

/** A new identity with this lineage. */
export function drawIdentity(random: Random, lineage: StoreLineage): StoreIdentity {
  return { ...lineage, id: showId(random.next64() || 1n) }
}

/** A store that follows an etcd is founded empty, and gets its parent when the move has ended. */
export function withMove(
  identity: StoreIdentity | undefined,
  move: EtcdMoveRecord | undefined,
): StoreIdentity | undefined {
  if (identity?.origin !== 'founded' || move?.phase !== 'open') return identity
  const parent = { clusterId: move.source.padStart(16, '0'), revision: move.proof?.revision ?? 0 }
  return { ...identity, origin: 'moved', ancestors: [parent] }
}

/**
 * Knows which store a member belongs to. While that has no identity, it takes part in the members'
 * agreement on one.
 */
export class IdentityKeeper {
  /** Why this member founds no store, if there is a reason. */
  readonly objection: string | undefined
  /** Called when a peer that is new too has asked for the first time. */
  onNews: () => void = () => {}
  readonly #deps: MemberDeps
  #record: DataDirIdentity
  #store: OwnStore
  #birth: BirthRecord
  /** The record that the disk is known to have. */
  #savedBirth: BirthRecord | undefined

  constructor(deps: MemberDeps, record: DataDirIdentity, birth: BirthRecord, objection?: string) {
    this.#deps = deps
    this.#record = record
    this.#birth = birth
    this.#store = identityOf(record) ?? (record.store === undefined ? 'unnamed' : 'undecided')
    this.objection = objection
  }

  get store(): OwnStore {
    return this.#store
  }

  get identity(): StoreIdentity | undefined {
    return typeof this.#store === 'string' ? undefined : this.#store
  }

  /** What `member.json` holds. */
  get record(): DataDirIdentity {
    return this.#record
  }

  /** Asks a peer about its store. */
  async ask(
    { id, urls }: PeerAddress,
    proposal?: IdProposal,
  ): Promise<IdentityAnswer | 'olderRelease' | undefined> {
    // The peer remembers the token, so it must survive a crash.
    await this.#saveBirth()
    const birth = this.#store === 'undecided' ? this.#birth.own : undefined
    const answer = await askIdentity(this.#deps, urls, { ...this.#ids(), birth, proposal })
    if (typeof answer !== 'object' || answer.clusterId !== this.#ids().clusterId) return answer
    // Two URLs may lead to one member, whose vote must not count twice.
    if (answer.phase === 'new' && answer.from !== showId(id)) return undefined
    if (answer.phase === 'new') this.#noteNew(id, answer.birth)
    return answer
  }

  /** Answers `ask`. `hasRun` says whether this member's state knows that a member has run. */
  async answer(body: Uint8Array, hasRun: (id: bigint) => boolean): Promise<Uint8Array> {
    const {
      clusterId,
      from = '',
      birth,
      proposal,
    }: Partial<IdentityQuestion> = {
      ...decodeJson(body),
    }
    if (!HEX_ID.test(from) || !HEX_ID.test(proposal?.id ?? from)) {
      throw new TransportError('stranger', 'the question has no valid ids')
    }
    const asker = BigInt(`0x${from}`)
    const isOurs = clusterId === this.#ids().clusterId
    // A new member and one with data never agree with each other.
    const isAlike = isOurs && this.#store === (birth === undefined ? 'unnamed' : 'undecided')
    if (isAlike && birth !== undefined && this.#noteNew(asker, birth)) this.onNews()
    const answer: IdentityAnswer = {
      ...this.#ids(),
      phase: this.#phaseFor(asker, birth, hasRun(asker)),
      birth: this.#birth.own,
      store: this.identity,
      vote: isAlike && this.objection === undefined ? await this.#vote(proposal) : undefined,
      objection: this.objection,
    }
    return encodeJson(answer)
  }

  /**
   * Tries once to agree on an identity among `voters` members, and adopts it. It asks `peers`,
   * whose latest `votes` are known. Resolves with whether that has succeeded.
   */
  async agree(
    lineage: StoreLineage,
    peers: readonly PeerAddress[],
    voters: number,
    votes: readonly IdVote[],
  ): Promise<boolean> {
    const poll = async (proposal: IdProposal): Promise<readonly IdVote[]> => {
      const own = await this.#vote(proposal)
      const answers = await Promise.all(peers.map((peer) => this.ask(peer, proposal)))
      return [own, ...answers.flatMap((each) => (typeof each === 'object' && each.vote) || [])]
    }
    const fresh = drawIdentity(this.#deps.random, lineage).id
    const ballot = nextBallot([this.#birth.vote, ...votes], this.#ids().from)
    const id = voters === 1 ? fresh : await tryBallot(ballot, fresh, voters, poll)
    if (id !== undefined) await this.adopt({ ...lineage, id })
    return id !== undefined
  }

  /**
   * Makes this member one of `store` for good. Undefined stands for a store without an identity.
   */
  async adopt(store: StoreIdentity | undefined): Promise<void> {
    const record = { ...this.#record, store }
    // Every peer that was told "new" must be remembered, also one that asks during these writes.
    do {
      if (this.#birth.others.size > 0) await this.#saveBirth()
      await writeIdentity(this.#deps.disk, record)
    } while (this.#birth.others.size > 0 && this.#savedBirth !== this.#birth)
    this.#record = record
    this.#store = store ?? 'unnamed'
  }

  #phaseFor(asker: bigint, birth: string | undefined, hasRun: boolean): IdentityAnswer['phase'] {
    if (this.#store === 'undecided') return 'new'
    const known = this.#birth.others.get(asker)
    if (hasRun || (known !== undefined && known !== birth)) return 'lost'
    return known === undefined ? 'runs' : 'founded'
  }

  async #vote(proposal: IdProposal | undefined): Promise<IdVote> {
    if (proposal !== undefined) {
      this.#birth = { ...this.#birth, vote: voteOn(this.#birth.vote, proposal) }
    }
    const { vote } = this.#birth
    await this.#saveBirth()
    return vote
  }

  /** Returns whether the token is news. */
  #noteNew(peer: bigint, birth: string): boolean {
    const { others } = this.#birth
    if (this.#store !== 'undecided' || others.get(peer) === birth) return false
    this.#birth = { ...this.#birth, others: new Map([...others, [peer, birth]]) }
    return true
  }

  async #saveBirth(): Promise<void> {
    const birth = this.#birth
    if (this.#savedBirth === birth) return
    await writeBirthRecord(this.#deps.disk, birth)
    this.#savedBirth = birth
  }

  #ids(): Pick<IdentityQuestion, 'clusterId' | 'from'> {
    return { clusterId: showId(this.#record.clusterId), from: showId(this.#record.memberId) }
  }
}

import type { Random } from '../../../../src/base/index.ts'
import type {
  ConfChange,
  Entry,
  Message,
  RaftProposal,
} from '../../../../src/store/raft/core/index.ts'

/** What the messages of a {@link MessageMaker} name. */
export interface MessageNumbers {
  /** A term or an index. */
  readonly count: () => number
  readonly id: () => bigint
}

/** Raft's messages of every kind, whether or not a member would send them. */
export class MessageMaker {
  readonly #random: Random
  readonly #count: () => number
  readonly #id: () => bigint

  constructor(random: Random, { count, id }: MessageNumbers) {
    this.#random = random
    this.#count = count
    this.#id = id
  }

  message(): Message {
    return this.#pick(this.#makers)()
  }

  change(): ConfChange {
    const transition = this.#pick(['auto', 'joint', 'explicit'] as const)
    const type = () => this.#pick(['addVoter', 'addLearner', 'remove', 'update'] as const)
    return { transition, steps: this.#list(() => ({ type: type() as 'remove', id: this.#id() })) }
  }

  readonly #makers: readonly (() => Message)[] = [
    () => this.#vote('vote'),
    () => this.#vote('preVote'),
    () => ({ type: 'voteReply', ...this.#envelope(), reject: this.#flag(), ...this.#known() }),
    () => ({ type: 'preVoteReply', ...this.#envelope(), reject: this.#flag(), ...this.#known() }),
    () => ({
      type: 'voteReply',
      ...this.#envelope(),
      reject: false,
      unsure: true,
      ...this.#known(),
    }),
    () => this.#append(),
    () => {
      const hint = { hintIndex: this.#count(), hintTerm: this.#count() }
      const index = this.#count()
      return { type: 'appendReply', ...this.#envelope(), index, reject: this.#flag(), ...hint }
    },
    () => {
      const commit = this.#count()
      const round = this.#count()
      return { type: 'heartbeat', ...this.#envelope(), commit, round }
    },
    () => ({ type: 'heartbeatReply', ...this.#envelope(), round: this.#count() }),
    () => {
      const voters = { voters: this.#ids(), votersOutgoing: this.#ids() }
      const learners = { learners: this.#ids(), learnersNext: this.#ids() }
      const conf = { ...voters, ...learners, autoLeave: this.#flag() }
      const snapshot = { index: this.#count(), term: this.#count(), conf }
      return { type: 'snapshot', ...this.#envelope(), snapshot }
    },
    () => ({ type: 'timeoutNow', ...this.#envelope() }),
    () => ({ type: 'transferLeader', ...this.#envelope(), transferee: this.#id() }),
    () => ({ type: 'propose', ...this.#envelope(), entries: this.#list(() => this.#proposal()) }),
    () => ({ type: 'readIndex', ...this.#envelope(), readId: this.#count() }),
    () => {
      const readId = this.#count()
      const index = this.#count()
      return { type: 'readIndexReply', ...this.#envelope(), readId, index }
    },
  ]

  #append(): Message {
    const prevIndex = this.#count()
    const entries: Entry[] = this.#list(() => this.#proposal()).map((item, at) => {
      return { ...item, index: prevIndex + 1 + at, term: this.#count() }
    })
    const place = { prevIndex, prevTerm: this.#count(), commit: this.#count() }
    return { type: 'append', ...this.#envelope(), ...place, entries, quiet: this.#flag() }
  }

  #vote(type: 'vote' | 'preVote'): Message {
    const place = { lastIndex: this.#count(), lastTerm: this.#count(), ...this.#known() }
    return { type, ...this.#envelope(), ...place, transfer: this.#flag() }
  }

  #envelope() {
    return { from: this.#id(), to: this.#id(), term: this.#count() }
  }

  #known() {
    return { commit: this.#count(), commitTerm: this.#count() }
  }

  #proposal(): RaftProposal {
    const data = this.#bytes(30)
    if (this.#random.below(3) > 0) return { type: 'normal', data }
    return { type: 'conf', change: this.change(), data }
  }

  #ids(): readonly bigint[] {
    return this.#list(this.#id)
  }

  #list<T>(make: () => T): T[] {
    return Array.from({ length: this.#random.below(4) }, make)
  }

  #bytes(most: number): Uint8Array {
    return Uint8Array.from({ length: this.#random.below(most) }, () => this.#random.below(256))
  }

  #flag(): boolean {
    return this.#random.below(2) === 0
  }

  #pick<T>(from: readonly T[]): T {
    return from[this.#random.below(from.length)] as T
  }
}

/** Parts for `encodeEnvelope`: any bytes, each with its length before it, as in a frame. */
export function packMessages(messages: readonly Uint8Array[]): readonly Uint8Array[] {
  return messages.flatMap((message) => {
    const length = Buffer.alloc(4)
    length.writeUInt32BE(message.length)
    return [length, message]
  })
}

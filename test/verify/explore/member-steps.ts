// Runs the real core. A step of a member depends only on that member's state and on its input, so
// each runs once, however many states of the cluster contain it.
import { errorText, InvariantError } from '../../../src/base/index.ts'
import { LostLogError, type Message } from '../../../src/store/raft/core/index.ts'
import { lastIndex } from '../../../src/store/raft/core/log.ts'
import type { RaftScript } from '../../store/raft/core/raft-script.ts'
import type { Member } from '../../store/raft/core/raft-world.ts'
import { getOrAdd } from './collections.ts'
import { copyMember } from './copy-member.ts'
import { viewOf, Violation, type ViewChange } from './rules.ts'
import { DEFAULT_BOUNDS, type Action, type Bounds, type Scope } from './scope.ts'
import { Numbering, type Renaming } from './state-key.ts'
import { SUBJECTS, type SubjectName } from './subjects.ts'

/** One state of one member. Equal states are the same object. */
export interface MemberState {
  readonly member: Member
  /** The number of this state under each renaming. */
  readonly numbers: readonly number[]
  readonly steps: Map<Input, Step | Violation | 'impossible' | 'outOfBounds'>
}

/** Equal messages are the same object. */
export interface SentMessage {
  readonly message: Message
  /** The position of its receiver among the members. */
  readonly receiver: number
  /** Its bit in a set of messages, under each renaming. */
  readonly bits: readonly bigint[]
}

export type Input = SentMessage | Action

export interface Step {
  readonly after: MemberState
  readonly sent: readonly SentMessage[]
  /** Undefined if the rules would see no difference. Equal changes are the same object. */
  readonly change: ViewChange | undefined
  readonly isRestart: boolean
}

export class MemberSteps {
  /** How many different steps have shown each subject. */
  readonly reached = new Map<SubjectName, number>()
  readonly #script: RaftScript
  readonly #renamings: readonly Renaming[]
  readonly #bounds: Bounds
  readonly #stateNumbers: Numbering
  readonly #messageNumbers = new Numbering()
  readonly #changeNumbers = new Numbering()
  readonly #states = new Map<number, MemberState>()
  readonly #messages = new Map<number, SentMessage>()
  readonly #changes = new Map<number, ViewChange>()
  readonly #viewNumbers = new Map<MemberState, number>()

  /** `script` has run the scope's set-up. */
  constructor(scope: Scope, script: RaftScript, renamings: readonly Renaming[]) {
    this.#script = script
    this.#renamings = renamings
    this.#bounds = { ...DEFAULT_BOUNDS, ...scope.bounds }
    this.#stateNumbers = new Numbering(fieldsWithoutEffect(scope, script.world.member(1n)))
  }

  get memberStates(): number {
    return this.#states.size
  }

  stateOf(member: Member): MemberState {
    const number = this.#stateNumbers.of(member)
    return getOrAdd(this.#states, number, () => {
      const renamed = this.#renamings.slice(1).map((each) => this.#stateNumbers.of(member, each))
      return { member, numbers: [number, ...renamed], steps: new Map() }
    })
  }

  messageOf(message: Message): SentMessage {
    return getOrAdd(this.#messages, this.#messageNumbers.of(message), () => {
      const numbers = this.#renamings.map((each) => this.#messageNumbers.of(message, each))
      const bits = numbers.map((number) => 1n << BigInt(number))
      return { message, receiver: Number(message.to) - 1, bits }
    })
  }

  take(state: MemberState, input: Input): Step | Violation | 'impossible' | 'outOfBounds' {
    let step = state.steps.get(input)
    if (step === undefined) state.steps.set(input, (step = this.#run(state, input)))
    return step
  }

  #run(state: MemberState, input: Input): Step | Violation | 'impossible' | 'outOfBounds' {
    const before = state.member
    const received = 'message' in input ? input.message : undefined
    const commands = 'commands' in input ? input.commands(before) : []
    if (received === undefined && commands.length === 0) return 'impossible'

    const { world } = this.#script
    const member = copyMember(before)
    world.members.set(member.id, member)
    world.messages = []
    world.everSent = []
    world.answers = []
    try {
      if (received !== undefined) world.deliver(received)
      for (const command of commands) this.#script.run(command)
    } catch (error) {
      if (!(error instanceof InvariantError || error instanceof LostLogError)) throw error
      return new Violation("the core's own assertions", `${member.id} throws: ${errorText(error)}`)
    } finally {
      world.takeLines()
    }
    if (exceeds(member, this.#bounds)) return 'outOfBounds'

    const { messages: sent, answers } = world
    for (const [name, isShown] of Object.entries(SUBJECTS)) {
      if (!isShown({ before, after: member, received, sent, answers })) continue
      this.reached.set(name as SubjectName, (this.reached.get(name as SubjectName) ?? 0) + 1)
    }
    const after = this.stateOf(member)
    const startedRead = 'readId' in input ? input.readId : undefined
    const isVisible =
      this.#viewNumber(after) !== this.#viewNumber(state) ||
      startedRead !== undefined ||
      answers.length > 0
    return {
      after,
      sent: sent.map((message) => this.messageOf(message)),
      change: isVisible
        ? this.#changeOf({ after: viewOf(member), startedRead, answers })
        : undefined,
      isRestart: member.lives > before.lives,
    }
  }

  #viewNumber(state: MemberState): number {
    return getOrAdd(this.#viewNumbers, state, () => this.#changeNumbers.of(viewOf(state.member)))
  }

  #changeOf(change: ViewChange): ViewChange {
    return getOrAdd(this.#changes, this.#changeNumbers.of(change), () => change)
  }
}

function exceeds({ node, writes }: Member, bounds: Bounds): boolean {
  const peers = Math.max(1, node.members.length - 1)
  const messages = Math.ceil((node.outbox.length + node.promises.length) / peers)
  const queued = Math.max(writes.length, messages, node.reads.waiting.length)
  return (
    lastIndex(node.log) > bounds.lastIndex ||
    node.reads.round > bounds.round ||
    queued > bounds.queued
  )
}

/** All other fields of a member tell states apart, including those that the core may get later. */
function fieldsWithoutEffect({ isTimed, actions }: Scope, { node }: Member): string[] {
  const hasReads = actions.some(({ readId }) => readId !== undefined)
  const constantOrDerived = ['config', 'reader', 'raft', 'shown']
  // No scope limits the bytes in flight or the uncommitted ones.
  const flowControl = ['inflights', 'uncommitted']
  const timers = isTimed ? [] : ['ticks', 'time', 'tick', 'electionTimeout']
  const quorumCheck = node.config.checkQuorum ? [] : ['recentActive']
  const reads = hasReads ? [] : ['lives', 'nextWireId', 'heard']
  return [constantOrDerived, flowControl, timers, quorumCheck, reads].flat()
}

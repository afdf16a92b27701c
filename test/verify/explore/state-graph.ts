// The states of a cluster within a scope, and the moves between them.
//
// The network is the set of all messages that were ever sent. Any of them may arrive at any time,
// any number of times or never, which covers every loss, duplicate and reordering.
import type { Message } from '../../../src/store/raft/core/index.ts'
import { RaftScript } from '../../store/raft/core/raft-script.ts'
import { itemAt } from './collections.ts'
import { MemberSteps, type Input, type MemberState, type SentMessage } from './member-steps.ts'
import { Observer, type Observation } from './observer.ts'
import { brokenPromise, judge, NO_HISTORY, viewOf, Violation, type History } from './rules.ts'
import { hostActions, type Action, type Scope } from './scope.ts'
import { renamingsOf, type Renaming } from './state-key.ts'

export interface ClusterState {
  /** By id, from 1 on. */
  readonly members: readonly MemberState[]
  readonly observation: Observation
  readonly messages: readonly SentMessage[]
  /** The same messages as a set of bits, under each renaming. */
  readonly messageSets: readonly bigint[]
  /** One bit for each time that a limited action may still happen. */
  readonly budget: number
}

/** One input for one member, or for several at once. */
export interface Move {
  readonly input: Input
  /** Positions among the members. */
  readonly at: readonly number[]
  /** The bits of the budget that pay for it. A free move has none. */
  readonly cost: number
}

export class StateGraph {
  readonly renamings: readonly Renaming[]
  readonly steps: MemberSteps
  readonly start: ClusterState
  readonly #observer: Observer
  /** A restart must keep these promises too, also those that are no longer in flight. */
  readonly #sentInSetUp: readonly Message[]
  readonly #actionMoves: readonly Move[]
  readonly #deliveries = new Map<SentMessage, Move>()

  constructor(scope: Scope) {
    const script = new RaftScript()
    const { history, sent } = runSetUp(script, scope.setUp)
    this.#sentInSetUp = sent
    const members = [...script.world.members.values()]
    const ids = members.map(({ id }) => Number(id))
    assertSymmetric(scope)
    this.renamings = renamingsOf(members.length, scope.interchangeable ?? [])
    this.steps = new MemberSteps(scope, script, this.renamings)
    this.#observer = new Observer(this.renamings)
    this.#actionMoves = movesOf([...scope.actions, ...hostActions(ids)])
    const silent: ClusterState = {
      members: members.map((member) => this.steps.stateOf(member)),
      observation: this.#observer.observationOf(history, members.map(viewOf)),
      messages: [],
      messageSets: this.renamings.map(() => 0n),
      budget: this.#actionMoves.reduce((budget, { cost }) => budget | cost, 0),
    }
    const inFlight = script.world.messages.map((message) => this.steps.messageOf(message))
    this.start = withMessages(silent, inFlight)
  }

  moves({ messages, budget }: ClusterState): Move[] {
    const affordable = this.#actionMoves.filter(({ cost }) => cost === 0 || (budget & cost) !== 0)
    return [...affordable, ...messages.map((message) => this.deliveryOf(message))]
  }

  deliveryOf(message: SentMessage): Move {
    let move = this.#deliveries.get(message)
    if (move === undefined) {
      move = { input: message, at: [message.receiver], cost: 0 }
      this.#deliveries.set(message, move)
    }
    return move
  }

  /** Returns `state` itself if the move is impossible or changes nothing. */
  after(state: ClusterState, { input, at, cost }: Move): ClusterState | Violation | 'outOfBounds' {
    let next = state
    for (const position of at) {
      const stepped = this.#afterStep(next, position, input)
      if (stepped instanceof Violation || stepped === 'outOfBounds') return stepped
      next = stepped
    }
    if (next === state || cost === 0) return next
    // Spending the lowest bit keeps a smaller budget a subset of a larger one, as the search needs.
    const left = state.budget & cost
    const lowestBit = left & -left
    return { ...next, budget: state.budget ^ lowestBit }
  }

  /**
   * Makes all deliveries that only cause replies, such as a refusal or the answer to a duplicate.
   * More messages in the network take no choice away, so the search need not try to leave them out.
   */
  withAllReplies(
    start: ClusterState,
    onDelivery?: (move: Move, state: ClusterState) => void,
  ): ClusterState {
    let state = start
    for (let at = 0; at < state.messages.length; at++) {
      const message = itemAt(state.messages, at)
      const receiver = itemAt(state.members, message.receiver)
      const step = this.steps.take(receiver, message)
      if (typeof step === 'string' || step instanceof Violation) continue
      if (step.after !== receiver || step.change !== undefined) continue
      state = withMessages(state, step.sent)
      onDelivery?.(this.deliveryOf(message), state)
    }
    return state
  }

  #afterStep(
    state: ClusterState,
    position: number,
    input: Input,
  ): ClusterState | Violation | 'outOfBounds' {
    const before = itemAt(state.members, position)
    const step = this.steps.take(before, input)
    if (step === 'impossible') return state
    if (step === 'outOfBounds' || step instanceof Violation) return step
    if (step.isRestart) {
      for (const message of [...this.#sentInSetUp, ...state.messages.map((sent) => sent.message)]) {
        const violation = brokenPromise(step.after.member, message)
        if (violation !== undefined) return violation
      }
    }
    const sent = withMessages(state, step.sent)
    if (step.after === before && step.change === undefined) return sent
    const observation = step.change
      ? this.#observer.after(state.observation, step.change)
      : state.observation
    if (observation instanceof Violation) return observation
    return { ...sent, members: state.members.with(position, step.after), observation }
  }
}

function withMessages(state: ClusterState, sent: readonly SentMessage[]): ClusterState {
  let { messages, messageSets } = state
  for (const message of sent) {
    // A member that the scope names but never starts gets nothing.
    if (messages.includes(message) || message.receiver >= state.members.length) continue
    messages = [...messages, message]
    messageSets = messageSets.map((set, renaming) => set | itemAt(message.bits, renaming))
  }
  return messages === state.messages ? state : { ...state, messages, messageSets }
}

function runSetUp(
  script: RaftScript,
  commands: readonly string[],
): { history: History; sent: readonly Message[] } {
  let history = NO_HISTORY
  for (const command of commands) {
    script.run(command)
    const views = [...script.world.members.values()].map(viewOf)
    for (const view of views) {
      const change = { after: view, startedRead: undefined, answers: [] }
      const next = judge(history, view, change, views)
      if (next instanceof Violation) throw new Error(`the set-up breaks a rule: ${next.detail}`)
      history = next
    }
  }
  return { history, sent: [...script.world.everSent] }
}

function movesOf(actions: readonly Action[]): Move[] {
  let bitsUsed = 0
  return actions.flatMap((input) => {
    const bits = input.times === Infinity ? 0 : input.times
    const cost = (2 ** bits - 1) << bitsUsed
    bitsUsed += bits
    if (bitsUsed > 30) throw new Error('a scope has at most 30 limited actions')
    const positions = input.members.map((id) => id - 1)
    const targets = input.isSimultaneous ? [positions] : positions.map((position) => [position])
    return targets.map((at) => ({ input, at, cost }))
  })
}

function assertSymmetric({ name, actions, interchangeable = [], isTimed }: Scope): void {
  const treatsAlike = ({ members }: Action): boolean =>
    new Set(interchangeable.map((id) => members.includes(id))).size <= 1
  // The timeouts of a transcript's members depend on their ids.
  if (!actions.every(treatsAlike) || (isTimed && interchangeable.length > 0)) {
    throw new Error(`the scope ${name} treats its interchangeable members differently`)
  }
}

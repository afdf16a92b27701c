// Writes the way to a violation as a transcript, which test/store/raft/core/transcript.test.ts
// replays.
import { errorText } from '../../../src/base/index.ts'
import { RaftScript } from '../../store/raft/core/raft-script.ts'
import { renderMessage } from '../../store/raft/core/render.ts'
import { itemAt } from './collections.ts'
import type { SentMessage } from './member-steps.ts'
import type { ClusterState, StateGraph, Move } from './state-graph.ts'
import { Violation } from './rules.ts'
import type { Scope } from './scope.ts'

interface TraceStep {
  readonly move: Move
  readonly commands: readonly string[]
  /** The messages that this step was the first to send. */
  readonly sent: readonly SentMessage[]
  /** The search made this delivery by itself, because it only causes replies. */
  readonly isOptional: boolean
}

export function transcriptOf(
  scope: Scope,
  graph: StateGraph,
  { violation, moves }: { readonly violation: Violation; readonly moves: readonly Move[] },
): string {
  const steps = withoutUnusedReplies(stepsOf(graph, moves))
  const setUp = scope.setUp.map((command) => `quiet ${command}`)
  const blocks = [setUp, ...steps.map(({ commands }) => commands)]
  const script = new RaftScript()
  const replayed = blocks.map((commands) => {
    const lines = commands.flatMap((command) => linesOf(script, command))
    return [...commands, '----', ...(lines.length > 0 ? lines : ['ok'])].join('\n')
  })
  const heading = `# The last step breaks "${violation.rule}" in the scope ${scope.name}:\n# ${violation.detail}.`
  return `${heading}\n${replayed.join('\n\n')}\n`
}

function stepsOf(graph: StateGraph, moves: readonly Move[]): TraceStep[] {
  const steps: TraceStep[] = []
  let state = graph.start
  const note = (move: Move, after: ClusterState, isOptional: boolean): void => {
    const sent = after.messages.slice(state.messages.length)
    steps.push({ move, commands: commandsOf(state, move), sent, isOptional })
    state = after
  }
  for (const move of moves) {
    graph.withAllReplies(state, (delivery, after) => note(delivery, after, true))
    const after = graph.after(state, move)
    note(move, after instanceof Violation || after === 'outOfBounds' ? state : after, false)
  }
  return steps
}

function commandsOf({ members }: ClusterState, { input, at }: Move): readonly string[] {
  if ('message' in input) return [`receive ${renderMessage(input.message)}`]
  return at.flatMap((position) => input.commands(itemAt(members, position).member))
}

function withoutUnusedReplies(steps: readonly TraceStep[]): TraceStep[] {
  const kept: TraceStep[] = []
  for (const step of steps.toReversed()) {
    const isUsed = step.sent.some((message) => kept.some(({ move }) => move.input === message))
    if (isUsed || !step.isOptional) kept.unshift(step)
  }
  return kept
}

function linesOf(script: RaftScript, command: string): readonly string[] {
  try {
    return script.run(command)
  } catch (error) {
    return [...script.world.takeLines(), `throws: ${errorText(error)}`]
  }
}

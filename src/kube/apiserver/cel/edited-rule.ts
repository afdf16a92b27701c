import type { ASTNode } from '@marcbachmann/cel-js'

/** A text that goes into a rule at a place; outer ones are found first. */
export interface Insert {
  readonly at: number
  readonly text: string
  /** Of the rule's own text that it replaces. */
  readonly length: number
  /** Whether it ends something that begins before it. */
  readonly isEnd: boolean
}

/** What stands behind a dot, with all that it is called on and given. */
export type MethodCall = Extract<ASTNode, { readonly op: 'rcall' }>
type SourceRange = Pick<ASTNode, 'start' | 'end'>

/** The rule with all that was found to go into it. */
export function edited(text: string, found: Iterable<Insert>): string {
  const inserts = [...found].map((one, order) => ({ ...one, order }))
  // At one place what ends comes before what begins, and inner ones end first.
  inserts.sort((a, b) => {
    if (a.at !== b.at) return a.at - b.at
    if (a.isEnd !== b.isEnd) return a.isEnd ? -1 : 1
    return a.isEnd ? b.order - a.order : a.order - b.order
  })
  let next = ''
  let done = 0
  for (const { at, text: insert, length } of inserts) {
    next += text.slice(done, at) + insert
    done = at + length
  }
  return next + text.slice(done)
}

/** Where an argument stands: its own node does not know of parentheses around its parts. */
export function argumentAt(
  text: string,
  { args: [, , all], end }: MethodCall,
  at: number,
): SourceRange {
  const before = all[at - 1]?.end ?? end
  const own = all[at]?.end ?? end
  const isLast = at === all.length - 1
  return { start: text.indexOf(',', before) + 1, end: isLast ? end - 1 : text.indexOf(',', own) }
}

export function* around(
  { start, end }: SourceRange,
  before: string,
  after: string,
): Generator<Insert> {
  yield { at: start, text: before, length: 0, isEnd: false }
  yield { at: end, text: after, length: 0, isEnd: true }
}

export function* nodesIn(value: unknown): Generator<ASTNode, void, void> {
  if (Array.isArray(value)) for (const one of value as readonly unknown[]) yield* nodesIn(one)
  else if (typeof value === 'object' && value !== null && 'op' in value) yield value as ASTNode
}

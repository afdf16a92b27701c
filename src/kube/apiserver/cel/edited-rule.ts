import type { ASTNode } from '@marcbachmann/cel-js'

/** An edit of a rule's source. Edits of outer expressions must come before those of inner ones. */
export interface Insert {
  readonly at: number
  readonly text: string
  /** The number of source characters that it replaces. */
  readonly length: number
  /** Whether it closes a construct that an earlier edit opened. */
  readonly isEnd: boolean
}

/** A call of the form `receiver.name(args)`. */
export type MethodCall = Extract<ASTNode, { readonly op: 'rcall' }>
type SourceRange = Pick<ASTNode, 'start' | 'end'>

/** Applies the edits to a rule's source. */
export function edited(text: string, found: Iterable<Insert>): string {
  const inserts = [...found].map((one, order) => ({ ...one, order }))
  // At one offset, closing edits precede opening ones, and inner constructs close first.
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

/** The source range of an argument, including parentheses that its AST node leaves out. */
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

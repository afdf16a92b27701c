/** Signals a bug, never bad input. The process must stop. */
export class InvariantError extends Error {
  override readonly name = 'InvariantError'
}

/** Throws if `condition` is false, in production too. `invariant` states what should hold. */
export function assert(condition: boolean, invariant: string): asserts condition {
  if (!condition) throw new InvariantError(`invariant broken: ${invariant}`)
}

/** The default branch of an exhaustive switch. */
export function never(value: never): never {
  throw new InvariantError(`unreachable case: ${JSON.stringify(value)}`)
}

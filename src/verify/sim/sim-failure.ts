/** Thrown when a simulation finds a broken invariant. */
export class SimFailure extends Error {
  override readonly name = 'SimFailure'
  /** The trace up to the failure, if one was kept. */
  readonly trace: readonly string[]

  constructor(message: string, trace: readonly string[] = []) {
    super(message)
    this.trace = trace
  }
}

/** Fails the run if `condition` is false. `what` builds the message only then. */
export function expect(condition: boolean, what: () => string): asserts condition {
  if (!condition) throw new SimFailure(what())
}

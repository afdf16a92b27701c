/** Thrown when a simulation catches a broken promise; the message says which, where and how. */
export class SimFailure extends Error {
  override readonly name = 'SimFailure'
  /** What had happened until then, where that was kept. */
  readonly trace: readonly string[]

  constructor(message: string, trace: readonly string[] = []) {
    super(message)
    this.trace = trace
  }
}

/** Fails the run when `condition` is false. `what` is only called then. */
export function expect(condition: boolean, what: () => string): asserts condition {
  if (!condition) throw new SimFailure(what())
}

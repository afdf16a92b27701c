import { assert } from './assert.ts'

/** Receives the outcome of a {@link Later}. Exactly one method is called, once. */
export interface LaterListener<Value> {
  onValue(value: Value): void
  onError(error: unknown): void
}

/**
 * A lightweight promise with one listener, which is called synchronously on settlement and must not
 * throw. This saves a microtask and two allocations. Code off the hot path can await it instead.
 */
export class Later<Value> implements PromiseLike<Value> {
  #listener: LaterListener<Value> | undefined = undefined
  /** Replays an outcome that arrived before the listener. */
  #early: ((listener: LaterListener<Value>) => void) | undefined = undefined

  /** Creates an already failed value. */
  static failed<Value>(error: unknown): Later<Value> {
    const later = new Later<Value>()
    later.fail(error)
    return later
  }

  /** Resolves with `value`. Only one of `settle` and `fail` may be called, once. */
  settle(value: Value): void {
    const listener = this.#listener
    if (listener === undefined) this.#early = (late) => late.onValue(value)
    else listener.onValue(value)
  }

  /** Rejects with `error`. Only one of `settle` and `fail` may be called, once. */
  fail(error: unknown): void {
    const listener = this.#listener
    if (listener === undefined) this.#early = (late) => late.onError(error)
    else listener.onError(error)
  }

  /** Sets the listener, and calls it at once if the outcome is known. */
  listen(listener: LaterListener<Value>): void {
    assert(this.#listener === undefined, 'a later value has one listener')
    this.#listener = listener
    this.#early?.(listener)
  }

  /**
   * Maps the value through `turn`, and fails if that throws. `given` is passed on to `turn`, so
   * that callers need no closure per call.
   */
  map<Other, Given extends readonly unknown[]>(
    turn: (value: Value, ...given: Given) => Other,
    ...given: Given
  ): Later<Other> {
    const turned = new MappedLater(turn, given)
    this.listen(turned)
    return turned
  }

  /** Calls `onEnd` with either outcome, which it then passes on. */
  finally(onEnd: () => void): Later<Value> {
    const after = new Later<Value>()
    const onValue = (value: Value): void => {
      onEnd()
      after.settle(value)
    }
    const onError = (error: unknown): void => {
      onEnd()
      after.fail(error)
    }
    this.listen({ onValue, onError })
    return after
  }

  // oxlint-disable-next-line unicorn/no-thenable -- it is awaited on purpose
  then<Kept = Value, Caught = never>(
    onValue?: ((value: Value) => Kept | PromiseLike<Kept>) | null,
    onError?: ((error: unknown) => Caught | PromiseLike<Caught>) | null,
  ): Promise<Kept | Caught> {
    const promise = new Promise<Value>((resolve, reject) => {
      this.listen({ onValue: resolve, onError: reject })
    })
    return promise.then(onValue, onError)
  }
}

class MappedLater<From, To, Given extends readonly unknown[]>
  extends Later<To>
  implements LaterListener<From>
{
  readonly #turn: (value: From, ...given: Given) => To
  readonly #given: Given

  constructor(turn: (value: From, ...given: Given) => To, given: Given) {
    super()
    this.#turn = turn
    this.#given = given
  }

  onValue(value: From): void {
    let turned
    try {
      turned = this.#turn(value, ...this.#given)
    } catch (error) {
      return this.fail(error)
    }
    this.settle(turned)
  }

  onError(error: unknown): void {
    this.fail(error)
  }
}

/** Passes the outcome of a value, promise or Later to `listener`, synchronously if possible. */
export function tell<Value>(
  answer: Value | Promise<Value> | Later<Value>,
  listener: LaterListener<Value>,
): void {
  if (answer instanceof Later) answer.listen(listener)
  else if (answer instanceof Promise) {
    answer.then(
      (value) => listener.onValue(value),
      (error: unknown) => listener.onError(error),
    )
  } else listener.onValue(answer)
}

import type { Clock } from '../../../base/index.ts'

/** Shares one result of `read` among calls, while it runs and for `freshMs` after it succeeds. */
export function cached<Value>(
  clock: Pick<Clock, 'now'>,
  freshMs: number,
  read: () => Promise<Value>,
): () => Promise<Value> {
  let result: Promise<Value> | undefined
  let staleAt = Infinity
  return () => {
    if (result !== undefined && clock.now() < staleAt) return result
    staleAt = Infinity
    result = read()
    result.then(
      () => (staleAt = clock.now() + freshMs),
      () => (staleAt = -Infinity),
    )
    return result
  }
}

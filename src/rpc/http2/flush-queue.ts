/** An object with output to write before the event loop next waits. */
export interface Flushable {
  flush(): void
}

let waiting: Flushable[] = []

/**
 * Flushes `item` once per call, after the I/O events of the current turn. One turn's output to a
 * peer therefore leaves in one write. Output produced during a flush waits for the next turn, so a
 * busy stream cannot starve the others.
 */
export function flushSoon(item: Flushable): void {
  waiting.push(item)
  if (waiting.length === 1) setImmediate(flushAll)
}

function flushAll(): void {
  const items = waiting
  waiting = []
  for (const item of items) item.flush()
}

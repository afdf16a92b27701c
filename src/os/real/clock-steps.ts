// Node has no event for a clock that is set, so one timer compares it with the monotonic clock.

const LOOK_MS = 2000
/** Certificates and tokens tolerate a smaller step. */
const STEP_MIN_MS = 30_000
/** A listener that comes this soon after a step may have read the clock before it. */
const RECENT_MS = 30_000

/** The number of steps of which each listener knows. */
const listeners = new Map<() => void, number>()
let offset = Date.now() - performance.now()
let steps = 0
let steppedAt = -Infinity
let timer: NodeJS.Timeout | undefined

/** Calls `listener` after each step of the wall clock, until the signal aborts. */
export function onClockStep(listener: () => void, signal: AbortSignal): void {
  if (signal.aborted) return
  timer ??= setInterval(look, LOOK_MS).unref()
  listeners.set(listener, performance.now() - steppedAt < RECENT_MS ? steps - 1 : steps)
  signal.addEventListener('abort', () => listeners.delete(listener), { once: true })
}

function look(): void {
  const before = offset
  offset = Date.now() - performance.now()
  if (Math.abs(offset - before) >= STEP_MIN_MS) {
    steps++
    steppedAt = performance.now()
  }
  for (const [listener, known] of listeners) {
    if (known === steps) continue
    listeners.set(listener, steps)
    listener()
  }
}

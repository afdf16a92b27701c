import { setTimeout as wait } from 'node:timers/promises'

/** Makes one call. Its latency counts from `since`, the time at which it was due. */
export type Call = (since: number) => Promise<void>

/** A load ends after `ms`, or when `stop` aborts. */
export interface Span {
  readonly ms: number
  readonly stop: AbortSignal
}

/** The pacing interval. Polling more often would take a core from the servers. */
const TICK_MS = 1

/** Runs `inFlight` callers, each of which waits for a response before its next call. */
export async function closedLoop(call: Call, inFlight: number, { ms, stop }: Span): Promise<void> {
  const end = performance.now() + ms
  const work = async (): Promise<void> => {
    for (let now = performance.now(); now < end && !stop.aborted; now = performance.now()) {
      await call(now)
    }
  }
  await Promise.all(Array.from({ length: inFlight }, work))
}

/**
 * Starts `rate` calls a second without waiting for responses, so that calls delayed by a stall
 * count their full wait.
 */
export async function openLoop(call: Call, rate: number, { ms, stop }: Span): Promise<void> {
  const begin = performance.now()
  const total = Math.ceil((rate * ms) / 1000)
  const underWay = new Set<Promise<void>>()
  for (let made = 0; made < total && !stop.aborted;) {
    const due = Math.min(total, Math.ceil(((performance.now() - begin) * rate) / 1000))
    for (; made < due; made++) {
      const one = call(begin + (made * 1000) / rate).then(() => void underWay.delete(one))
      underWay.add(one)
    }
    await wait(TICK_MS)
  }
  await Promise.all(underWay)
}

import { sleep, type Clock } from '../../base/index.ts'

const PING_MS = 5000
/** Far longer than a large request or a collection blocks a busy process. */
export const FROZEN_MS = 30_000

/**
 * Resolves when a process has left a ping unanswered for {@link FROZEN_MS}, and rejects when the
 * signal aborts. Time counts in pauses, so a parent that was itself suspended blames no child.
 */
export async function untilFrozen(
  clock: Clock,
  ping: () => Promise<unknown>,
  signal: AbortSignal,
): Promise<void> {
  let pauses = 0
  let isAnswered = true
  const onAnswer = (): void => void (isAnswered = true)
  while (pauses * PING_MS < FROZEN_MS) {
    if (isAnswered) {
      isAnswered = false
      ping().then(onAnswer, onAnswer)
    }
    await sleep(clock, PING_MS, signal)
    pauses = isAnswered ? 0 : pauses + 1
  }
}

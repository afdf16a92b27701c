import { errorText, sleep } from '../../../base/index.ts'
import { realClock } from '../../../os/index.ts'

const LOOK_MS = 1000

/**
 * Looks until nothing is wrong or the time is up, and resolves with what is wrong then. Several
 * looks in a row are for objects that may date from before a fault.
 */
export async function patiently(
  limitMs: number,
  look: () => Promise<readonly string[]>,
  looksInARow = 1,
): Promise<readonly string[]> {
  const end = realClock.now() + limitMs
  for (let good = 0; ; await sleep(realClock, LOOK_MS)) {
    const wrong = await look().catch((error: unknown) => [errorText(error)])
    good = wrong.length === 0 ? good + 1 : 0
    if (good >= looksInARow || realClock.now() > end) return wrong
  }
}

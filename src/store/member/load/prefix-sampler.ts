import { PrefixTally } from './accounts.ts'
import { parentPrefix } from './prefixes.ts'

/** This many requests of each second are all counted for their prefixes. */
const EXACT_REQUESTS = 1000
/** Of the later ones, one in this many is. It is a power of two. */
const STRIDE_BITS = 5
/** With each this many prefixes in a second, a new one is counted one level further up. */
const PREFIXES_PER_LEVEL = 128

/** Chooses the requests that are counted for their prefixes, since finding a prefix is dear. */
export class PrefixSampler {
  readonly #onFirst: (tally: PrefixTally) => void
  readonly #tallies = new Map<string, PrefixTally>()
  #exactLeft = EXACT_REQUESTS
  #noise = 1

  constructor(onFirst: (tally: PrefixTally) => void) {
    this.#onFirst = onFirst
  }

  /** For how many requests the next one stands; 0 if it is not sampled. */
  nextWeight(): number {
    if (this.#exactLeft > 0) {
      this.#exactLeft -= 1
      return 1
    }
    // A fixed stride would see only one half of a client that alternates between two prefixes.
    this.#noise = (Math.imul(this.#noise, 1_664_525) + 1_013_904_223) | 0
    return this.#noise >>> (32 - STRIDE_BITS) === 0 ? 2 ** STRIDE_BITS : 0
  }

  tallyOf(exact: string): PrefixTally {
    let prefix = exact
    for (let up = this.#tallies.size; up >= PREFIXES_PER_LEVEL; up -= PREFIXES_PER_LEVEL) {
      if (this.#tallies.has(prefix)) break
      prefix = parentPrefix(prefix)
    }
    const tally = this.#tallies.get(prefix) ?? new PrefixTally(prefix, this.#onFirst)
    this.#tallies.set(prefix, tally)
    return tally
  }

  nextSecond(): void {
    this.#tallies.clear()
    this.#exactLeft = EXACT_REQUESTS
  }
}

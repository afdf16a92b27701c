import { createHash, randomBytes, timingSafeEqual } from 'node:crypto'
import type { Clock } from '../../base/index.ts'
import { SIGN_IN_FRAGMENT } from '../protocol/index.ts'

/** How long a link is valid. */
export const LINK_MINUTES = 15
const LINKS_MAX = 64
/** With this many, the link of `keelson up` fits its screen. */
const CODE_BYTES = 24

/** A console's address and a one-time link, named as in JSON output. */
export interface ConsoleLink {
  readonly console: string
  readonly consoleLink: string
}

/** The one-time links of a console. They exist before its server is loaded. */
export class OneTimeConsoleLinks {
  readonly #address: string
  readonly #clock: Clock
  #valid: readonly { readonly hash: Buffer; readonly endsAt: number }[] = []

  constructor(address: string, clock: Clock) {
    this.#address = address
    this.#clock = clock
  }

  issue(): ConsoleLink {
    const code = randomBytes(CODE_BYTES).toString('base64url')
    const link = { hash: hashOf(code), endsAt: this.#clock.wallTime() + LINK_MINUTES * 60_000 }
    this.#valid = [...this.#valid, link].slice(-LINKS_MAX)
    return { console: this.#address, consoleLink: `${this.#address}/${SIGN_IN_FRAGMENT}${code}` }
  }

  /** Whether a link is neither used nor expired. */
  isValid({ consoleLink }: ConsoleLink): boolean {
    return this.#find(consoleLink.split(SIGN_IN_FRAGMENT)[1] ?? '') !== undefined
  }

  /** Whether this is the code of a valid link, which is then used up. */
  redeem(code: string): boolean {
    const found = this.#find(code)
    this.#valid = this.#valid.filter((link) => link !== found)
    return found !== undefined
  }

  #find(code: string): object | undefined {
    const given = hashOf(code)
    const now = this.#clock.wallTime()
    return this.#valid.find(({ hash, endsAt }) => timingSafeEqual(hash, given) && now < endsAt)
  }
}

function hashOf(code: string): Buffer {
  return createHash('sha256').update(code).digest()
}

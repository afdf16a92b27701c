import { crc32c, latin1ToBytes } from '../../base/index.ts'

/**
 * A run's trace, one line per event. Keeps the newest lines and a digest of all lines, which shows
 * whether two runs were identical.
 */
export class SimRunTrace {
  readonly #linesMax: number
  #lines: string[] = []
  #count = 0
  #digest = 0

  constructor(linesMax: number) {
    this.#linesMax = linesMax
  }

  line(text: string): void {
    this.#count += 1
    this.#digest = crc32c(latin1ToBytes(`${text}\n`), this.#digest)
    this.#lines.push(text)
    // Trim in batches, so that a full trace is not copied for every line.
    if (this.#lines.length >= 2 * this.#linesMax) this.#lines = this.recent(this.#linesMax)
  }

  /** The newest lines, oldest first, at most `count`. */
  recent(count: number): string[] {
    return count <= 0 ? [] : this.#lines.slice(-Math.min(count, this.#linesMax))
  }

  /** Returns the kept lines and forgets them. The digest still covers them. */
  take(): string[] {
    return this.#lines.splice(0)
  }

  /** How many lines there were, and the CRC-32C of them all. */
  digest(): string {
    return `${this.#count}:${this.#digest.toString(16).padStart(8, '0')}`
  }
}

/** What the heads of one connection's open calls may take. */
const CONNECTION_BYTES_MAX = 256 * 1024 * 1024
/** What they may take on all connections, before those that have much get no more calls. */
const SERVER_BYTES_MAX = 512 * 1024 * 1024
/** What a connection may have in any case. */
const SMALL_BYTES = 4 * 1024 * 1024
/** What an open call takes beside its fields. */
const CALL_BYTES = 4096

/** Bytes on all connections of a server. */
export interface HeadTotal {
  bytes: number
}

/**
 * What the open calls of one connection take by being open: calls that are begun and never ended
 * would otherwise fill the memory with their metadata.
 */
export class HeadBudget {
  readonly #all: HeadTotal
  #bytes = 0

  constructor(all: HeadTotal) {
    this.#all = all
  }

  /** Whether one more call may be opened, with a head of so many bytes: it counts then. */
  take(headBytes: number): boolean {
    const max = this.#all.bytes > SERVER_BYTES_MAX ? SMALL_BYTES : CONNECTION_BYTES_MAX
    if (this.#bytes > max) return false
    this.#change(headBytes + CALL_BYTES)
    return true
  }

  /** That call is over. */
  give(headBytes: number): void {
    this.#change(-headBytes - CALL_BYTES)
  }

  /** The connection is over. */
  close(): void {
    this.#change(-this.#bytes)
  }

  #change(count: number): void {
    this.#bytes += count
    this.#all.bytes += count
  }
}

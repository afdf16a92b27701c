/** The limit for the headers of one connection's open calls. */
const CONNECTION_BYTES_MAX = 256 * 1024 * 1024
/** Above this total for the server, each connection is limited to `SMALL_BYTES`. */
const SERVER_BYTES_MAX = 512 * 1024 * 1024
/** The allowance that every connection keeps. */
const SMALL_BYTES = 4 * 1024 * 1024
/** The overhead of an open call, beyond its header fields. */
const CALL_BYTES = 4096

/** Bytes on all connections of a server. */
export interface HeaderBytesTotal {
  bytes: number
}

/**
 * Bounds the memory of one connection's open calls. Calls that never end could otherwise fill the
 * heap with their metadata.
 */
export class HeaderBudget {
  readonly #all: HeaderBytesTotal
  #bytes = 0

  constructor(all: HeaderBytesTotal) {
    this.#all = all
  }

  /** Charges a new call with `headBytes` of headers. Returns false if the budget is exhausted. */
  take(headBytes: number): boolean {
    const max = this.#all.bytes > SERVER_BYTES_MAX ? SMALL_BYTES : CONNECTION_BYTES_MAX
    if (this.#bytes > max) return false
    this.#change(headBytes + CALL_BYTES)
    return true
  }

  /** Releases a call's charge. */
  give(headBytes: number): void {
    this.#change(-headBytes - CALL_BYTES)
  }

  /** Releases all the connection's charges. */
  close(): void {
    this.#change(-this.#bytes)
  }

  #change(count: number): void {
    this.#bytes += count
    this.#all.bytes += count
  }
}

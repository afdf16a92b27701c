import type { Clock } from '../../../base/index.ts'
import { RCODE } from './resolve.ts'
import { isTruncated, rcodeOf, ttlOffsets, type DnsTransport } from './wire.ts'

/** As in the configuration that kubeadm gives CoreDNS. */
const TTL_MAX = 30
const ENTRIES_MAX = 4096
const RESPONSE_BYTES_MAX = 2048

interface DnsCacheEntry {
  readonly response: Buffer
  readonly offsets: readonly number[]
  readonly storedAt: number
  readonly seconds: number
}

/** Remembers upstream servers' responses, also that a name does not exist, but no failures. */
export class DnsResponseCache {
  readonly #clock: Clock
  /** Oldest first. */
  readonly #entries = new Map<string, DnsCacheEntry>()

  constructor(clock: Clock) {
    this.#clock = clock
  }

  /** The response to an equal query, with this one's id and with the time that is left. */
  get(query: Buffer, transport: DnsTransport): Buffer | undefined {
    const entry = this.#entries.get(keyOf(query, transport))
    if (entry === undefined) return undefined
    const left = entry.seconds - Math.floor((this.#clock.now() - entry.storedAt) / 1000)
    if (left <= 0) return undefined
    const response = Buffer.from(entry.response)
    query.copy(response, 0, 0, 2)
    for (const offset of entry.offsets) response.writeUInt32BE(left, offset)
    return response
  }

  set(query: Buffer, transport: DnsTransport, response: Buffer): void {
    const isAnswer = rcodeOf(response) === RCODE.NOERROR || rcodeOf(response) === RCODE.NXDOMAIN
    const isSmall = Math.max(query.length, response.length) <= RESPONSE_BYTES_MAX
    if (!isAnswer || !isSmall || isTruncated(response)) return
    const offsets = ttlOffsets(response)
    const seconds = Math.min(TTL_MAX, ...offsets.map((offset) => response.readUInt32BE(offset)))
    // Without a record, nothing says how long the response holds.
    if (offsets.length === 0 || seconds === 0) return
    const key = keyOf(query, transport)
    this.#entries.delete(key)
    const storedAt = this.#clock.now()
    this.#entries.set(key, { response: Buffer.from(response), offsets, storedAt, seconds })
    const [oldest = ''] = this.#entries.keys()
    if (this.#entries.size > ENTRIES_MAX) this.#entries.delete(oldest)
  }
}

/** All but the id, since flags, the UDP size and EDNS options each change the response. */
function keyOf(query: Buffer, transport: DnsTransport): string {
  return transport + query.toString('latin1', 2)
}

import { connectionQueueBytesMax } from '../../limits.ts'
import type { Http2CodeName } from '../errors.ts'
import type { ClientKeepalive } from '../client/client-keepalive.ts'

/** The connection state that the watch reads. */
interface StallDetectorTarget {
  readonly settled: boolean
  readonly halfRead: boolean
  readonly wholeCount: number
  readonly unread: { readonly bytes: number }
  readonly flow: { readonly queuedBytes: number; readonly sentBytes: number }
  fail(code: Http2CodeName, text: string): void
}

/** Detects a peer that has stalled while it holds server memory. */
export class StallDetector {
  readonly #connection: StallDetectorTarget
  readonly #keepalive: Pick<ClientKeepalive, 'hurry'>
  /** Progress counters at the last check, or undefined if nothing was pending. */
  #halfReadAt: number | undefined
  #silentAt: number | undefined
  #stuckAt: number | undefined

  constructor(connection: StallDetectorTarget, keepalive: Pick<ClientKeepalive, 'hurry'>) {
    this.#connection = connection
    this.#keepalive = keepalive
  }

  /** Called periodically. Disconnects a peer that has made no progress since the last call. */
  look(): void {
    const { settled, halfRead, wholeCount, flow, unread } = this.#connection
    const halfReadAt = halfRead || !settled ? wholeCount : undefined
    const silentAt = unread.bytes > 0 ? wholeCount + flow.sentBytes : undefined
    const stuckAt = flow.queuedBytes > connectionQueueBytesMax ? flow.sentBytes : undefined
    // etcd's ping interval is hours, too long to hold queued data for a dead peer.
    if (silentAt !== undefined && silentAt === this.#silentAt) this.#keepalive.hurry()
    if (halfReadAt !== undefined && halfReadAt === this.#halfReadAt) {
      this.#connection.fail('settingsTimeout', 'too slow')
    } else if (stuckAt !== undefined && stuckAt === this.#stuckAt) {
      this.#connection.fail('enhanceYourCalm', 'too many unread replies')
    }
    this.#halfReadAt = halfReadAt
    this.#silentAt = silentAt
    this.#stuckAt = stuckAt
  }
}

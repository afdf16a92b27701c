import { connectionQueueBytesMax } from '../../limits.ts'
import type { Http2CodeName } from '../errors.ts'
import type { Keepalive } from '../client/keepalive.ts'

/** What it looks at of a connection. */
interface Watched {
  readonly settled: boolean
  readonly halfRead: boolean
  readonly wholeCount: number
  readonly unread: { readonly bytes: number }
  readonly flow: { readonly queuedBytes: number; readonly sentBytes: number }
  fail(code: Http2CodeName, text: string): void
}

/** Finds out whether a peer has stopped in the middle of something that holds our memory. */
export class StallWatch {
  readonly #connection: Watched
  readonly #keepalive: Pick<Keepalive, 'hurry'>
  /** How far each side had come at the last look, where it was in the middle of something. */
  #halfReadAt: number | undefined
  #silentAt: number | undefined
  #stuckAt: number | undefined

  constructor(connection: Watched, keepalive: Pick<Keepalive, 'hurry'>) {
    this.#connection = connection
    this.#keepalive = keepalive
  }

  /** To be called now and then: a peer that is still where it was at the last time goes. */
  look(): void {
    const { settled, halfRead, wholeCount, flow, unread } = this.#connection
    const halfReadAt = halfRead || !settled ? wholeCount : undefined
    const silentAt = unread.bytes > 0 ? wholeCount + flow.sentBytes : undefined
    const stuckAt = flow.queuedBytes > connectionQueueBytesMax ? flow.sentBytes : undefined
    // Pings may come hours apart (etcd), and what waits for a peer that is gone would wait as long.
    if (silentAt !== undefined && silentAt === this.#silentAt) this.#keepalive.hurry()
    if (halfReadAt !== undefined && halfReadAt === this.#halfReadAt) {
      this.#connection.fail('settingsTimeout', 'too slow')
    } else if (stuckAt !== undefined && stuckAt === this.#stuckAt) {
      this.#connection.fail('enhanceYourCalm', 'replies that are not read')
    }
    this.#halfReadAt = halfReadAt
    this.#silentAt = silentAt
    this.#stuckAt = stuckAt
  }
}

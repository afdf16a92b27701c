import type { MessagePort } from 'node:worker_threads'
import { serveSocketPair } from '../../../rpc/http2/index.ts'
import { byteStreamOf } from '../../../rpc/http2/threads/index.ts'
import type { ServedClientApi } from '../../process/components.ts'

/**
 * The connections of the program's client. They end when the member restarts to repair its disk,
 * and the client then connects again, as it would to a port.
 */
export class ProgramConnections {
  readonly #open = new Set<MessagePort>()
  #api: ServedClientApi | undefined

  get clientUrls(): readonly string[] {
    return this.#api?.clientUrls ?? []
  }

  /** Serves a new connection, or closes it while the member does not serve. */
  accept(port: MessagePort): void {
    if (this.#api === undefined) return port.close()
    const { services, receiveBytesMax } = this.#api
    this.#open.add(port)
    port.once('close', () => this.#open.delete(port))
    serveSocketPair(byteStreamOf(port), services, { receiveBytesMax, isTrusted: false })
  }

  /** Accepts connections until the result is closed. */
  serve(api: ServedClientApi): { close(): Promise<void> } {
    this.#api = api
    return {
      close: async () => {
        this.#api = undefined
        // Replies leave at the end of a turn, such as that to the member's own removal.
        await new Promise((resolve) => setImmediate(() => setImmediate(resolve)))
        for (const port of this.#open) port.close()
      },
    }
  }
}

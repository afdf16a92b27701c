import { createServer, request as open, type IncomingMessage, type ServerResponse } from 'node:http'
import type { AddressInfo } from 'node:net'
import { pipeline } from 'node:stream/promises'
import type { Test } from 'tap'

/** A request that went through. */
export interface Recorded {
  readonly method: string
  readonly url: URL
  readonly headers: readonly string[]
}

/** Stands between an API and who uses it, and notes what he asks. */
export class RecordingProxy {
  readonly calls: Recorded[] = []
  readonly #target: string
  readonly #server = createServer((request, response) => this.#pass(request, response))
  #isCut = false

  private constructor(target: string) {
    this.#target = target
  }

  static async start(t: Test, target: string): Promise<RecordingProxy> {
    const proxy = new RecordingProxy(target)
    await new Promise<void>((resolve) => proxy.#server.listen(0, '127.0.0.1', resolve))
    t.teardown(() => {
      proxy.cut()
      proxy.#server.close()
    })
    return proxy
  }

  get url(): string {
    return `http://127.0.0.1:${(this.#server.address() as AddressInfo).port}`
  }

  /** Nothing gets through any more, nor does what is under way. */
  cut(): void {
    this.#isCut = true
    this.#server.closeAllConnections()
  }

  mend(): void {
    this.#isCut = false
  }

  #pass(request: IncomingMessage, response: ServerResponse): void {
    if (this.#isCut) return void response.destroy()
    const { method = '', url = '', headers } = request
    this.calls.push({ method, url: new URL(url, this.#target), headers: Object.keys(headers) })
    const sent = open(this.#target + url, { method, headers }, (answer) => {
      response.writeHead(answer.statusCode ?? 500, answer.headers)
      response.flushHeaders()
      // Either side may end it at any time.
      pipeline(answer, response).catch(() => response.destroy())
    })
    response.once('close', () => sent.destroy())
    pipeline(request, sent).catch(() => response.destroy())
  }
}

import { mkdtempSync, rmSync } from 'node:fs'
import type { IncomingMessage, ServerResponse } from 'node:http'
import { createServer, type Server } from 'node:https'
import type { AddressInfo } from 'node:net'
import { tmpdir } from 'node:os'
import { json } from 'node:stream/consumers'
import { partOf } from '../../../../src/kube/api/json.ts'
import { ApiCertificateAuthority } from '../../../../src/kube/pki/api-certificate-authority.ts'
import type { JsonObject } from '../../../../src/proto/index.ts'

/** Gives the fields of a review's `response`, or undefined after it has answered by itself. */
export type Handler = (
  request: JsonObject,
  http: ServerResponse,
) => JsonObject | undefined | Promise<JsonObject | undefined>

/** A review that the server has received. */
export interface Received {
  readonly url: string
  readonly review: JsonObject
}

/** An HTTPS server of admission and conversion webhooks, with one handler per path. */
export class HookServer {
  readonly handlers = new Map<string, Handler>()
  readonly received: Received[] = []
  readonly caBundle: string
  connections = 0
  readonly #server: Server

  private constructor(server: Server, ca: string) {
    this.#server = server
    this.caBundle = Buffer.from(ca).toString('base64')
    server.on('secureConnection', () => this.connections++)
    server.on('request', (request, response) => void this.#answer(request, response))
  }

  /** Its certificate is valid for 127.0.0.1 and for the Service `default/hooks`. */
  static async start(): Promise<HookServer> {
    const directory = mkdtempSync(`${tmpdir()}/keelson-hooks-`)
    const authority = await ApiCertificateAuthority.open(directory)
    const hosts = ['127.0.0.1', 'hooks.default.svc']
    const server = createServer(await authority.issue({ name: 'hooks', hosts }))
    rmSync(directory, { recursive: true })
    await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve))
    return new HookServer(server, authority.cert)
  }

  get port(): number {
    return (this.#server.address() as AddressInfo).port
  }

  /** Serves `handler` at `/name`, and returns the `clientConfig` that leads there. */
  serve(name: string, handler: Handler): JsonObject {
    this.handlers.set(`/${name}`, handler)
    return { url: `https://127.0.0.1:${this.port}/${name}`, caBundle: this.caBundle }
  }

  stop(): void {
    this.#server.closeAllConnections()
    this.#server.close()
  }

  async #answer(incoming: IncomingMessage, http: ServerResponse): Promise<void> {
    const { url = '' } = incoming
    const review = (await json(incoming)) as JsonObject
    const { apiVersion, kind } = review
    if (kind === 'AdmissionReview') this.received.push({ url, review })
    const request = partOf(review, 'request')
    http.setHeader('content-type', 'application/json')
    const fields = await this.handlers.get(url.split('?')[0] ?? '')?.(request, http)
    if (fields === undefined) return
    http.end(JSON.stringify({ apiVersion, kind, response: { uid: request['uid'], ...fields } }))
  }
}

export const allow: Handler = () => ({ allowed: true })

/** Refuses every request with this message. */
export function deny(message: string): Handler {
  return () => ({ allowed: false, status: { message } })
}

/** The response that applies these JSON patch operations. */
export function patchResponse(...operations: readonly JsonObject[]): JsonObject {
  const patch = Buffer.from(JSON.stringify(operations)).toString('base64')
  return { allowed: true, patchType: 'JSONPatch', patch }
}

/** Sets the value at a JSON pointer in every object. */
export function setting(path: string, value: JsonObject[string]): Handler {
  return () => patchResponse({ op: 'add', path, value })
}

import { request as plainRequest, type IncomingMessage } from 'node:http'
import { Agent, request, type RequestOptions } from 'node:https'
import { text as readText } from 'node:stream/consumers'
import { KeelsonError, splitLines } from '../../base/index.ts'
import type { JsonObject } from '../../proto/index.ts'
import { tlsClientOptions } from '../../rpc/index.ts'
import { partOf, textIn } from '../api/json.ts'
import type { ApiAccess } from './access.ts'

/** Options of an {@link ApiClient}. */
export interface ApiClientOptions extends ApiAccess {
  /** The program's name: its user agent, and so the field manager of what it writes. */
  readonly name: string
  /** The timeout of a call; one minute by default. */
  readonly callMs?: number
}

/** An error response. `code` is the `reason` of the server's Status, or `Unknown`. */
export class ApiRefusal extends KeelsonError {
  /** The HTTP status code. */
  readonly status: number

  constructor(reason: string, message: string, status = 500) {
    super(reason, message)
    this.status = status
  }
}

/** One event of a watch. */
export interface ApiEvent {
  readonly type: string
  readonly object: JsonObject
}

const METADATA = 'application/json;as=PartialObjectMetadata;g=meta.k8s.io;v=v1'
const CALL_MS = 60_000
/** How long an unused connection is kept. */
const IDLE_MS = 5000
/** How much of a response that is not a Status goes into an error message. */
const EXCERPT_LENGTH = 200

interface ApiRequest {
  readonly method: string
  readonly body?: JsonObject | undefined
  readonly type?: string
  readonly accept?: string
  readonly signal: AbortSignal
}

/**
 * An HTTP client of any Kubernetes API server. The built-in controllers use nothing else, so each
 * of them can be replaced by an external one.
 */
export class ApiClient {
  readonly #options: ApiClientOptions
  /** Not the global agent, which would reuse connections that were verified under other rules. */
  readonly #agent = new Agent({ keepAlive: true, timeout: IDLE_MS })

  constructor(options: ApiClientOptions) {
    this.#options = options
  }

  /** Sends one request. Rejects with {@link ApiRefusal} for an error response. */
  async call(method: string, path: string, body?: JsonObject, type = 'json'): Promise<JsonObject> {
    const signal = AbortSignal.timeout(this.#options.callMs ?? CALL_MS)
    const response = await this.#send(path, { method, body, type: `application/${type}`, signal })
    const answer = parseObject(await readText(response))
    if (answer === undefined) throw new Error(`the response to ${method} ${path} is not JSON`)
    return answer
  }

  /** Yields the events of a watch until it ends. Leaving the loop closes the connection. */
  async *watch(
    path: string,
    signal: AbortSignal,
    metadataOnly = false,
  ): AsyncGenerator<ApiEvent, void, void> {
    const accept = metadataOnly ? METADATA : 'application/json'
    const response = await this.#send(path, { method: 'GET', accept, signal })
    for await (const line of splitLines(response)) {
      const event = JSON.parse(line) as JsonObject
      yield { type: textIn(event, 'type'), object: partOf(event, 'object') }
    }
  }

  /** Resolves with a successful response. */
  async #send(path: string, sent: ApiRequest): Promise<IncomingMessage> {
    const { url, name, credentials, headers } = this.#options
    const { method, body, type = 'application/json', accept = 'application/json', signal } = sent
    const { cert, key, authorization } = (await credentials?.get()) ?? {}
    const text = body === undefined ? '' : JSON.stringify(body)
    // Node omits the body of a DELETE unless its length is set.
    const content =
      text === '' ? {} : { 'content-type': type, 'content-length': Buffer.byteLength(text) }
    const options: RequestOptions = {
      ...trustOptions(this.#options),
      method,
      cert,
      key,
      signal,
      headers: {
        ...headers,
        ...content,
        ...(authorization === undefined ? {} : { authorization }),
        'user-agent': `${name}/1`,
        accept,
      },
    }
    const target = new URL(url.replace(/\/+$/, '') + path)
    const response = await new Promise<IncomingMessage>((resolve, reject) => {
      const outgoing =
        target.protocol === 'https:'
          ? request(target, { ...options, agent: this.#agent }, resolve)
          : plainRequest(target, options, resolve)
      // The listener stays: an abort raises an error on the request even after the response began.
      outgoing.on('error', reject).end(text)
    })
    const status = response.statusCode ?? 500
    if (status < 300) return response
    if (status === 401) credentials?.invalidate?.()
    throw refusalOf(status, await readText(response))
  }
}

function trustOptions({ ca, serverName, skipsVerification = false }: ApiAccess): RequestOptions {
  return tlsClientOptions({
    ...(ca === undefined ? {} : { ca }),
    ...(serverName === undefined ? {} : { serverName }),
    trustsAnybody: skipsVerification,
  })
}

/** A proxy in front of the server may answer with something other than a Status. */
function refusalOf(status: number, body: string): ApiRefusal {
  const answer = parseObject(body) ?? {}
  const message = textIn(answer, 'message') || `HTTP ${status} ${body.slice(0, EXCERPT_LENGTH)}`
  return new ApiRefusal(textIn(answer, 'reason') || 'Unknown', message.trim(), status)
}

function parseObject(text: string): JsonObject | undefined {
  try {
    const value: unknown = JSON.parse(text)
    return typeof value === 'object' && value !== null ? (value as JsonObject) : undefined
  } catch {
    return undefined
  }
}

import { request as plainRequest, type IncomingMessage } from 'node:http'
import { request, type RequestOptions } from 'node:https'
import { createInterface } from 'node:readline'
import { KeelsonError } from '../../base/index.ts'
import type { JsonObject } from '../../proto/index.ts'
import { partOf, textIn, textOf } from '../api/json.ts'

/** Where an API is, and as whom it is asked. */
export interface ApiAccess {
  readonly url: string
  readonly ca: string
  readonly cert: string
  readonly key: string
  /** What the program calls itself: the manager of what it writes. */
  readonly name: string
  /** How long a call may take; a minute. */
  readonly callMs?: number
}

/** The API's refusal; the code is its reason. */
export class ApiRefusal extends KeelsonError {}

/** One event of a watch. */
export interface ApiEvent {
  readonly type: string
  readonly object: JsonObject
}

const METADATA = 'application/json;as=PartialObjectMetadata;g=meta.k8s.io;v=v1'

/** Whoever has no answer by then has lost it, and asks again. */
const CALL_MS = 60_000

interface Asked {
  readonly method: string
  readonly body?: JsonObject | undefined
  readonly type?: string
  readonly accept?: string
  readonly signal?: AbortSignal
}

/**
 * Any server of the Kubernetes API, over HTTP as everybody else. Controllers have nothing but this,
 * so that another could take the place of each.
 */
export class ApiClient {
  readonly #access: ApiAccess

  constructor(access: ApiAccess) {
    this.#access = access
  }

  /** One call; rejects with {@link ApiRefusal}. */
  async call(method: string, path: string, body?: JsonObject, type = 'json'): Promise<JsonObject> {
    const signal = AbortSignal.timeout(this.#access.callMs ?? CALL_MS)
    const response = await this.#send(path, { method, body, type: `application/${type}`, signal })
    const pieces: Buffer[] = []
    for await (const piece of response as AsyncIterable<Buffer>) pieces.push(piece)
    const answer = JSON.parse(Buffer.concat(pieces).toString()) as JsonObject
    if ((response.statusCode ?? 500) < 400) return answer
    throw new ApiRefusal(textOf(answer['reason'] ?? 'Unknown'), textIn(answer, 'message'))
  }

  /** The events of a watch until it ends; with `metadataOnly`, of what all objects have. */
  async *watch(
    path: string,
    signal: AbortSignal,
    metadataOnly = false,
  ): AsyncGenerator<ApiEvent, void, void> {
    const accept = metadataOnly ? METADATA : 'application/json'
    const response = await this.#send(path, { method: 'GET', accept, signal })
    for await (const line of createInterface({ input: response })) {
      const event = JSON.parse(line) as JsonObject
      // A refusal comes without an event around it.
      if (event['kind'] === 'Status') throw new ApiRefusal('Refused', textIn(event, 'message'))
      yield { type: textIn(event, 'type'), object: partOf(event, 'object') }
    }
  }

  #send(path: string, asked: Asked): Promise<IncomingMessage> {
    const { url, name, ca, cert, key } = this.#access
    const { method, body, type = 'application/json', accept = 'application/json', signal } = asked
    const text = body === undefined ? '' : JSON.stringify(body)
    // Node leaves the body of a DELETE out unless its length is said.
    const content =
      text === '' ? {} : { 'content-type': type, 'content-length': Buffer.byteLength(text) }
    const options: RequestOptions = {
      method,
      ca,
      cert,
      key,
      headers: { 'user-agent': `${name}/1`, accept, ...content },
      ...(signal === undefined ? {} : { signal }),
    }
    const send = url.startsWith('https:') ? request : plainRequest
    return new Promise((resolve, reject) => {
      send(new URL(path, url), options, resolve).once('error', reject).end(text)
    })
  }
}

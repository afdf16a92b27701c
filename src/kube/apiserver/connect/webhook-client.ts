import { request, type IncomingMessage, type RequestOptions } from 'node:http'
import type { Clock, Random } from '../../../base/index.ts'
import type { JsonObject } from '../../../proto/index.ts'
import { finalTlsOptions } from '../../../rpc/index.ts'
import { cleanTarget, cleanTargetPath } from '../../api/go-url.ts'
import { partOf, textIn, textOf } from '../../api/json.ts'
import { serviceEndpoint } from '../aggregation/service-endpoints.ts'
import type { RequestDeadline } from '../flow/request-deadline.ts'
import type { WatchCacheContents } from '../storage/watch-cache-contents.ts'
import { DialerConnectionPool } from './dialer-connection-pool.ts'
import { dialDirectly, HEADER_BYTES_MAX, type Dialer } from './dialer.ts'
import { failureText, readAnswer, type WebhookReply } from './webhook-reply.ts'
import { exactText } from '../../api/numbers/exact-json.ts'

/** Larger than any request, since converted objects may grow. */
const ANSWER_BYTES_MAX = 16 << 20
const REDIRECTS_MAX = 10

/** What a {@link WebhookClient} works with. `registry` resolves Services. */
export interface WebhookClientOptions {
  readonly registry: WatchCacheContents
  readonly clock: Clock
  readonly random: Random
  readonly dial: Dialer
}

/** Calls admission and conversion webhooks, over connections that stay open between calls. */
export class WebhookClient {
  readonly #options: WebhookClientOptions
  readonly #pool = new DialerConnectionPool()

  constructor(options: WebhookClientOptions) {
    this.#options = options
  }

  /**
   * Posts a review to the webhook of a `clientConfig`. The call ends after `timeoutMs`, or with
   * the request that `deadline` belongs to. Rejects with the cause of a failure.
   */
  async call(
    config: JsonObject,
    review: JsonObject,
    timeoutMs: number,
    deadline?: RequestDeadline,
  ): Promise<JsonObject> {
    const limitMs = Math.min(timeoutMs, deadline?.remainingMs ?? Infinity)
    const { host, path: bare } = targetOf(config)
    const path = `${bare}?timeout=${Math.ceil(limitMs / 1000)}s`
    const call = new AbortController()
    const late = (): void => call.abort(new Error('context deadline exceeded'))
    const timer = this.#options.clock.after(timeoutMs, late)
    const reply = this.#post(config, { host, path }, Buffer.from(exactText(review)), call.signal)
      .catch((error: unknown) => {
        throw new Error(
          `Post "https://${host}${path}": ${failureText(call.signal.reason ?? error)}`,
        )
      })
      .finally(() => timer.cancel())
    const raced = deadline?.race(reply) ?? reply
    return readAnswer(
      await raced.catch((error: unknown) => {
        late()
        throw error
      }),
    )
  }

  async #post(
    config: JsonObject,
    { host, path: first }: WebhookTarget,
    body: Buffer,
    signal: AbortSignal,
  ): Promise<WebhookReply> {
    const server = new URL(`https://${host}`)
    const headers = {
      host,
      accept: 'application/json, */*',
      'content-type': 'application/json',
      'content-length': body.length,
      'user-agent': 'kube-apiserver-admission',
    }
    const route = this.#route(config, server, signal)
    const options = { ...route, method: 'POST', headers, signal, maxHeaderSize: HEADER_BYTES_MAX }
    let path = first
    for (let redirects = 0; redirects < REDIRECTS_MAX; redirects++) {
      const response = await send({ ...options, path }, body)
      const reply = await readReply(response)
      // Frameworks redirect to the path with the trailing slash that was cleaned away.
      const { location } = response.headers
      if ((reply.status !== 307 && reply.status !== 308) || location === undefined) return reply
      const next = new URL(location, server.origin + path)
      if (next.origin !== server.origin) throw new Error(`refusing a redirect to ${next.origin}`)
      path = next.pathname + next.search
    }
    throw new Error(`stopped after ${REDIRECTS_MAX} redirects`)
  }

  /** A URL is dialled directly, as upstream does. Throws if a Service has no endpoint. */
  #route(config: JsonObject, url: URL, signal: AbortSignal): RequestOptions {
    const { registry, random, dial } = this.#options
    const ca = Buffer.from(textIn(config, 'caBundle'), 'base64').toString().trim()
    const serverName = url.hostname.replace(/^\[|\]$/g, '')
    const tls = finalTlsOptions({ ...(ca === '' ? {} : { ca }), serverName })
    const port = Number(url.port || 443)
    const service = partOf(config, 'service')
    const place = { name: textIn(service, 'name'), namespace: textIn(service, 'namespace'), port }
    const backend =
      config['service'] === undefined
        ? { host: serverName, port, dial: dialDirectly, tls }
        : { ...serviceEndpoint(registry, random, place), dial, tls }
    return this.#pool.route(backend, `${serverName} ${ca}`, signal)
  }
}

type WebhookTarget = ReturnType<typeof cleanTarget>

function targetOf(config: JsonObject): WebhookTarget {
  if (config['service'] === undefined) return cleanTarget(textIn(config, 'url'))
  const { name, namespace, path, port = 443 } = partOf(config, 'service')
  return {
    host: `${textOf(name)}.${textOf(namespace)}.svc:${textOf(port)}`,
    path: cleanTargetPath(textOf(path)),
  }
}

function send(options: RequestOptions, body: Buffer): Promise<IncomingMessage> {
  return new Promise((resolve, reject) => {
    let isAnswered = false
    const sent = request(options, (response) => {
      isAnswered = true
      resolve(response)
    })
    sent.on('error', (error: NodeJS.ErrnoException) => {
      // The server may close an idle connection just as it is used again.
      const isStale = sent.reusedSocket && (error.code === 'ECONNRESET' || error.code === 'EPIPE')
      if (isStale && !isAnswered) resolve(send(options, body))
      else reject(error)
    })
    sent.end(body)
  })
}

async function readReply(response: IncomingMessage): Promise<WebhookReply> {
  const pieces: Buffer[] = []
  let size = 0
  for await (const piece of response as AsyncIterable<Buffer>) {
    pieces.push(piece)
    size += piece.length
    if (size > ANSWER_BYTES_MAX) {
      throw new Error(`the response is larger than ${ANSWER_BYTES_MAX} bytes`)
    }
  }
  const { statusCode: status = 0, headers } = response
  return { status, type: headers['content-type'] ?? '', text: Buffer.concat(pieces).toString() }
}

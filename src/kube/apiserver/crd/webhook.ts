import { tlsClientOptions } from '../../../rpc/index.ts'
import { errorText } from '../../../base/index.ts'
import type { JsonObject } from '../../../proto/index.ts'
import { isObject } from '../../api/json.ts'
import { parseJson } from '../../api/nesting.ts'
import { dialDirectly, openRequest, type Dialer } from '../connect/dialer.ts'

/** How to reach a webhook. */
export interface WebhookTarget {
  /** Gives the path, the Host header and the TLS server name. */
  readonly url: URL
  /** The address to connect to, if not the URL's host. */
  readonly host?: string
  readonly port?: number
  /** For a webhook behind a Service. A URL is dialled directly, as upstream does. */
  readonly dial?: Dialer
  /** The CA bundle as PEM; empty for the default roots. */
  readonly ca: string
}

const TIMEOUT_S = 30
/** Larger than any request, since converted objects may grow. */
const ANSWER_BYTES_MAX = 16 << 20

/** Calls a webhook, with limits on time and response size. Rejects with the cause of a failure. */
export async function callWebhook(target: WebhookTarget, review: JsonObject): Promise<JsonObject> {
  try {
    return await ask(target, Buffer.from(JSON.stringify(review)))
  } catch (error) {
    const isLate = error instanceof Error && error.name === 'TimeoutError'
    const why = isLate ? 'context deadline exceeded' : errorText(error)
    throw new Error(`Post "${target.url.href}?timeout=${TIMEOUT_S}s": ${why}`, { cause: error })
  }
}

function ask(target: WebhookTarget, body: Buffer): Promise<JsonObject> {
  const { url, host, port, ca, dial = dialDirectly } = target
  const signal = AbortSignal.timeout(TIMEOUT_S * 1000)
  const serverName = url.hostname.replace(/^\[|\]$/g, '')
  const backend = {
    host: host ?? serverName,
    port: port ?? Number(url.port || 443),
    dial,
    tls: tlsClientOptions({ ...(ca === '' ? {} : { ca }), serverName }),
  }
  const path = `${url.pathname}?timeout=${TIMEOUT_S}s`
  const headers = {
    host: url.host,
    accept: 'application/json',
    'content-type': 'application/json',
    'content-length': body.length,
  }
  return new Promise((resolve, reject) => {
    const sent = openRequest(backend, { path, method: 'POST', headers, signal })
    sent.once('response', (response) => {
      const pieces: Buffer[] = []
      let size = 0
      response.on('data', (piece: Buffer) => {
        pieces.push(piece)
        size += piece.length
        if (size > ANSWER_BYTES_MAX) {
          response.destroy(new Error(`the response is larger than ${ANSWER_BYTES_MAX} bytes`))
        }
      })
      response.once('error', reject)
      response.once('end', () => {
        try {
          resolve(answerIn(response.statusCode ?? 0, Buffer.concat(pieces).toString()))
        } catch (error) {
          reject(error)
        }
      })
    })
    sent.once('error', reject).end(body)
  })
}

/** Throws unless the response is a 2xx with a JSON object. */
function answerIn(status: number, text: string): JsonObject {
  if (status < 200 || status > 299) {
    throw new Error(`the server responded with the status code ${status}`)
  }
  const answer = parseJson(text)
  if (isObject(answer)) return answer
  throw new Error('the response is not a JSON object')
}

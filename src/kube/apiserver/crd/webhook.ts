import { request } from 'node:https'
import { errorText } from '../../../base/index.ts'
import type { JsonObject } from '../../../proto/index.ts'
import { isObject } from '../../api/json.ts'
import { parseJson } from '../../api/nesting.ts'

/** Where somebody answers questions of the API. */
export interface WebhookPlace {
  /** As it is told. */
  readonly url: URL
  /** Whom the connection goes to, where that is not who the address names. */
  readonly host?: string
  readonly port?: number
  /** Who signs for it, as PEM; the usual ones where it is empty. */
  readonly ca: string
}

const TIMEOUT_S = 30
/** More than any question, so that an answer may be longer. */
const ANSWER_BYTES_MAX = 16 << 20

/** Asks a webhook, for a limited time and for an answer of limited size. Rejects with why not. */
export async function askWebhook(place: WebhookPlace, question: JsonObject): Promise<JsonObject> {
  try {
    return await ask(place, Buffer.from(JSON.stringify(question)))
  } catch (error) {
    const isLate = error instanceof Error && error.name === 'TimeoutError'
    const why = isLate ? 'context deadline exceeded' : errorText(error)
    throw new Error(`Post "${place.url.href}?timeout=${TIMEOUT_S}s": ${why}`, { cause: error })
  }
}

function ask({ url, host, port, ca }: WebhookPlace, body: Buffer): Promise<JsonObject> {
  const signal = AbortSignal.timeout(TIMEOUT_S * 1000)
  const address = {
    host: host ?? url.hostname.replace(/^\[|\]$/g, ''),
    port: port ?? Number(url.port || 443),
    path: `${url.pathname}?timeout=${TIMEOUT_S}s`,
    ...(host === undefined ? {} : { servername: url.hostname }),
    ...(ca === '' ? {} : { ca }),
  }
  const headers = {
    host: url.host,
    accept: 'application/json',
    'content-type': 'application/json',
    'content-length': body.length,
  }
  return new Promise((resolve, reject) => {
    const sent = request({ ...address, method: 'POST', headers, signal }, (response) => {
      const pieces: Buffer[] = []
      let size = 0
      response.on('data', (piece: Buffer) => {
        pieces.push(piece)
        size += piece.length
        if (size > ANSWER_BYTES_MAX) {
          response.destroy(new Error(`the answer is longer than ${ANSWER_BYTES_MAX} bytes`))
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

/** Throws for what is none. */
function answerIn(status: number, text: string): JsonObject {
  if (status < 200 || status > 299) {
    throw new Error(`the server responded with the status code ${status}`)
  }
  const answer = parseJson(text)
  if (isObject(answer)) return answer
  throw new Error('the answer is no object')
}

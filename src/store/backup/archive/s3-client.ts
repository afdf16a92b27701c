import { createHash } from 'node:crypto'
import type { IncomingHttpHeaders, IncomingMessage } from 'node:http'
import { Readable } from 'node:stream'
import { AwsV4Signer } from 'aws4fetch'
import { EMPTY_BYTES, errorText, printable, sleep } from '../../../base/index.ts'
import { proxyFromEnv, sendHttp1, systemTrust } from '../../../rpc/index.ts'
import { realClock, realRandom } from '../../../os/index.ts'
import { ArchiveError, readAll, type BackupEnvironmentVariables } from './place.ts'
import type { BackupFileRange } from './place.ts'
import type { S3Address } from './s3-address.ts'
import { readCredentials } from './s3-credentials.ts'
import { retryPauseMs, type S3ErrorAnswer } from './s3-retries.ts'
import { elements, textOf } from './s3-xml.ts'

/** A request fails after this long without traffic. */
const IDLE_MS = 60_000

/**
 * How long the attempts at a client's first read wait for a response. A command begins with a read,
 * and so names a silent server quickly. The second leaves time for a name server that is down.
 */
const FIRST_ANSWER_MS = [3000, 7000]
/** A proxy answers with these while the server behind it is down. */
const GATEWAY_STATUSES = new Set([502, 503, 504])

/** A server has sent no response in time. */
class Silence extends ArchiveError {}

/** A server has answered with an error. */
class Refusal extends ArchiveError {
  readonly answer: S3ErrorAnswer

  constructor(text: string, answer: S3ErrorAnswer) {
    super(GATEWAY_STATUSES.has(answer.status) ? 'unreachable' : 'refused', printable(text))
    this.answer = answer
  }
}

/** Whether a request has failed because its object or its upload does not exist. */
export function isMissing(error: unknown): boolean {
  if (!(error instanceof Refusal)) return false
  return error.answer.status === 404 && error.answer.code !== 'NoSuchBucket'
}

/** A request to a bucket. */
export interface S3Request {
  readonly method: 'GET' | 'PUT' | 'POST' | 'DELETE'
  /** The object's key; empty for the bucket itself. */
  readonly key: string
  readonly query?: Readonly<Record<string, string>>
  /** The value of the header `Range`. */
  readonly range?: string | undefined
  readonly body?: Uint8Array
  readonly signal: AbortSignal | undefined
}

/** A response that was read to its end. */
export interface S3Response {
  readonly xml: string
  readonly headers: IncomingHttpHeaders
}

/**
 * Signs and sends requests, and repeats them by the rules of `s3-retries.ts`. It follows no
 * redirect, so they go to the given server alone. Its methods throw `ArchiveError`.
 */
export class S3Client {
  readonly #address: S3Address
  readonly #env: BackupEnvironmentVariables
  readonly #random = realRandom()
  /** Whether anything has answered, be it only a proxy. */
  #hasAnswered = false
  #isServerKnown = false
  /** How far the server's clock is ahead, once it has refused a signature for its time. */
  #skewMs = 0

  constructor(address: S3Address, env: BackupEnvironmentVariables) {
    this.#address = address
    this.#env = env
  }

  /** Sends a request, and reads its response. */
  call(request: S3Request): Promise<S3Response> {
    return this.#retrying(request, async (attempt) => {
      const response = await this.#open(request, attempt)
      const body = await readAll(response).catch((cause: unknown) => {
        throw this.#interruption(request, cause)
      })
      const xml = body.toString()
      // The completion of an upload sends its status before it knows the outcome.
      if (elements(xml, 'Error').length > 0) throw this.#refusal(request, response, xml)
      return { xml, headers: response.headers }
    })
  }

  /** Reads an object from `start` up to `end`. A download that breaks off resumes where it was. */
  async download(request: S3Request, start: number, end: number): Promise<BackupFileRange> {
    const first = await this.#openRange(request, start, end)
    if (first === undefined) return { bytes: 0, stream: Readable.from([]) }
    const pieces = this.#resuming(request, first, start, end)
    const length = first.headers['content-length']
    if (length === undefined) {
      const whole = await readAll(pieces)
      return { bytes: whole.length, stream: Readable.from([whole]) }
    }
    const bytes = Math.min(offsetOf(first, start) + Number(length), end) - start
    const stream = Readable.from(pieces, { highWaterMark: 1 }).once('close', () => first.destroy())
    return { bytes: Math.max(bytes, 0), stream }
  }

  async *#resuming(
    request: S3Request,
    first: IncomingMessage,
    start: number,
    end: number,
  ): AsyncGenerator<Uint8Array, void, void> {
    let next = start
    let response = first
    for (let failures = 1; ; failures++) {
      let offset = offsetOf(response, next)
      try {
        for await (const piece of response as AsyncIterable<Buffer>) {
          const wanted = piece.subarray(Math.max(next - offset, 0), end - offset)
          offset += piece.length
          next += wanted.length
          if (wanted.length > 0) {
            failures = 1
            yield wanted
          }
          if (offset > end) break
        }
        return
      } catch (cause) {
        if (next === end) return
        await this.#pauseAfter(this.#interruption(request, cause), failures, request.signal)
      }
      const resumed = await this.#openRange(request, next, end)
      if (resumed === undefined) return
      if (resumed.headers.etag !== first.headers.etag) {
        resumed.destroy()
        throw this.#interruption(request, new Error('the object was replaced meanwhile'))
      }
      response = resumed
    }
  }

  /** Undefined if the object ends before `start`, as an empty one always does. */
  async #openRange(
    request: S3Request,
    start: number,
    end: number,
  ): Promise<IncomingMessage | undefined> {
    const last = end === Infinity ? '' : end - 1
    const range = start === 0 && last === '' ? undefined : `bytes=${start}-${last}`
    try {
      return await this.#retrying(request, (attempt) => this.#open({ ...request, range }, attempt))
    } catch (error) {
      if (error instanceof Refusal && error.answer.status === 416) return undefined
      throw error
    }
  }

  async #retrying<Result>(
    { signal }: S3Request,
    send: (attempt: number) => Promise<Result>,
  ): Promise<Result> {
    for (let attempt = 0; ; attempt++) {
      try {
        return await send(attempt)
      } catch (error) {
        if (error instanceof Silence && attempt > 0) throw error
        await this.#pauseAfter(error, attempt + 1, signal)
      }
    }
  }

  /** Throws the error unless another attempt follows. */
  async #pauseAfter(error: unknown, count: number, signal: AbortSignal | undefined): Promise<void> {
    const answer = error instanceof Refusal ? error.answer : undefined
    const isOfConnection = error instanceof ArchiveError && error.code === 'unreachable'
    if (answer === undefined && !isOfConnection) throw error
    const failure = { answer, count, isServerKnown: this.#isServerKnown }
    const pauseMs = retryPauseMs(failure, this.#random)
    if (pauseMs === undefined) throw error
    await sleep(realClock, pauseMs, signal)
  }

  /** Resolves with a successful response, which the caller reads. */
  async #open(request: S3Request, attempt: number): Promise<IncomingMessage> {
    const response = await this.#sendInTime(request, attempt)
    if ((response.statusCode ?? 0) >= 300) {
      throw this.#refusal(request, response, (await readAll(response).catch(() => '')).toString())
    }
    this.#isServerKnown = true
    return response
  }

  async #sendInTime(request: S3Request, attempt: number): Promise<IncomingMessage> {
    if (this.#hasAnswered || request.method !== 'GET') return this.#send(request)
    const limitMs = FIRST_ANSWER_MS[attempt] ?? Math.max(...FIRST_ANSWER_MS)
    const late = new AbortController()
    const timer = setTimeout(() => late.abort(), limitMs)
    const signal = request.signal ? AbortSignal.any([request.signal, late.signal]) : late.signal
    try {
      const response = await this.#send({ ...request, signal })
      this.#hasAnswered = true
      return response
    } catch (cause) {
      if (!late.signal.aborted) throw cause
      const { origin } = new URL(this.#address.bucketUrl)
      const text = `cannot reach ${origin}: no answer within ${limitMs / 1000} s`
      throw new Silence('unreachable', text, { cause })
    } finally {
      clearTimeout(timer)
    }
  }

  /** Reads the credentials each time, so that a rotated file takes effect. */
  async #send(request: S3Request): Promise<IncomingMessage> {
    const { method, key, query = {}, range, body, signal } = request
    const { bucketUrl, region } = this.#address
    const path = key === '' ? '' : `/${key.split('/').map(encode).join('/')}`
    const pairs = Object.entries(query).map(([name, value]) => `${name}=${encode(value)}`)
    const { url, headers } = await new AwsV4Signer({
      ...(await readCredentials(this.#env)),
      service: 's3',
      region,
      method,
      datetime: new Date(Date.now() + this.#skewMs).toISOString().replaceAll(/[-:]|\.\d+/g, ''),
      url: bucketUrl + path + (pairs.length === 0 ? '' : `?${pairs.join('&')}`),
      headers: { ...bodyHeaders(body), ...(range && { range }) },
    }).sign()
    const trust = url.protocol === 'https:' ? systemTrust() : {}
    const options = { method, headers: Object.fromEntries(headers), signal, timeout: IDLE_MS }
    const proxy = proxyFromEnv(url, this.#env)
    const sent = sendHttp1(url, { ...options, ...trust, proxy }, body)
    return sent.catch((cause: NodeJS.ErrnoException) => {
      const why = errorText(cause) || `${cause.code}`
      // An error of the way to the proxy names both.
      const text = proxy && cause.cause ? why : `cannot reach ${url.origin}: ${why}`
      throw new ArchiveError('unreachable', text, { cause })
    })
  }

  #interruption({ key }: S3Request, cause: unknown): ArchiveError {
    const text = `the download of s3://${this.#address.bucket}/${key} was interrupted`
    return new ArchiveError('unreachable', `${text}: ${errorText(cause)}`, { cause })
  }

  /** Also notes what the answer says of the server. */
  #refusal({ method, key }: S3Request, response: IncomingMessage, xml: string): Refusal {
    const { bucket, region } = this.#address
    const { headers, statusCode: status = 0 } = response
    const code = textOf(xml, 'Code')
    this.#isServerKnown ||= code !== ''
    if (code === 'RequestTimeTooSkewed') {
      this.#skewMs = Date.parse(headers.date ?? '') - Date.now() || 0
    }
    const said = [code, textOf(xml, 'Message')].filter(Boolean).join(': ')
    const actual = headers['x-amz-bucket-region'] ?? region
    const hint = actual === region ? '' : ` (the bucket is in the region ${String(actual)})`
    const text = `${method} s3://${bucket}/${key}: ${status} ${said || response.statusMessage}`
    return new Refusal(text + hint, { status, code, retryAfter: headers['retry-after'] })
  }
}

/** Where a response begins in its object. A server may ignore `Range`, and send all. */
function offsetOf(response: IncomingMessage, asked: number): number {
  // rclone sends a range with the status 200.
  const isPart = response.statusCode === 206 || response.headers['content-range'] !== undefined
  return isPart ? asked : 0
}

/** The signature covers the body. A bucket with Object Lock also requires its MD5. */
function bodyHeaders(body: Uint8Array | undefined): Record<string, string> {
  const sha256 = createHash('sha256').update(body ?? EMPTY_BYTES)
  const headers = { 'x-amz-content-sha256': sha256.digest('hex') }
  if (body === undefined) return headers
  return { ...headers, 'content-md5': createHash('md5').update(body).digest('base64') }
}

/** RFC 3986's encoding, which the signature uses. */
function encode(text: string): string {
  return encodeURIComponent(text).replaceAll(/[!'()*]/g, (mark) => {
    return `%${mark.charCodeAt(0).toString(16).toUpperCase()}`
  })
}

import { unlessThrown } from '../../../base/index.ts'
import type { ApiError } from '../api-error.ts'
import type { RequestDeadline } from '../flow/request-deadline.ts'
import type {
  ApiRequest,
  ApiResponse,
  ParsedJsonGetter,
  ResponseBody,
  StreamedResponseBody,
  UpgradeResponseBody,
} from './message.ts'
import { readAccept, type NegotiatedFormat } from './negotiate.ts'
import { metaAnswer, type VerbHttpResponse } from './response.ts'
import { warningHeaders } from './warning-headers.ts'

const JSON_FORM: NegotiatedFormat = { encoding: 'json', as: 'object', version: '' }
const CACHE_CONTROL = 'no-cache, private'

/** The response for a handler's answer, or 304 if the client's ETag matches. */
export function respond(
  request: ApiRequest,
  deadline: RequestDeadline,
  { status, type, pieces, read, rest, etag }: VerbHttpResponse,
): ApiResponse {
  const headers: Record<string, string | readonly string[]> = {
    'content-type': type,
    'cache-control': CACHE_CONTROL,
  }
  if (etag !== undefined) {
    headers['etag'] = etag
    headers['vary'] = 'Accept'
    if (request.headers['if-none-match'] === etag) return { status: 304, headers, body: whole([]) }
  }
  const body = rest === undefined ? whole(pieces, read) : streamOf(rest, deadline, false, read)
  return { status, headers, body }
}

/** The `Status` response for an error. */
export function refuse(request: ApiRequest, error: ApiError): ApiResponse {
  const { status, type, pieces } = metaAnswer(error.status, error.toStatus(), errorForm(request))
  const seconds = error.details?.['retryAfterSeconds']
  const retry = typeof seconds === 'number' ? { 'retry-after': String(seconds) } : {}
  const headers = { 'content-type': type, 'cache-control': CACHE_CONTROL, ...retry }
  return { status, headers, body: whole(pieces) }
}

/** The response with a `Warning` header for each text. */
export function withWarnings(response: ApiResponse, warnings: readonly string[]): ApiResponse {
  if (warnings.length === 0) return response
  return { ...response, headers: { ...response.headers, warning: warningHeaders(warnings) } }
}

/** The same response with more headers. */
export function withHeaders(
  response: ApiResponse,
  more: Readonly<Record<string, string>> | undefined,
): ApiResponse {
  if (more === undefined) return response
  return { ...response, headers: { ...response.headers, ...more } }
}

/** Calls `done` once the body of a response has been produced, which may be at once. */
export function whenSent(response: ApiResponse, done: () => void): ApiResponse {
  const { body } = response
  if (body.type === 'stream') {
    const run: StreamedResponseBody['run'] = (sink) => body.run(sink).finally(done)
    return { ...response, body: { ...body, run } }
  }
  if (body.type === 'takeover') {
    const run: UpgradeResponseBody['run'] = (client) => body.run(client).finally(done)
    return { ...response, body: { ...body, run } }
  }
  done()
  return response
}

/** A body that pulls its chunks as fast as the client reads them, until the request ends. */
export function streamOf(
  chunks: AsyncIterable<Uint8Array>,
  deadline: RequestDeadline,
  isLive: boolean,
  read?: ParsedJsonGetter,
): StreamedResponseBody {
  const run: StreamedResponseBody['run'] = async (sink) => {
    let drained = Promise.withResolvers<void>()
    sink.onDrain(() => drained.resolve())
    for await (const chunk of chunks) {
      deadline.check()
      sink.write(chunk)
      if (!sink.isFull()) continue
      drained = Promise.withResolvers()
      await deadline.race(drained.promise)
    }
    if (read !== undefined) sink.offerValue?.(read)
  }
  return { type: 'stream', isLive, run }
}

function whole(pieces: readonly Uint8Array[], read?: ParsedJsonGetter): ResponseBody {
  return { type: 'whole', pieces, read }
}

/** Errors use the encoding of the Accept header, or JSON if that is unsupported. */
function errorForm({ headers }: ApiRequest): NegotiatedFormat {
  return unlessThrown(() => readAccept(headers['accept'])) ?? JSON_FORM
}

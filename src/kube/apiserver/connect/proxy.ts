import type { IncomingMessage } from 'node:http'
import { gunzipSync } from 'node:zlib'
import { errorText, hostAndPort, unlessThrown } from '../../../base/index.ts'
import { ApiError } from '../api-error.ts'
import { resourceAction } from '../authz/action.ts'
import { permit } from '../authz/authorize.ts'
import type { ApiVerbContext } from '../context.ts'
import type { RequestDeadline } from '../flow/request-deadline.ts'
import type { ApiResponse } from '../http/message.ts'
import type { ApiResourceRequest } from '../http/request.ts'
import { streamOf } from '../http/respond.ts'
import { proxyPrefix } from './connect-options.ts'
import { rewriteLinks, throughProxy, type ProxySubresourceUrlMapping } from './proxy-links.ts'
import { proxyBackend } from './proxy-target.ts'
import { exchange, isUpgrade, passedThrough, responseOf } from './relay.ts'

/** A larger page passes with its links unchanged, so that memory stays bounded. */
const PAGE_BYTES_MAX = 4 << 20
/** A pod must not open the API server's origin to other sites. */
const CORS = /^access-control-allow-(credentials|headers|methods|origin)$/

/** Serves the `proxy` of a pod, Service or node. Rejects with `ApiError`. */
export async function proxy(
  context: ApiVerbContext,
  call: ApiResourceRequest,
  url: URL,
): Promise<ApiResponse> {
  const { request, deadline } = call
  const { method } = request
  if (call.kind.kind === 'Node' && isUpgrade(request)) {
    // The agent sees only this server's certificate, and its upgrades are exec and the like.
    const about = { resource: 'nodes', subresource: 'proxy', name: call.target.name }
    permit(context.authorize, call.user, resourceAction({ verb: 'create', ...about }))
  }
  const backend = await proxyBackend(context, call)
  const prefix = proxyPrefix(call, url)
  const rest = url.pathname.slice(prefix.length)
  if (rest === '' && (method === 'GET' || method === 'HEAD') && !isUpgrade(request)) {
    // Relative links resolve only below a path that ends in a slash.
    const headers = { location: `${prefix}/${url.search}` }
    return { status: 301, headers, body: { type: 'whole', pieces: [] } }
  }
  const backendHost = hostAndPort(backend.host, backend.port)
  const place = { prefix, backendHost, clientHost: request.headers['host'] || backendHost }
  const own = { host: place.clientHost, 'x-forwarded-uri': url.pathname }
  const headers = { ...passedThrough(request), ...own }
  const options = { method, path: (rest || '/') + url.search, headers }
  try {
    const reply = await exchange(backend, options, deadline, request.body)
    const response = withProxyHeaders(responseOf(reply, deadline), place)
    const hasPage = method !== 'HEAD' && isPage(reply.answer)
    return hasPage ? await withProxyLinks(response, reply.answer, place, deadline) : response
  } catch (error) {
    throw new ApiError('ServiceUnavailable', `error trying to reach service: ${errorText(error)}`)
  }
}

function withProxyHeaders(response: ApiResponse, place: ProxySubresourceUrlMapping): ApiResponse {
  const kept = Object.entries(response.headers).filter(([name]) => !CORS.test(name))
  const headers = Object.fromEntries(kept)
  const { location } = headers
  if (typeof location === 'string') headers['location'] = throughProxy(location, place)
  return { ...response, headers }
}

function isPage({ statusCode = 0, headers }: IncomingMessage): boolean {
  const { 'content-type': type = '', 'content-encoding': encoding = 'gzip' } = headers
  const isWhole = ![101, 204, 206, 304].includes(statusCode)
  return isWhole && /^text\/html\s*(;|$)/i.test(type) && encoding === 'gzip'
}

async function withProxyLinks(
  response: ApiResponse,
  answer: IncomingMessage,
  place: ProxySubresourceUrlMapping,
  deadline: RequestDeadline,
): Promise<ApiResponse> {
  const chunks: Buffer[] = []
  let size = 0
  for await (const chunk of answer.iterator({ destroyOnReturn: false }) as AsyncIterable<Buffer>) {
    chunks.push(chunk)
    size += chunk.length
    if (size > PAGE_BYTES_MAX) break
  }
  const { 'content-encoding': encoding, 'content-length': _, ...headers } = response.headers
  const page = size > PAGE_BYTES_MAX ? undefined : unpacked(Buffer.concat(chunks), encoding)
  if (page === undefined) {
    return { ...response, body: streamOf(joined(chunks, answer), deadline, true) }
  }
  // Latin-1 keeps every byte, whatever the page's character set is.
  const pieces = [Buffer.from(rewriteLinks(page.toString('latin1'), place), 'latin1')]
  return { status: response.status, headers, body: { type: 'whole', pieces } }
}

/** Undefined if the page is too large or not valid gzip. */
function unpacked(bytes: Buffer, encoding: unknown): Buffer | undefined {
  if (encoding !== 'gzip') return bytes
  return unlessThrown(() => gunzipSync(bytes, { maxOutputLength: PAGE_BYTES_MAX }))
}

async function* joined(
  first: readonly Buffer[],
  rest: AsyncIterable<Buffer>,
): AsyncGenerator<Buffer, void, void> {
  yield* first
  yield* rest
}

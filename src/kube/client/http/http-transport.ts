import { request as plainRequest, type IncomingMessage, type OutgoingHttpHeaders } from 'node:http'
import { Agent, request as secureRequest, type RequestOptions } from 'node:https'
import { tlsClientOptions, type TlsClientOptions } from '../../../rpc/index.ts'
import type { ApiAccess } from '../access.ts'
import type { HeaderMap, Transport, TransportRequest, TransportResponse } from '../transport.ts'

/** How long an unused HTTP/1.1 connection is kept. */
const IDLE_MS = 5000

/** A transport to an API server on the network. Idle connections do not keep the process alive. */
export function httpTransport(access: ApiAccess): Transport {
  const { credentials } = access
  const url = new URL(access.url)
  const prefix = url.pathname.replace(/\/+$/, '')
  const trust = trustOptions(access)
  // Not the global agent, which would reuse connections that were verified under other rules.
  const agent = new Agent({ keepAlive: true, timeout: IDLE_MS })
  return async (given) => {
    const { cert, key, authorization } = (await credentials?.get()) ?? {}
    // Node omits the body of a DELETE unless its length is set.
    const length = given.body === undefined ? undefined : String(given.body.length)
    const own = { 'content-length': length, authorization }
    const headers = mergeHeaders(access.headers ?? {}, given.headers, own)
    const { pathname, search } = new URL(url.origin + prefix + given.path)
    const request = { ...given, path: pathname + search, headers }
    const tls = url.protocol === 'https:' ? { ...trust, cert, key, agent } : undefined
    const response = await sendHttp1(url, request, tls)
    if (response.status === 401) credentials?.invalidate?.()
    return response
  }
}

async function sendHttp1(
  url: URL,
  { method, path, headers, body, signal }: TransportRequest,
  tls: RequestOptions | undefined,
): Promise<TransportResponse> {
  const options = { ...tls, method, path, signal, headers: headers as OutgoingHttpHeaders }
  const send = tls === undefined ? plainRequest : secureRequest
  const response = await new Promise<IncomingMessage>((resolve, reject) => {
    // The listener stays: an abort raises an error on the request even after the response began.
    send(url, options, resolve).on('error', reject).end(body)
  })
  return { status: response.statusCode ?? 500, headers: response.headers, body: response }
}

/** Later maps win, and headers without a value are left out. */
function mergeHeaders(...maps: readonly HeaderMap[]): HeaderMap {
  const entries = maps.flatMap((map) => Object.entries(map))
  const present = entries.filter(([, value]) => value !== undefined)
  return Object.fromEntries(present.map(([name, value]) => [name.toLowerCase(), value]))
}

function trustOptions({ ca, serverName, skipsVerification = false }: ApiAccess): TlsClientOptions {
  return tlsClientOptions({
    ...(ca === undefined ? {} : { ca }),
    ...(serverName === undefined ? {} : { serverName }),
    trustsAnybody: skipsVerification,
  })
}

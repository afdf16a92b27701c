import { request as requestHttp, type IncomingMessage, type RequestOptions } from 'node:http'
import { request as requestHttps } from 'node:https'
import type { HTTPGetAction } from '../../api/generated/core.ts'
import { KUBERNETES_VERSION } from '../../api/version.ts'
import { dialFailure, type Endpoint } from './endpoint.ts'

/** How much of a response or of a command's output is read. */
export const OUTPUT_BYTES_MAX: number = 10 * 1024
const REDIRECTS_MAX = 10
const REDIRECTS: ReadonlySet<number> = new Set([301, 302, 303, 307, 308])
const TIMED_OUT = 'context deadline exceeded (Client.Timeout exceeded while awaiting headers)'

type Headers = Readonly<Record<string, string | string[]>>

/**
 * Sends a GET, and resolves with the reason if it fails. As in the kubelet, certificates are not
 * verified, a redirect to another host passes without being followed, and hooks take any status.
 */
export async function checkHttp(
  { address, localAddress }: Endpoint,
  action: HTTPGetAction,
  { isProbe, signal }: { readonly isProbe: boolean; readonly signal: AbortSignal },
): Promise<string | undefined> {
  const path = action.path.startsWith('/') ? action.path : `/${action.path}`
  const options = { headers: headersOf(action, isProbe), signal, localAddress }
  let url = new URL(`${action.scheme.toLowerCase()}://${address}${path}`)
  try {
    for (let redirects = 0; redirects < REDIRECTS_MAX; redirects++) {
      const { statusCode = 0, headers: answered } = await get(url, options)
      if (isProbe && (statusCode < 200 || statusCode >= 400)) {
        return `HTTP probe failed with statuscode: ${statusCode}`
      }
      if (!REDIRECTS.has(statusCode) || answered.location === undefined) return undefined
      const next = new URL(answered.location, url)
      if (next.hostname !== url.hostname) return undefined
      url = next
    }
    return `Get "${url.href}": stopped after ${REDIRECTS_MAX} redirects`
  } catch (error) {
    return `Get "${url.href}": ${signal.aborted ? TIMED_OUT : dialFailure(url.host, error)}`
  }
}

function headersOf({ httpHeaders = [] }: HTTPGetAction, isProbe: boolean): Headers {
  const version = /\d+\.\d+/.exec(KUBERNETES_VERSION)?.[0]
  const headers = new Map<string, string | string[]>([
    ['user-agent', `kube-${isProbe ? 'probe' : 'lifecycle'}/${version}`],
    ['accept', '*/*'],
  ])
  for (const { name, value } of httpHeaders) {
    const key = name.toLowerCase()
    const same = httpHeaders.filter((one) => one.name.toLowerCase() === key)
    if (value === '' && (key === 'accept' || key === 'user-agent')) headers.delete(key)
    else headers.set(key, key === 'host' ? value : same.map((one) => one.value))
  }
  return Object.fromEntries(headers)
}

/** Reads the start of the body, so that a server with a short answer sees no reset. */
async function get(url: URL, given: RequestOptions): Promise<IncomingMessage> {
  const send = url.protocol === 'https:' ? requestHttps : requestHttp
  const response = await new Promise<IncomingMessage>((resolve, reject) => {
    const options = { ...given, agent: false, rejectUnauthorized: false }
    send(url, options, resolve).on('error', reject).end()
  })
  let bytes = 0
  for await (const chunk of response as AsyncIterable<Buffer>) {
    bytes += chunk.length
    if (bytes >= OUTPUT_BYTES_MAX) break
  }
  return response
}

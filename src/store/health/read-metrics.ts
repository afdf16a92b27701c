import { text } from 'node:stream/consumers'
import { parseEndpoint, sendHttp1, tlsClientOptions, type RpcClientTls } from '../../rpc/index.ts'

/** Fetches a member's metrics from its client URL, in the Prometheus text format. */
export async function readMetrics(
  url: string,
  tls: RpcClientTls | undefined,
  timeoutMs = 5000,
): Promise<string> {
  const endpoint = parseEndpoint(url)
  if (endpoint.type === 'tcp') return readPage(`${url}/metrics`, tls, timeoutMs)
  const page = `${endpoint.secure ? 'https' : 'http'}://localhost/metrics`
  return readPage(page, tls, timeoutMs, endpoint.path)
}

/** Fetches a page that a member serves over HTTP/1. */
export async function readPage(
  url: string,
  tls: RpcClientTls | undefined,
  timeoutMs: number,
  socketPath?: string,
): Promise<string> {
  const options = { ...tlsClientOptions(tls ?? {}), timeout: timeoutMs, agent: false, socketPath }
  const response = await sendHttp1(url, options)
  const page = await text(response)
  if (response.statusCode === 200) return page
  throw new Error(`${url} returned HTTP status ${response.statusCode}`)
}

import { text } from 'node:stream/consumers'
import { sendHttp1, tlsClientOptions, type ClientTls } from '../rpc/index.ts'

/** Fetches a member's metrics from its client URL, in the Prometheus text format. */
export async function readMetrics(
  url: string,
  tls: ClientTls | undefined,
  timeoutMs = 5000,
): Promise<string> {
  const options = { ...tlsClientOptions(tls ?? {}), timeout: timeoutMs, agent: false }
  const response = await sendHttp1(`${url}/metrics`, options)
  const metrics = await text(response)
  if (response.statusCode === 200) return metrics
  throw new Error(`${url}/metrics returned HTTP status ${response.statusCode}`)
}

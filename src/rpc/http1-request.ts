import { request as plainRequest, type IncomingMessage } from 'node:http'
import { request as secureRequest, type RequestOptions } from 'node:https'

/**
 * Sends one HTTP/1.1 request, over TLS if the URL says so, and resolves when the response begins.
 * It follows no redirect. `timeout` limits the time without traffic, also while the body is read.
 */
export function sendHttp1(
  url: URL | string,
  options: RequestOptions,
  body?: Uint8Array | string,
): Promise<IncomingMessage> {
  return new Promise((resolve, reject) => {
    const send = new URL(url).protocol === 'https:' ? secureRequest : plainRequest
    const sent = send(url, options, resolve)
    const { timeout } = options
    if (timeout !== undefined) {
      sent.on('timeout', () => sent.destroy(new Error(`no traffic for ${timeout / 1000} s`)))
    }
    // The listener stays: an abort raises an error on the request even after the response began.
    sent.on('error', reject).end(body)
  })
}

import { request as plainRequest, type IncomingMessage } from 'node:http'
import { request as secureRequest, type RequestOptions } from 'node:https'
import { PATIENT_DIALING } from '../base/index.ts'
import { throughProxy } from './proxy/route.ts'

/**
 * Sends one HTTP/1.1 request, over TLS if the URL says so, and resolves when the response begins.
 * It follows no redirect. `timeout` limits the time without traffic, also while the body is read.
 * `proxy` is the URL of a proxy to go through.
 */
export async function sendHttp1(
  url: URL | string,
  { proxy, ...given }: RequestOptions & { readonly proxy?: string | undefined },
  body?: Uint8Array | string,
): Promise<IncomingMessage> {
  const options = proxy === undefined ? given : await throughProxy(proxy, new URL(url), given)
  return new Promise((resolve, reject) => {
    const send = new URL(url).protocol === 'https:' ? secureRequest : plainRequest
    const sent = send(url, { ...PATIENT_DIALING, ...options }, resolve)
    const { timeout } = options
    if (timeout !== undefined) {
      sent.on('timeout', () => sent.destroy(new Error(`no traffic for ${timeout / 1000} s`)))
    }
    // After a switch of protocols, the response's socket is the caller's.
    if (sent.hasHeader('upgrade')) {
      sent.once('upgrade', (response, socket, head) => {
        socket.on('error', () => undefined).setTimeout(0)
        socket.unshift(head)
        resolve(response)
      })
    }
    // The listener stays: an abort raises an error on the request even after the response began.
    sent.on('error', reject).end(body)
  })
}

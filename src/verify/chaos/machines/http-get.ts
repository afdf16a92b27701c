import type { Socket } from 'node:net'
import { addAbortSignal } from 'node:stream'
import { text } from 'node:stream/consumers'
import { aborted } from '../../../base/index.ts'

/** A call fails unless it is answered within this time. */
export const CALL_MS = 2000

/** The body of a response on a new connection. Rejects if that is late, or its status not 200. */
export async function httpGet(
  connecting: Promise<Socket>,
  path: string,
  limitMs: number,
): Promise<string> {
  const late = AbortSignal.timeout(limitMs)
  const exchange = async (): Promise<string> => {
    const socket = await connecting
    addAbortSignal(late, socket).write(`GET ${path} HTTP/1.0\r\nHost: chaos.test\r\n\r\n`)
    return text(socket)
  }
  const [head = '', body = ''] = (await Promise.race([exchange(), aborted(late)])).split('\r\n\r\n')
  if (/^HTTP\S+ 200 /.test(head)) return body
  throw new Error(head.split('\r\n')[0] || 'the connection was closed')
}

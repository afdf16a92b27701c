import { METHODS } from 'node:http'
import type { Socket } from 'node:net'
import { handshakeMs } from '../limits.ts'

/** What every connection of HTTP/1 begins with; "PRI ", by which HTTP/2 does, is none of them. */
const HTTP1_STARTS = METHODS.map((method) => `${method} `)
const START_BYTES_MAX = Math.max(...HTTP1_STARTS.map(({ length }) => length))

/** What every handshake of TLS begins with. */
const TLS_START = 22

/** What a connection speaks, by its first bytes. */
export type Speech = 'tls' | 'http1' | 'http2'

/**
 * Waits for the first bytes of a connection, which say what it speaks, puts them back and tells;
 * the socket is paused then. A connection that says nothing for long is cut.
 */
export function sniff(socket: Socket, tell: (speech: Speech) => void): void {
  let head = Buffer.alloc(0)
  const cut = setTimeout(() => socket.destroy(), handshakeMs)
  const onData = (chunk: Buffer): void => {
    head = Buffer.concat([head, chunk])
    const speech = speechOf(head)
    if (speech === undefined) return
    clearTimeout(cut)
    socket.off('data', onData)
    socket.pause()
    socket.unshift(head)
    tell(speech)
  }
  socket.on('error', () => {})
  socket.once('close', () => clearTimeout(cut))
  socket.on('data', onData)
}

/**
 * Undefined while it cannot be known. What is neither counts as HTTP/2, which has a word for that
 * (RFC 9113, 3.4).
 */
function speechOf(head: Buffer): Speech | undefined {
  if (head[0] === TLS_START) return 'tls'
  const said = head.toString('latin1', 0, START_BYTES_MAX)
  if (HTTP1_STARTS.some((start) => said.startsWith(start))) return 'http1'
  return HTTP1_STARTS.some((start) => start.startsWith(said)) ? undefined : 'http2'
}

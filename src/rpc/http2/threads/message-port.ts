import { Duplex } from 'node:stream'
import { MessageChannel, type MessagePort } from 'node:worker_threads'
import type { RpcChannel } from '../../engine.ts'
import { Http2Channel } from '../client/http2-channel.ts'

/** A port closes with its thread, and a busy thread must not be disconnected. */
const NO_PINGS = { keepaliveIntervalMs: Infinity, keepaliveTimeoutMs: Infinity }

/**
 * A channel to a server in another thread. For each connection it calls `offer` with a port, which
 * that thread must serve or close.
 */
export function messagePortChannel(offer: (port: MessagePort) => void): RpcChannel {
  return new Http2Channel('unix:thread', NO_PINGS, (ready) => {
    const { port1, port2 } = new MessageChannel()
    offer(port2)
    process.nextTick(ready)
    return byteStreamOf(port1)
  })
}

/**
 * One end of a connection between threads. A port has no backpressure, so only HTTP/2's flow
 * control limits what waits in it for a busy thread.
 */
export function byteStreamOf(port: MessagePort): Duplex {
  const stream = new Duplex({
    read: () => {},
    write: (chunk: Buffer, _encoding, done) => {
      // The writer reuses its block, and posting a view would clone all of that block.
      const { buffer } = new Uint8Array(chunk)
      port.postMessage(buffer, [buffer])
      done()
    },
    final: (done) => {
      port.close()
      done()
    },
    destroy: (error, done) => {
      port.close()
      done(error)
    },
  })
  port.on('message', (bytes: ArrayBuffer) => stream.push(Buffer.from(bytes)))
  port.once('close', () => stream.push(null))
  return stream
}

/** The entry point of a connection thread. Its first message is the `ThreadSetup`. */
import { parentPort, type MessagePort } from 'node:worker_threads'
import { assert, NetworkError } from '../../base/index.ts'
import type { ServerOptions } from '../engine.ts'
import { Http2Server } from '../http2/server/server.ts'
import { RpcError } from '../status.ts'
import { Collector } from './collector.ts'
import { Forwarder } from './forwarder.ts'
import { Outbox } from './outbox.ts'
import type { Order, Report, ThreadSetup } from './setup.ts'

const port = parentPort
assert(port !== null, 'this module runs in a worker thread')
port.once('message', (setup: ThreadSetup) => serve(port, setup))

function serve(port: MessagePort, { paths, services, options, http1 }: ThreadSetup): void {
  const outbox = new Outbox(port)
  const forwarder = new Forwarder(paths, outbox)
  const collector = new Collector()
  const ownOptions: ServerOptions = {
    ...options,
    onAcceptorEvent: (event) => port.postMessage({ type: 'acceptor', event } satisfies Report),
    ...(http1 ? { onHttp1: (socket) => forwarder.tunnel(socket) } : {}),
  }
  const server = new Http2Server(forwarder.routes, new Set(services), ownOptions, (bytes) =>
    collector.left(bytes),
  )
  port.on('message', (message: ArrayBuffer | Order) => {
    if (message instanceof ArrayBuffer) forwarder.onBatch(message)
    else if (message.type === 'listen') {
      void listen(server, message).then((report) => port.postMessage(report))
    } else if (message.type === 'traffic') {
      void server.traffic().then((traffic) => port.postMessage({ type: 'traffic', traffic }))
    } else {
      void server.close(message.graceMs).then(() => {
        // Deliver the aborts of closed connections before the report.
        outbox.flush()
        port.postMessage({ type: 'closed' } satisfies Report)
      })
    }
  })
}

async function listen(
  server: Http2Server,
  { id, url }: Extract<Order, { type: 'listen' }>,
): Promise<Report> {
  try {
    return { type: 'listening', id, url: await server.listen(url) }
  } catch (error) {
    const known = error instanceof NetworkError || isInvalid(error)
    if (!known) throw error
    return { type: 'notListening', id, code: error.code, text: error.message }
  }
}

function isInvalid(error: unknown): error is RpcError & { readonly code: 'InvalidArgument' } {
  return error instanceof RpcError && error.code === 'InvalidArgument'
}

import { subscribe, unsubscribe } from 'node:diagnostics_channel'
import { once } from 'node:events'
import { createServer, type AddressInfo } from 'node:net'
import { Worker } from 'node:worker_threads'
import { test } from 'tap'
import { sendHttp1 } from '../../src/rpc/index.ts'
import { makeCertificates } from '../harness/certificates.ts'
import { startForwardProxy } from './forward-proxy.ts'

const SERVER_URL = 'https://far.test'
const REQUEST_CREATED = 'http.client.request.created'

/** A proxy and the server behind it, in a thread that runs while the client's is held up. */
const PROXIED_SERVER = `
const { parentPort, workerData } = require('node:worker_threads')
const server = require('node:https').createServer(workerData, (_, response) => response.end())
const proxy = require('node:http').createServer().on('connect', (_, socket) => {
  socket.write('HTTP/1.1 200 OK\\r\\n\\r\\n')
  server.emit('connection', socket)
})
proxy.listen(0, '127.0.0.1', () => parentPort.postMessage(proxy.address().port))`

void test('an HTTPS request through a proxy succeeds if the server outruns the client', async (t) => {
  const { ca, sign } = await makeCertificates()
  const { cert, key } = await sign({ hosts: ['far.test'] })
  const worker = new Worker(PROXIED_SERVER, { eval: true, workerData: { cert, key } })
  t.teardown(() => worker.terminate())
  const [port] = await once(worker, 'message')
  const proxy = `http://127.0.0.1:${port}`
  // As a busy machine does, just before the request takes its socket.
  const holdUp = (): void => void Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 300)
  subscribe(REQUEST_CREATED, holdUp)
  t.teardown(() => unsubscribe(REQUEST_CREATED, holdUp))

  t.equal((await sendHttp1(SERVER_URL, { proxy, ca })).resume().statusCode, 200)
  await t.rejects(sendHttp1(SERVER_URL, { proxy }), /certificate/)
})

void test('a TLS handshake through a proxy ends at a timeout or an abort', async (t) => {
  const silent = createServer((socket) => socket.resume())
  await once(silent.listen(0, '127.0.0.1'), 'listening')
  t.teardown(() => silent.close())
  const { url: proxy } = await startForwardProxy(t, (silent.address() as AddressInfo).port)
  await t.rejects(sendHttp1(SERVER_URL, { proxy, timeout: 50 }), /no traffic for 0.05 s/)

  const ending = new AbortController()
  silent.once('connection', (socket) => socket.once('data', () => ending.abort()))
  await t.rejects(sendHttp1(SERVER_URL, { proxy, signal: ending.signal }), /aborted/)
})

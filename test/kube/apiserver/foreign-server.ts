import { createServer, type Server } from 'node:https'
import type { IncomingMessage, ServerResponse } from 'node:http'
import type { AddressInfo } from 'node:net'
import type { Duplex } from 'node:stream'
import type { TLSSocket } from 'node:tls'
import type { Test } from 'tap'
import {
  ApiCertificateAuthority,
  type PemCertAndKey,
} from '../../../src/kube/pki/api-certificate-authority.ts'
import { FRONT_PROXY } from '../../../src/kube/api/request-headers.ts'
import type { JsonObject } from '../../../src/proto/index.ts'

export const GROUP = 'wardle.example.com'
export const VERSION = `/apis/${GROUP}/v1alpha1`
const FLUNDERS = `${VERSION}/namespaces/default/flunders`

/** What a server was asked, and by whom if it may be believed. */
export interface Asked {
  readonly method: string
  readonly url: string
  readonly headers: IncomingMessage['headersDistinct']
  readonly body: string
  readonly client: string
}

const FLUNDER = { kind: 'Flunder', apiVersion: `${GROUP}/v1alpha1`, metadata: { name: 'a' } }

/** What it says of itself. */
const DOCUMENTS: Readonly<Record<string, JsonObject>> = {
  [VERSION]: {
    kind: 'APIResourceList',
    apiVersion: 'v1',
    groupVersion: `${GROUP}/v1alpha1`,
    resources: [
      {
        name: 'flunders',
        singularName: 'flunder',
        namespaced: true,
        kind: 'Flunder',
        verbs: ['get', 'list', 'watch', 'create'],
        shortNames: ['fl'],
      },
      {
        name: 'flunders/status',
        singularName: '',
        namespaced: true,
        kind: 'Flunder',
        verbs: ['get'],
      },
    ],
  },
  '/openapi/v3': {
    paths: { [VERSION.slice(1)]: { serverRelativeURL: `/openapi/v3${VERSION}?hash=1` } },
  },
  [`/openapi/v3${VERSION}`]: { openapi: '3.0.0' },
  '/openapi/v2': {
    swagger: '2.0',
    paths: { [`${VERSION}/flunders`]: { get: {} }, '/apis/apps/v1/deployments': { get: {} } },
    definitions: {
      'com.example.wardle.v1alpha1.Flunder': { type: 'object' },
      'io.k8s.api.core.v1.Pod': { type: 'string' },
    },
  },
  [FLUNDERS]: { kind: 'FlunderList', apiVersion: `${GROUP}/v1alpha1`, items: [FLUNDER] },
}

/** Somebody else's API server, which believes nobody but the API that it is a part of. */
export class ForeignServer {
  readonly asked: Asked[] = []
  readonly frontProxy: PemCertAndKey
  /** Who has signed its certificate. */
  readonly ca: string
  readonly #server: Server
  #documents = DOCUMENTS

  private constructor(frontProxy: PemCertAndKey, ca: string, server: Server) {
    this.frontProxy = frontProxy
    this.ca = ca
    this.#server = server
    server.on('request', (request, response) => void this.#answer(request, response))
    server.on('upgrade', (request: IncomingMessage, socket: Duplex, head: Buffer) => {
      this.#upgrade(request, socket, head)
    })
  }

  /** `documents` are its answers, by path. */
  static async start(t: Test, documents = DOCUMENTS): Promise<ForeignServer> {
    const [proxies, servers] = await Promise.all([
      ApiCertificateAuthority.open(`${t.testdir()}/proxies`, 'proxies'),
      ApiCertificateAuthority.open(`${t.testdir()}/servers`, 'servers'),
    ])
    const frontProxy = await proxies.issue({ name: FRONT_PROXY })
    const own = await servers.issue({ name: 'wardle', hosts: ['api.wardle.svc'] })
    const server = createServer({ ...own, ca: proxies.cert, requestCert: true })
    await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve))
    const foreign = new ForeignServer(frontProxy, servers.cert, server)
    foreign.#documents = documents
    t.teardown(() => foreign.stop())
    return foreign
  }

  get port(): number {
    return (this.#server.address() as AddressInfo).port
  }

  async stop(): Promise<void> {
    this.#server.closeAllConnections()
    await new Promise((resolve) => this.#server.close(resolve))
  }

  /** Says back whatever it hears, in the protocol of that name; it knows no other. */
  #upgrade({ headers, url = '' }: IncomingMessage, socket: Duplex, head: Buffer): void {
    if (headers.upgrade !== 'echo') {
      return void socket.end('HTTP/1.1 400 Bad Request\r\ncontent-length: 4\r\n\r\necho')
    }
    const lines = ['HTTP/1.1 101 Switching Protocols', 'connection: Upgrade', 'upgrade: echo']
    socket.write(`${lines.join('\r\n')}\r\n\r\n${url} as ${String(headers['x-remote-user'])};`)
    socket.unshift(head)
    socket.pipe(socket)
  }

  async #answer(request: IncomingMessage, response: ServerResponse): Promise<void> {
    const pieces: Buffer[] = []
    for await (const piece of request as AsyncIterable<Buffer>) pieces.push(piece)
    const { method = '', url = '', headersDistinct: headers } = request
    const body = Buffer.concat(pieces).toString()
    const client = (request.socket as TLSSocket).getPeerCertificate().subject.CN
    this.asked.push({ method, url, headers, body, client: [client].flat()[0] ?? '' })
    const [path = '', query = ''] = url.split('?', 2)
    if (query.includes('watch=true')) return watch(response)
    if (query.includes('broken')) return breakOff(response)
    const document = method === 'POST' ? (JSON.parse(body) as JsonObject) : this.#documents[path]
    response.writeHead(document === undefined ? 404 : method === 'POST' ? 201 : 200, {
      'content-type': 'application/json',
    })
    response.end(JSON.stringify(document ?? { kind: 'Status', code: 404, reason: 'NotFound' }))
  }
}

/** Tells of one change, and of another once there was time to read it. */
function watch(response: ServerResponse): void {
  response.writeHead(200, { 'content-type': 'application/json' })
  response.write(`${JSON.stringify({ type: 'ADDED', object: FLUNDER })}\n`)
  setTimeout(() => response.write(`${JSON.stringify({ type: 'DELETED', object: FLUNDER })}\n`), 50)
}

function breakOff(response: ServerResponse): void {
  response.writeHead(200, { 'content-type': 'application/json' })
  response.write('{"kind":', () => response.destroy())
}

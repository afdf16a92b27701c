import { writeSync } from 'node:fs'
import { createServer, type IncomingMessage, type ServerResponse } from 'node:http'
import { text } from 'node:stream/consumers'
import { errorText } from '../../../base/index.ts'
import { FailpointRegistry, PointError, type FailpointName } from './crash-points.ts'

const STDERR = 2

/** The gofail server's address, and the failpoints to set at start. */
export interface FailpointOptions {
  /** `host:port` */
  readonly address: string | undefined
  /** `name=payload;name=payload` */
  readonly points: string
}

/** Serves gofail's HTTP protocol, with which etcd's test harnesses set failpoints. */
export async function openCrashPoints({
  address,
  points: initialPoints,
}: FailpointOptions): Promise<FailpointRegistry> {
  const points = new FailpointRegistry(die)
  for (const pair of initialPoints.split(';').filter((each) => each.trim() !== '')) {
    const [name = '', ...payload] = pair.split('=')
    points.set(name.trim(), payload.join('='))
  }
  if (address !== undefined) await listen(address, points)
  return points
}

/** Kills the process without closing, flushing or answering anything. */
function die(point: FailpointName): void {
  writeSync(STDERR, `panic: failpoint ${point}\n`)
  process.kill(process.pid, 'SIGKILL')
}

function listen(address: string, points: FailpointRegistry): Promise<void> {
  const [, host, port] = /^(.*):(\d+)$/.exec(address) ?? []
  const server = createServer((request, response) => void answer(points, request, response))
  return new Promise((resolve, reject) => {
    server.once('error', reject)
    server.listen(Number(port), host, () => resolve())
    // The server must not keep the process alive.
    server.unref()
  })
}

async function answer(
  points: FailpointRegistry,
  request: IncomingMessage,
  response: ServerResponse,
): Promise<void> {
  const name = (request.url ?? '/').slice(1)
  const said = await text(request)
  // Respond first, because the failpoint may kill the process.
  const after = (act: () => void): void => void response.writeHead(204).end(act)
  try {
    switch (request.method) {
      case 'GET':
        return void response.end(shown(points, name))
      case 'PUT':
        new FailpointRegistry(() => {}).set(name, said)
        return after(() => points.set(name, said))
      case 'DELETE':
        points.clear(name)
        return after(() => {})
      default:
        return void response.writeHead(405, { allow: 'GET, PUT, DELETE' }).end()
    }
  } catch (error) {
    const isGone = error instanceof PointError && request.method === 'GET'
    response.writeHead(isGone ? 404 : 400).end(`${errorText(error)}\n`)
  }
}

/** Lists all failpoints, or the payload of one. */
function shown(points: FailpointRegistry, name: string): string {
  const all = [...points.list].toSorted(([a], [b]) => (a < b ? -1 : 1))
  if (name === '') return all.map(([each, payload]) => `${each}=${payload}\n`).join('')
  const found = all.find(([each]) => each === name)
  if (found === undefined) throw new PointError('unknownPoint', `unknown failpoint ${name}`)
  return `${found[1]}\n`
}

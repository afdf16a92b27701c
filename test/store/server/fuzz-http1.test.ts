import { duplexPair } from 'node:stream'
import { test } from 'tap'
import { REST_PATHS } from '../../../src/store/server/gateway/index.ts'
import { HttpEndpoints } from '../../../src/store/server/http/index.ts'
import { toJson } from '../../../src/proto/index.ts'
import { randomMessage } from '../../proto/random-message.ts'
import { gatewaySite } from './start-gateway.ts'
import { fuzz, inputsAt, mutated, pick, random } from '../../harness/fuzzing.ts'

// HTTP/1 as it comes in beside gRPC: pages, the JSON gateway, and websockets with what they carry.

const UPGRADE =
  'host: x\r\nconnection: upgrade\r\nupgrade: websocket\r\n' +
  'sec-websocket-key: AAAAAAAAAAAAAAAAAAAAAA==\r\nsec-websocket-version: 13\r\n\r\n'
const PAGES = ['/health', '/livez?verbose', '/readyz/ping', '/version', '/metrics', '/none', '*']
const paths = [...REST_PATHS]

/** One frame of a client's; its mask is none. */
function frame(opcode: number, text: string): Buffer {
  const body = Buffer.from(text)
  const length = body.length < 126 ? [body.length] : [126, body.length >> 8, body.length & 255]
  const [first = 0, ...rest] = length
  return Buffer.concat([Buffer.from([0x80 | opcode, 0x80 | first, ...rest, 0, 0, 0, 0]), body])
}

function request(): Buffer {
  const [path, method] = pick(paths)
  const { name } = method.request
  const json = JSON.stringify(toJson(name, randomMessage(random, name) as never))
  switch (random.below(4)) {
    case 0:
      return Buffer.from(`GET ${pick(PAGES)} HTTP/1.1\r\nhost: x\r\n\r\n`.repeat(2))
    case 1: {
      const frames = [frame(1, json), frame(9, 'x'), frame(1, '{"createRequest":{}}'), frame(8, '')]
      return Buffer.concat([Buffer.from(`GET ${path} HTTP/1.1\r\n${UPGRADE}`), ...frames])
    }
    case 2: {
      const size = Buffer.byteLength(json).toString(16)
      const chunked = `transfer-encoding: chunked\r\n\r\n${size}\r\n${json}\r\n0\r\n\r\n`
      return Buffer.from(`POST ${path} HTTP/1.1\r\nhost: x\r\ngrpc-timeout: 1S\r\n${chunked}`)
    }
    default: {
      const length = `content-length: ${Buffer.byteLength(json)}`
      return Buffer.from(`POST ${path} HTTP/1.1\r\nhost: x\r\n${length}\r\n\r\n${json}`)
    }
  }
}

const soon = (): Promise<void> => new Promise((resolve) => void setImmediate(resolve))

void test('the HTTP/1 server handles fuzzed requests and WebSockets without an unexpected error', async (t) => {
  const { seen, site } = gatewaySite()
  const server = new HttpEndpoints(site)
  let answered = 0
  const { slowest, grown } = await fuzz(inputsAt(20), async () => {
    const [near, far] = duplexPair()
    let isAnswered = false
    // Who reads on in memory takes an endless answer without ever letting others have their turn.
    near.once('data', () => {
      isAnswered = true
      near.pause()
    })
    near.on('error', () => {})
    far.on('error', () => {})
    server.accept(far)
    const whole = request()
    const bytes = random.below(4) === 0 ? whole : mutated([whole, request()])
    const cut = random.below(bytes.length + 1)
    near.write(bytes.subarray(0, cut))
    if (random.below(2) === 0) await soon()
    near.write(bytes.subarray(cut))
    for (let turns = 0; turns < 4 && !isAnswered; turns++) await soon()
    if (isAnswered) answered += 1
    if (random.below(2) === 0) near.end()
    near.destroy()
    far.destroy()
  })
  t.comment(`${answered} were answered; the slowest took ${slowest.toFixed(1)} ms`)
  t.ok(answered > inputsAt(20) / 4)
  t.same(seen.errors, [], 'nothing was unforeseen')
  t.ok(slowest < 2000)
  t.ok(grown < 30 * 1024 * 1024, `${grown} bytes more`)
  server.close()
})

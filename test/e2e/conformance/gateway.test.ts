import { spawnSync } from 'node:child_process'
import { mkdtempSync, rmSync } from 'node:fs'
import { connect } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import t, { test } from 'tap'
import { seededRandom } from '../../../src/base/index.ts'
import { toJson, type Method } from '../../../src/proto/index.ts'
import { REST_PATHS } from '../../../src/store/server/gateway/index.ts'
import { freshSeed } from '../../harness/seeds.ts'
import { randomMessage } from '../../proto/random-message.ts'
import { startGrpcJsStore } from './grpc-js-member.ts'

// The JSON gateway of a live member before a client that others wrote; then random and mutated
// JSON, and mutated HTTP/1: it answers as it should, and goes on. FUZZ_SEED replays a run,
// FUZZ_INPUTS makes it longer: a request costs as much as many inputs elsewhere.

const SEED = freshSeed('FUZZ_SEED')
const INPUTS = Number(process.env['FUZZ_INPUTS'] ?? 100_000) / 50
const random = seededRandom(SEED)

const PYTHON_SEES = {
  get: '1',
  lease: [true, 1, 100, true],
  revoked: [],
  lock: true,
  watch: ['1', '2', '3'],
  prefix: 2,
  delete: [true, false],
}

/** What a well-formed request could do to the member that the rest of the test needs. */
const HARMFUL = /member|auth\/(?:enable|user|role)|downgrade|transfer|alarm|defragment/
/** These do not end by themselves. */
const ENDLESS = /watch|observe|snapshot|lock\/lock|campaign/

const cluster = await startGrpcJsStore(t, 1, ['--max-request-bytes=100000'])
const member = cluster.first
const { url: client } = member.process

test('the Python client etcd3gw works against the JSON gateway', (t) => {
  const python = (args: readonly string[], env: NodeJS.ProcessEnv = {}) =>
    spawnSync('python3', args, {
      encoding: 'utf8',
      env: { ...process.env, ...env },
      timeout: 60_000,
    })
  const folder = mkdtempSync(join(tmpdir(), 'keelson-python-'))
  t.teardown(() => rmSync(folder, { recursive: true, force: true }))
  const { status: missing } = python(['-m', 'pip', 'install', '-q', '--target', folder, 'etcd3gw'])
  if (missing !== 0) {
    t.pass('all', { skip: 'NOT JUDGED BY THIS CLIENT: etcd3gw cannot be had' })
    t.end()
    return
  }
  const environment = { PYTHONPATH: folder, PYTHONDONTWRITEBYTECODE: '1' }
  const { stdout, stderr } = python(
    ['test/e2e/conformance/python-client/main.py', client],
    environment,
  )
  t.same(JSON.parse(stdout === '' ? '{}' : stdout), PYTHON_SEES, stderr)
  t.end()
})

function mutate(text: string): string {
  let mutated = text
  for (let left = 1 + random.below(4); left > 0; left--) {
    const at = random.below(mutated.length + 1)
    const head = mutated.slice(0, at)
    const tail = mutated.slice(at)
    const noise = String.fromCodePoint(random.below(random.below(8) === 0 ? 0xd7ff : 128))
    const piece = ['"', '{', '}', '[', ']', ',', ':', '\\', 'null', '-1e400', '9'.repeat(40)]
    const ways = [
      head,
      head + tail.slice(1 + random.below(8)),
      head + noise + tail,
      head + (piece[random.below(piece.length)] ?? '') + tail,
      head + tail.slice(0, 20).repeat(random.below(50)) + tail,
    ]
    mutated = ways[random.below(ways.length)] ?? ''
  }
  return mutated
}

function bodyFor(path: string, { request }: Method): string {
  const { name } = request
  const text = JSON.stringify(toJson(name, randomMessage(random, name) as never))
  if (HARMFUL.test(path)) return `{"x":${text.slice(0, -1)}`
  return random.below(4) === 0 ? text : mutate(text)
}

test(`the JSON gateway answers random and malformed JSON with an expected status, seed ${SEED}`, async (t) => {
  const paths = [...REST_PATHS].filter(([path]) => !ENDLESS.test(path))
  const seen = new Map<number, number>()
  for (let done = 0; done < INPUTS; done += paths.length) {
    await Promise.all(
      paths.map(async ([path, method]) => {
        const body = bodyFor(path, method)
        const reply = await fetch(client + path, { method: 'POST', body })
        const text = await reply.text()
        seen.set(reply.status, (seen.get(reply.status) ?? 0) + 1)
        const known = [200, 400, 401, 403, 404, 409, 429, 501, 503].includes(reply.status)
        // `Unknown` is what a few of etcd's own refusals have.
        const isRefusal = reply.status === 500 && /^{"(?:error":{")?code":2,/.test(text)
        if (known || isRefusal) JSON.parse(text === '' ? '{}' : (text.split('\n')[0] ?? ''))
        else t.fail(`${path} ${JSON.stringify(body)}: ${reply.status} ${text}`)
      }),
    )
  }
  t.ok((seen.get(400) ?? 0) > INPUTS / 4, `statuses: ${JSON.stringify(Object.fromEntries(seen))}`)
})

/** Sends bytes and waits until the member has said something, or has hung up. */
function throwAt(bytes: string): Promise<void> {
  const { hostname, port } = new URL(client)
  return new Promise((resolve) => {
    const socket = connect(Number(port), hostname, () => socket.end(bytes, 'latin1'))
    socket.once('data', () => socket.destroy()).once('error', () => {})
    socket.once('close', () => resolve())
  })
}

test(`a member answers or closes the connection on mutated HTTP/1 requests, seed ${SEED}`, async (t) => {
  const body = '{"key":"YQ=="}'
  const chunked = `transfer-encoding: chunked\r\n\r\ne\r\n${body}\r\n0\r\n\r\n`
  const key = 'sec-websocket-key: AAAAAAAAAAAAAAAAAAAAAA==\r\nsec-websocket-version: 13'
  const upgrade = `connection: upgrade\r\nupgrade: websocket\r\n${key}\r\n\r\n`
  const whole = [
    `POST /v3/kv/range HTTP/1.1\r\nhost: x\r\ncontent-length: ${body.length}\r\n\r\n${body}`,
    `POST /v3/kv/range HTTP/1.1\r\nhost: x\r\n${chunked}`,
    `GET /v3/watch HTTP/1.1\r\nhost: x\r\n${upgrade}`,
    'GET /health HTTP/1.1\r\nhost: x\r\nconnection: upgrade\r\nupgrade: h2c\r\n\r\n',
  ]
  for (let done = 0; done < INPUTS / 4; done += 20) {
    const inputs = Array.from({ length: 20 }, () => mutate(whole[random.below(whole.length)] ?? ''))
    await Promise.all(inputs.map(throwAt))
  }
  t.pass('it has answered or hung up')
})

test('after the gateway fuzzing, the member still serves and has logged no error', async (t) => {
  await member.put('after', 'all')
  t.equal(await member.get('after'), 'all')
  t.same(await member.logged('error', 'fatal', 'panic'), [])
})

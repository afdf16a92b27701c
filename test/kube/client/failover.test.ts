import { text } from 'node:stream/consumers'
import { test } from 'tap'
import { aborted, seededRandom, SILENT_LOG, type Clock } from '../../../src/base/index.ts'
import { ApiServerFailover } from '../../../src/kube/client/http/api-server-failover.ts'
import type { TransportResponse } from '../../../src/kube/client/transport.ts'
import { realClock } from '../../../src/os/index.ts'

const WATCH = '/api/v1/pods?watch=true'
const A = 'https://203.0.113.1'
const B = 'https://203.0.113.2'

/** Two servers that exist only as functions. `faults` has an error code, a status or `hang`. */
function twoServers() {
  const faults = new Map<string, string | number>()
  const calls: string[] = []
  const names = new Map<string, string | undefined>()
  const timers = new Set<() => void>()
  const after: Clock['after'] = (_, fire) => {
    timers.add(fire)
    return { cancel: () => void timers.delete(fire) }
  }
  const world = { clock: { ...realClock, after }, random: seededRandom(1), log: SILENT_LOG }
  const failover = new ApiServerFailover({ url: A }, world, ({ url, serverName }) => {
    names.set(url, serverName)
    return async ({ path, signal }) => {
      calls.push(url)
      const fault = faults.get(url) ?? 200
      if (fault === 'hang') await aborted(signal)
      if (typeof fault === 'string') throw Object.assign(new Error(fault), { code: fault })
      async function* body(): AsyncGenerator<Uint8Array> {
        yield Buffer.from(url)
        if (path === WATCH) await aborted(signal)
      }
      return { status: fault, headers: {}, body: body() }
    }
  })
  failover.setServers([A, B])
  const send = (method: string, path = '/'): Promise<TransportResponse> =>
    failover.transport({ method, path, headers: {}, signal: new AbortController().signal })
  const answerer = async (method: string): Promise<string> => text((await send(method)).body)
  return { failover, faults, calls, names, timers, send, answerer }
}

void test('the client fails over at once for a read, or for a write that was not sent', async (t) => {
  const { faults, calls, names, answerer } = twoServers()
  faults.set(A, 'ECONNRESET')
  t.equal(await answerer('GET'), B)
  t.same(
    [...names],
    [
      [A, undefined],
      [B, 'kubernetes.default.svc'],
    ],
  )
  faults.delete(A)
  t.equal(await answerer('GET'), B, 'the client stays there')
  faults.set(B, 'ECONNREFUSED')
  t.equal(await answerer('POST'), A)
  faults.set(A, 'ECONNREFUSED')
  calls.length = 0
  await t.rejects(answerer('GET'), { code: 'ECONNREFUSED' })
  t.same(calls, [A, B], 'each is tried once')
})

void test('client failover does not repeat a write that may have reached the server', async (t) => {
  const { faults, calls, answerer } = twoServers()
  faults.set(A, 'ECONNRESET')
  await t.rejects(answerer('POST'), { code: 'ECONNRESET' })
  t.same(calls, [A])
  t.equal(await answerer('POST'), B)
})

void test('the client leaves an API server that hangs or returns 503, and ends its watches there', async (t) => {
  const { faults, timers, send, answerer } = twoServers()
  const watched = text((await send('GET', WATCH)).body)
  faults.set(A, 'hang')
  void send('PATCH')
  for (const fire of timers) fire()
  await t.rejects(watched, { code: 'ECONNRESET' })
  t.equal(await answerer('GET'), B)
  faults.set(A, 429).set(B, 503)
  t.same([await answerer('GET'), await answerer('GET'), await answerer('GET')], [B, A, A])
})

void test('the client stays with its only API server even if that returns 503', async (t) => {
  const { failover, faults, answerer } = twoServers()
  failover.setServers([B])
  faults.set(A, 503)
  t.same([await answerer('GET'), await answerer('GET')], [A, A])
})

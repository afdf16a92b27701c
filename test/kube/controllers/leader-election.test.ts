import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import t from 'tap'
import { SILENT_LOG, type Clock } from '../../../src/base/index.ts'
import { ApiClient } from '../../../src/kube/client/api-client.ts'
import { ApiRefusal } from '../../../src/kube/client/api-client.ts'
import { Informer } from '../../../src/kube/client/informer.ts'
import { whileLeading } from '../../../src/kube/client/leader-election.ts'
import { WorkQueue } from '../../../src/kube/client/work-queue.ts'
import { metadataOf, withMetadata } from '../../../src/kube/api/metadata.ts'
import { partOf } from '../../../src/kube/api/json.ts'
import type { JsonObject } from '../../../src/proto/index.ts'
import { ManualClock } from '../../base/manual-clock.ts'

void t.test('who cannot renew his lease ends his work before another begins', async (t) => {
  const clock = new ManualClock()
  let hangs = false
  const call = async () => (hangs ? new Promise(() => {}) : { spec: { holderIdentity: 'me' } })
  const api = { call } as unknown as ApiClient
  const ending = new AbortController()
  const work: AbortSignal[] = []
  const world = { api, clock, log: SILENT_LOG, signal: ending.signal }
  void whileLeading(world, { name: 'l', holder: 'me' }, async (signal) => void work.push(signal))
  await clock.advanceAtRest(60_000)
  t.match(work, [{ aborted: false }], 'it goes on while the lease is renewed')
  hangs = true
  await clock.advanceAtRest(14_000)
  t.match(work, [{ aborted: true }])
  ending.abort()
})

/** The API of one lease, as all who want it have it. */
class LeaseApi {
  lease: JsonObject | undefined
  #version = 0

  async call(method: string, _: string, body: JsonObject = {}): Promise<JsonObject> {
    const { lease } = this
    if (method === 'GET') {
      if (lease === undefined) throw new ApiRefusal('NotFound', 'there is none')
      return lease
    }
    const version = lease && metadataOf(lease)['resourceVersion']
    if (metadataOf(body)['resourceVersion'] !== version) throw new ApiRefusal('Conflict', 'late')
    const resourceVersion = String(++this.#version)
    return (this.lease = withMetadata(body, { resourceVersion }))
  }
}

void t.test('a wrong clock takes the lease from nobody who renews it', async (t) => {
  const clock = new ManualClock()
  const shared = new LeaseApi()
  const world = { api: shared as unknown as ApiClient, log: SILENT_LOG }
  const fast: Clock = {
    now: () => clock.now(),
    wallTime: () => clock.now() + 40_000,
    after: (milliseconds, fire) => clock.after(milliseconds, fire),
    defer: (fire) => clock.defer(fire),
  }
  const first = new AbortController()
  const second = new AbortController()
  const work: Record<string, AbortSignal> = {}
  const lead = (holder: string, its: Clock, { signal }: AbortController): void => {
    void whileLeading({ ...world, clock: its, signal }, { name: 'l', holder }, async (leading) => {
      work[holder] = leading
    })
  }
  lead('first', clock, first)
  await clock.advanceAtRest(1000)
  lead('second', fast, second)
  await clock.advanceAtRest(60_000)
  t.match(work, { first: { aborted: false }, second: undefined })
  first.abort()
  await clock.advanceAtRest(18_000)
  t.match(work, { second: { aborted: false } }, 'another takes over')
  const { lease = {} } = shared
  shared.lease = { ...lease, spec: { ...partOf(lease, 'spec'), holderIdentity: 'third' } }
  await clock.advanceAtRest(5000)
  t.match(work, { second: { aborted: true } }, 'who hears of another ends at once')
  second.abort()
})

void t.test('a call that is not answered ends', async (t) => {
  const server = createServer(() => {})
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve))
  t.teardown(() => server.close())
  const url = `http://127.0.0.1:${(server.address() as AddressInfo).port}`
  const api = new ApiClient({ url, name: 'a', callMs: 50 })
  await t.rejects(api.call('GET', '/version'), { name: 'AbortError' })
})

void t.test('work that fails is due once, however often it is asked for', async (t) => {
  const clock = new ManualClock()
  let tries = 0
  const work = async (): Promise<void> => {
    tries++
    throw new Error('not yet')
  }
  const { signal } = new AbortController()
  const queue = new WorkQueue(work, { clock, log: SILENT_LOG, signal })
  for (let at = 0; at < 100; at++) {
    queue.add('key')
    await clock.advanceAtRest(1000)
  }
  t.equal(clock.pending, 1)
  const before = tries
  await clock.advanceAtRest(600_000)
  t.equal(tries - before, 10)
})

void t.test('a watch that ends at once is not begun all the time', async (t) => {
  const clock = new ManualClock()
  let begun = 0
  const api = {
    async *watch() {
      begun++
      yield* []
    },
  } as unknown as ApiClient
  const ending = new AbortController()
  const world = { api, clock, log: SILENT_LOG, signal: ending.signal }
  const running = new Informer('/api/v1/pods', () => {}, world).run()
  await clock.advanceAtRest(10_500)
  t.equal(begun, 11)
  ending.abort()
  await running
})

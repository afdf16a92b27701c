import { test } from 'tap'
import { seededRandom, SILENT_LOG, type Clock } from '../../../src/base/index.ts'
import { partOf } from '../../../src/kube/api/json.ts'
import { metadataOf, withMetadata } from '../../../src/kube/api/metadata.ts'
import { ApiRefusal } from '../../../src/kube/client/api-client.ts'
import { withInformers } from '../../../src/kube/client/cache/informers.ts'
import { KubeClient, type KubeClientRequests } from '../../../src/kube/client/kube-client.ts'
import { whileLeading } from '../../../src/kube/client/leader-election.ts'
import type { LeaseHolderGoneNotifier } from '../../../src/kube/client/leader-election-lease.ts'
import { fencedHolder, isHolderOn } from '../../../src/kube/control-plane/departures.ts'
import type { JsonObject } from '../../../src/proto/index.ts'
import { ManualClock } from '../../harness/manual-clock.ts'

/** An API server that holds one Lease. */
class LeaseApi {
  lease: JsonObject | undefined
  hangs = false
  #version = 0

  async call(method: string, _: string, body: JsonObject = {}): Promise<JsonObject> {
    const { lease } = this
    if (this.hangs) return new Promise(() => {})
    if (method === 'GET') {
      if (lease === undefined) throw new ApiRefusal('NotFound', 'not found', 404)
      return lease
    }
    const version = lease && metadataOf(lease)['resourceVersion']
    if (metadataOf(body)['resourceVersion'] !== version) throw new ApiRefusal('Conflict', '', 409)
    return this.store(body)
  }

  store(lease: JsonObject): JsonObject {
    return (this.lease = withMetadata(lease, { resourceVersion: String(++this.#version) }))
  }
}

function compete(api: LeaseApi, holder: string, clock: Clock, standby?: LeaseHolderGoneNotifier) {
  const ending = new AbortController()
  const terms: AbortSignal[] = []
  const warnings: unknown[] = []
  const notes: string[] = []
  const log = {
    ...SILENT_LOG,
    with: () => log,
    info: (message: string) => notes.push(message),
    warn: (...line: unknown[]) => warnings.push(line),
  }
  const client = new KubeClient(api as unknown as KubeClientRequests)
  const world = withInformers({
    client,
    clock,
    random: seededRandom(1),
    log,
    signal: ending.signal,
  })
  void whileLeading(
    world,
    { name: 'l', holder, standby },
    async (leading) => void terms.push(leading),
  )
  return { terms, notes, warnings, stop: () => ending.abort() }
}

void test('leaders elected at different times renew their Leases at the same moments', async (t) => {
  const clock = new ManualClock()
  const apis = [new LeaseApi(), new LeaseApi()]
  for (const api of apis) {
    t.teardown(compete(api, 'me', clock).stop)
    await clock.advanceAtRest(700)
  }
  await clock.advanceAtRest(30_000)
  const [one, other] = apis.map(({ lease = {} }) => partOf(lease, 'spec'))
  t.not(one?.['acquireTime'], other?.['acquireTime'])
  t.equal(one?.['renewTime'], other?.['renewTime'])
})

void test('a leader that cannot renew stops before its Lease expires, and later leads again', async (t) => {
  const clock = new ManualClock()
  const api = new LeaseApi()
  const { terms, warnings, stop } = compete(api, 'me', clock)
  await clock.advanceAtRest(60_000)
  t.match(terms, [{ aborted: false }])
  api.hangs = true
  await clock.advanceAtRest(10_000)
  t.match(terms, [{ aborted: true }])
  await clock.advanceAtRest(60_000)
  t.match(warnings, [['lost the Lease', { cause: /no response/ }], [/cannot reach/]])
  t.equal(warnings.length, 2, 'each event is logged once')
  api.hangs = false
  await clock.advanceAtRest(10_000)
  t.match(terms, [{ aborted: true }, { aborted: false }])
  stop()
})

void test('a candidate with a fast clock does not take a Lease that is renewed', async (t) => {
  const clock = new ManualClock()
  const api = new LeaseApi()
  const first = compete(api, 'first', clock)
  await clock.advanceAtRest(1000)
  const second = compete(api, 'second', {
    now: () => clock.now(),
    wallTime: () => clock.now() + 365 * 86_400_000,
    after: (milliseconds, fire) => clock.after(milliseconds, fire),
    defer: (fire) => clock.defer(fire),
  })
  await clock.advanceAtRest(60_000)
  t.strictSame([first.terms.length, second.terms.length], [1, 0])
  t.strictSame(second.notes, ['another process holds the Lease; waiting for it'], 'logged once')
  first.stop()
  await clock.advanceAtRest(2500)
  t.match(second.terms, [{ aborted: false }], 'a released Lease is taken without a wait')
  const { lease = {} } = api
  t.match(lease, { spec: { holderIdentity: 'second', leaseTransitions: 1 } })
  api.store({ ...lease, spec: { ...partOf(lease, 'spec'), holderIdentity: 'third' } })
  await clock.advanceAtRest(3000)
  t.match(second.terms, [{ aborted: true }], 'a leader that finds another holder stops')
  await clock.advanceAtRest(18_000)
  t.equal(second.terms.length, 2, 'a Lease that is not renewed expires')
  second.stop()
})

for (const [holder, isFenced] of [
  [fencedHolder('host', 'a1'), true],
  [fencedHolder('host', 'ba1'), false],
  ['host_a1', false],
] as const) {
  void test(`reporting member a1 as down ${isFenced ? 'frees' : 'leaves'} the Lease held by ${holder}`, async (t) => {
    const clock = new ManualClock()
    const api = new LeaseApi()
    api.store({ spec: { holderIdentity: holder, leaseDurationSeconds: 15 } })
    let tell: Parameters<LeaseHolderGoneNotifier['onGone']>[0] = () => {}
    const { terms, stop } = compete(api, 'me', clock, { onGone: (given) => (tell = given) })
    await clock.advanceAtRest(1000)
    // A new leader of the store reports all silent members at once.
    for (const member of ['a1', 'c3']) tell(isHolderOn(member))
    await clock.advanceAtRest(1)
    t.equal(terms.length, Number(isFenced))
    await clock.advanceAtRest(13_000)
    t.equal(terms.length, Number(isFenced))
    await clock.advanceAtRest(4000)
    t.equal(terms.length, 1)
    stop()
  })
}

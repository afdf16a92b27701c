import { setImmediate as turn } from 'node:timers/promises'
import { test } from 'tap'
import { latin1ToBytes, seededRandom, type Clock } from '../../../src/base/index.ts'
import { Lessor } from '../../../src/store/state/lease/index.ts'
import type { Member } from '../../../src/store/member/index.ts'
import {
  codec,
  type LeaseLeasesResponse,
  type LeaseTimeToLiveResponse,
} from '../../../src/proto/index.ts'
import type { RpcCallContext, EncodedPieces } from '../../../src/rpc/index.ts'
import type { Authenticator } from '../../../src/store/server/auth/authenticator.ts'
import { answerInOrder } from '../../../src/store/server/services/answer-in-order.ts'
import { createLeaseService } from '../../../src/store/server/services/lease.ts'
import { MemoryBackend } from '../state/mvcc/memory-world.ts'
import { newLedger } from './ledger-fixture.ts'
import { SlowClock } from './slow-clock.ts'

const LEASES = 3000

const reply = codec('etcdserverpb.LeaseTimeToLiveResponse')

function serve(member: object, clock: SlowClock): ReturnType<typeof createLeaseService> {
  const options = { electionMs: 1000, heartbeatMs: 100, random: seededRandom(1) }
  const served = {
    auth: { enabled: false },
    identity: { clusterId: 7n, id: 8n },
    load: newLedger(),
    store: { revision: 1 },
    term: () => 3,
    linearizable: () => Promise.resolve(),
    ...member,
  }
  const times = { ...options, clock: clock as unknown as Clock }
  return createLeaseService(served as unknown as Member, times, {} as Authenticator)
}

test('LeaseLeases lists many leases in time slices, ordered by expiry', async (t) => {
  const lessor = new Lessor(new MemoryBackend())
  for (let at = 1; at <= LEASES; at++) lessor.grant(BigInt(at), 10 + ((at * 7919) % LEASES))
  const clock = new SlowClock()
  const service = serve({ lessor }, clock)
  const pieces = await service.LeaseLeases({}, {} as RpcCallContext)
  const whole = await (pieces as EncodedPieces<LeaseLeasesResponse>).whole()
  const { header, leases } = codec('etcdserverpb.LeaseLeasesResponse').decode(whole)
  t.match(header, { clusterId: 7n, revision: 1 })
  const ttls = leases.map(({ ID }) => lessor.grantedTtl(ID))
  t.strictSame(
    ttls,
    Array.from({ length: LEASES }, (_, at) => 10 + at),
  )
  t.ok(clock.slices >= 10, `${clock.slices} slices`)
})

// Found by a seed: auth had been enabled again, and the member that was asked did not know it yet.
test('LeaseTimeToLive on a lagging member checks current auth before listing keys', async (t) => {
  let enabled = false
  const member = {
    auth: {
      get enabled() {
        return enabled
      },
      user: () => undefined,
      revision: 2,
    },
    leaseTimeToLive: async () => ({ ID: 1n, TTL: 5, keys: [latin1ToBytes('k')] }),
    linearizable: async () => {
      enabled = true
    },
  } as unknown as Member
  const clock = new SlowClock() as unknown as Clock
  const options = { clock, electionMs: 1000, heartbeatMs: 100, random: seededRandom(1) }
  const service = createLeaseService(member, options, {} as Authenticator)
  const asked = async () => service.LeaseTimeToLive({ ID: 1n, keys: true }, {} as RpcCallContext)
  await t.rejects(asked(), { code: 'userNameEmpty' })
})

test('lease keep-alives run concurrently, and are answered in order until an error', async (t) => {
  const [a, b, c] = [
    Promise.withResolvers<string>(),
    Promise.withResolvers<string>(),
    Promise.withResolvers<string>(),
  ]
  async function* requests() {
    yield* [a, b, c]
    await Promise.withResolvers().promise
  }
  let begun = 0
  const sent: string[] = []
  const answer = ({ promise }: typeof a) => {
    begun += 1
    return promise
  }
  const served = answerInOrder(requests(), 2, answer, (text) => void sent.push(text))
  b.resolve('b')
  await turn()
  t.strictSame({ begun, sent }, { begun: 2, sent: [] })
  a.resolve('a')
  await turn()
  c.reject(new Error('no leader'))
  await t.rejects(served, /no leader/, 'though the client sends nothing more')
  t.strictSame(sent, ['a', 'b'])
})

test('LeaseTimeToLive encodes a long key list in time slices', async (t) => {
  const keys = Array.from({ length: 3500 }, (_, at) => Buffer.from(`k${at}`))
  const clock = new SlowClock()
  const leaseTimeToLive = (): unknown => Promise.resolve({ ID: 5n, TTL: 9, grantedTTL: 10, keys })
  const call = { signal: new AbortController().signal } as RpcCallContext
  const answer = await serve({ leaseTimeToLive }, clock).LeaseTimeToLive(
    { ID: 5n, keys: true },
    call,
  )
  const whole = await (answer as EncodedPieces<LeaseTimeToLiveResponse>).whole()
  const told = reply.decode(whole)
  t.match(told, { header: { clusterId: 7n }, ID: 5n, TTL: 9, grantedTTL: 10 })
  t.ok(Buffer.concat(told.keys).equals(Buffer.concat(keys)))
  t.equal(clock.slices, 3)
})

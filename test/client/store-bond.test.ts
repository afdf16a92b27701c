// The orders of answers that real members give too rarely for a test.
import { test } from 'tap'
import type { StoreIdentity } from '../../src/base/index.ts'
import {
  EXPECTED_STORE,
  expectedStoreValue,
  identityJson,
  OTHER_STORE_REFUSAL,
  RpcError,
} from '../../src/rpc/index.ts'
import { present } from '../harness/values.ts'
import { fakeWorld, type FakeMember } from './fake-members.ts'

const A: StoreIdentity = { id: 'a', origin: 'founded', ancestors: [] }
const B: StoreIdentity = { id: 'b', origin: 'founded', ancestors: [] }
const UPGRADED: StoreIdentity = { id: 'c', origin: 'upgraded', ancestors: [] }

interface FakeStore {
  /** Called for each stream. */
  readonly identity: () => StoreIdentity | undefined
  /** The member's own revision. */
  readonly applied: number
  /** The revision of a read that the quorum confirms. */
  readonly committed?: number
}

/** Lets a member accept watches and renewals, and ends those that it has. */
function serve(member: FakeMember, { identity, applied, committed = applied }: FakeStore): void {
  const header = (revision: number) => ({ clusterId: 1n, memberId: 2n, revision, raftTerm: 1 })
  member.answer = () => ({ header: header(committed) })
  member.serve = (stream) => {
    const own = identity()
    if (stream.options.metadata?.get(EXPECTED_STORE) !== expectedStoreValue(own)) {
      return stream.fail(new RpcError('Aborted', OTHER_STORE_REFUSAL + identityJson(own)))
    }
    stream.onRequest = () => stream.reply({ header: header(applied), created: true, TTL: 3 })
  }
  for (const stream of member.streams) stream.fail(new RpcError('Unavailable', 'connection lost'))
}

/** A watch and a renewal on the first store. Resolves with what has become of them after `then`. */
async function outcomeOf(first: FakeStore, ...then: readonly FakeStore[]) {
  const { client, clock, members } = fakeWorld(1)
  const member = present(members[0])
  const outcome = { watch: 'runs', renewal: 'runs' }
  serve(member, first)
  const messages = client.watch('k')[Symbol.asyncIterator]()
  messages.next().catch((error: Error) => (outcome.watch = error.message))
  void client.lease.keepAlive(5n).ended.then(({ type, error }) => {
    outcome.renewal = `${type}, ${error?.code}`
  })
  for (const store of then) {
    await clock.advanceAtRest(1100)
    serve(member, store)
  }
  await clock.advanceAtRest(20_000)
  const open = member.streams.filter(({ closed }) => !closed).length
  const result = { ...outcome, open }
  client.close()
  return result
}

const RUNS = { watch: 'runs', renewal: 'runs', open: 1 }
const replaced = (why: string) => ({
  watch: `the store was replaced: ${why}`,
  renewal: 'expired, storeReplaced',
  open: 0,
})

void test('a member that lags is not taken for a store that has gone back', async (t) => {
  const first = { identity: () => A, applied: 10 }
  t.strictSame(await outcomeOf(first, { ...first, applied: 4, committed: 10 }), RUNS)
  t.strictSame(
    await outcomeOf(first, { ...first, applied: 4, committed: 9 }),
    replaced('its revision has gone back from 10 to 9'),
  )
})

void test('a member that lags behind an upgrade is tried again', async (t) => {
  const before = { identity: () => undefined, applied: 10 }
  const after = { identity: () => UPGRADED, applied: 10 }
  t.strictSame(await outcomeOf(before, after, before, after), RUNS)
})

void test('a store that is replaced right after it has named itself is noticed', async (t) => {
  const answers = [UPGRADED, B]
  const { client, clock, members } = fakeWorld(1)
  const member = present(members[0])
  serve(member, { identity: () => undefined, applied: 10 })
  const watch = client.watch('k')
  await clock.settle(watch.started)
  serve(member, { identity: () => answers.shift() ?? B, applied: 10 })
  await t.rejects(clock.settle(watch[Symbol.asyncIterator]().next()), {
    code: 'storeReplaced',
    message: 'the store was replaced: it is now b, which was founded, and no longer c',
  })
})

void test('a client learns the identity once, and a new watch starts on any store', async (t) => {
  const { client, clock, members } = fakeWorld(1)
  const member = present(members[0])
  const streamsFor = async (identity: StoreIdentity | undefined): Promise<number> => {
    serve(member, { identity: () => identity, applied: 10 })
    const before = member.streams.length
    using watch = client.watch('k')
    await clock.settle(watch.started)
    return member.streams.length - before
  }
  const counts: number[] = []
  for (const identity of [undefined, A, A, B, undefined]) counts.push(await streamsFor(identity))
  t.strictSame(counts, [1, 2, 1, 2, 2])
})

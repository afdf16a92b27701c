import { test } from 'tap'
import { encodeJson, NetworkError } from '../../../src/base/index.ts'
import { isUnknownCall, PeerCalls } from '../../../src/store/member/loop/peer-calls.ts'
import { SimulatedStore } from './simulated-store.ts'

void test('a declared peer call waits for its handler; an unknown call does not wait', async (t) => {
  const calls = new PeerCalls({} as never, {} as never, ['move'])
  const body = encodeJson({ type: 'report' })
  const early = calls.answer('move', body)
  t.equal(calls.answer('other', body), undefined)
  calls.serve({ name: 'move' }, (question) => question)
  t.strictSame(await early, body)
})

void test('a peer answers a call that it serves, and says so if it does not know one', async (t) => {
  const rig = new SimulatedStore(1, {})
  await rig.led()
  const [asker, peer] = [rig.member('m1'), rig.member('m2')]
  const ask = (name: string) =>
    rig.world.settle(asker.peerCalls.ask(peer.identity.id, { name }, { text: 'é' }))
  peer.peerCalls.serve({ name: 'echo' }, (question) => question)
  t.same(await ask('echo'), { text: 'é' })
  const error = await ask('other').catch((cause: unknown) => cause)
  t.match(error, { peerCode: 'unknownCall' })
  t.ok(isUnknownCall(error))
  t.ok(isUnknownCall(new NetworkError('refused', 'as in 0.6.0', { peerCode: 'notLeader' })))
})

import { test } from 'tap'
import { PeerCalls } from '../../../src/store/member/loop/peer-calls.ts'

void test('a declared peer call waits for its handler; an unknown call does not wait', async (t) => {
  const calls = new PeerCalls({} as never, ['move'])
  const early = calls.answer('move', Uint8Array.of(1))
  t.equal(calls.answer('other', Uint8Array.of(1)), undefined)
  calls.serve('move', async (body) => body)
  t.strictSame(await early, Uint8Array.of(1))
})

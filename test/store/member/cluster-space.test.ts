import { test } from 'tap'
import { aborted, NetworkError } from '../../../src/base/index.ts'
import type { MemberContext } from '../../../src/store/member/context.ts'
import { LowSpacePolicy } from '../../../src/store/member/upkeep/low-space-policy.ts'
import { realClock } from '../../../src/os/index.ts'

type Answer = (signal: AbortSignal) => Promise<unknown>

const says =
  (byte: number): Answer =>
  async () =>
    Uint8Array.of(byte)
const refuses =
  (peerCode: string): Answer =>
  () =>
    Promise.reject(new NetworkError('refused', 'no', { peerCode }))

test('a peer counts as having disk space only if it says so', async (t) => {
  let answer: Answer = aborted
  const space = new LowSpacePolicy({
    deps: { clock: realClock },
    options: { electionMs: 5 },
    storage: { machine: { confState: { voters: [1n, 2n, 3n] } } },
    transport: {
      peers: () => [2n, 3n].map((id) => ({ id, upSince: 0 })),
      call: (_peer: bigint, _method: string, _body: Uint8Array, signal: AbortSignal) =>
        answer(signal),
    },
  } as unknown as MemberContext)
  t.equal(await space.othersHaveRoom(), false, 'no answer yet')
  for (const [given, hasRoom] of [
    [says(1), true],
    [says(0), false],
    [says(1), true],
    [refuses('stopped'), false],
  ] as const) {
    answer = given
    t.equal(await space.othersHaveRoom(), hasRoom)
    answer = aborted
    t.equal(await space.othersHaveRoom(), hasRoom, 'a timeout keeps that answer')
  }
})

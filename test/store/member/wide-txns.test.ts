import { test } from 'tap'
import { EMPTY_BYTES } from '../../../src/base/index.ts'
import { SimulatedStore } from './simulated-store.ts'

const ALL_KEYS = { key: Uint8Array.of(0), rangeEnd: Uint8Array.of(0), keysOnly: true }

void test('a transaction may read twice the keys plus 100,000, even with a peer down', async (t) => {
  const rig = new SimulatedStore(1, {})
  await rig.led()
  await rig.putAll('m1', 1000, 100)
  rig.crash('m3')
  await rig.led()
  const readAll = (times: number) => {
    const success = Array.from({ length: times }, () => ({ requestRange: ALL_KEYS }))
    return rig.world.settle(rig.member('m1').propose({ txn: { success } }, { aborted: false }))
  }
  t.equal((await readAll(102)).txn?.responses?.length, 102)
  await t.rejects(readAll(103), { code: 'tooManyOps' })
})

void test('a member answers the call by which 0.6.0 asks for wide transactions', async (t) => {
  const rig = new SimulatedStore(1, { members: 1 })
  const { peerCalls } = await rig.led()
  t.same(await peerCalls.answer('member/wide-txns', EMPTY_BYTES), EMPTY_BYTES)
})

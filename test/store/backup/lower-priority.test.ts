import { constants, getPriority, setPriority } from 'node:os'
import { test } from 'tap'
import { lowerPriority } from '../../../src/store/snapshot/lower-priority.ts'

const { PRIORITY_BELOW_NORMAL, PRIORITY_LOW } = constants.priority

// A scheduled backup is often started by `nice`: to ask for more than that is refused to most
// users.
void test('a backup lowers its process priority and never raises it', async (t) => {
  lowerPriority()
  t.ok(getPriority() >= PRIORITY_BELOW_NORMAL)
  setPriority(PRIORITY_LOW)
  lowerPriority()
  t.equal(getPriority(), PRIORITY_LOW)
})

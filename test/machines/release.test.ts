import { test } from 'tap'
import { withoutHosts } from '../../src/machines/removal/release.ts'

const ENTRIES = { a: '10.0.0.1,10.0.0.200,m1', b: '10.0.0.2,10.0.0.200,m2,old.example' }
const MACHINES = [
  { name: 'm1', address: '10.0.0.1', role: 'member' },
  { name: 'm2', address: '10.0.0.2', role: 'node' },
  { name: 'm3', address: '10.0.0.3', role: 'vote-only' },
] as const

void test("releasing a former member's hostnames and IPs removes only the named ones", async (t) => {
  const left = withoutHosts(ENTRIES, ['M2', '10.0.0.2'], MACHINES)
  t.strictSame(left, { ...ENTRIES, b: '10.0.0.200,old.example' })
})

void test("the hostnames and IPs of a current member's API server cannot be released", async (t) => {
  for (const host of ['M1', '10.0.0.1', '::ffff:10.0.0.1', '10.0.0.200'])
    t.throws(() => withoutHosts(ENTRIES, ['m2', host], MACHINES), /server of the member m1/, host)
  const joining = { name: 'm4', address: '10.0.0.4', role: 'learner' } as const
  t.throws(() => withoutHosts(ENTRIES, ['m2'], [joining]), /m4 has not recorded/)
})

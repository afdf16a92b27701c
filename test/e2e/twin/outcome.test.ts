import { test } from 'tap'
import { combine, worseIn, type Measure, type Outcome } from './outcome.ts'
import { byMajority } from './scenario.ts'

const got = (counts: Partial<Outcome> = {}): Outcome => combine({ served: 1 }, counts)

test("the etcd comparison counts one more loss or refusal than etcd's as worse", (t) => {
  for (const name of ['leasesLost', 'refused', 'eventsMissed', 'writesLost'] as const) {
    t.strictSame(worseIn(got({ [name]: 2 }), got({ [name]: 3 })), [name])
    t.strictSame(worseIn(got({ [name]: 2 }), got({ [name]: 2 })), [])
  }
  t.end()
})

test("a tolerance in the etcd comparison is absolute, not added to etcd's count", (t) => {
  t.strictSame(worseIn(got({ refused: 2 }), got({ refused: 4 }), { refused: 4 }), [])
  t.strictSame(worseIn(got({ refused: 2 }), got({ refused: 5 }), { refused: 4 }), ['refused'])
  t.strictSame(worseIn(got({ leasesLost: 9 }), got({ leasesLost: 1 }), { leasesLost: 0 }), [
    'leasesLost',
  ])
  t.end()
})

test('in the etcd comparison, two good tries outvote a slow one, but never a loss', async (t) => {
  const verdict = async (...tries: Measure[][]) => {
    const next = async () => ({ etcd: got(), keelson: got(), worse: tries.shift() ?? [] })
    return (await byMajority(next, () => {})).worse
  }
  t.strictSame(await verdict(['outageMs'], [], []), [])
  t.strictSame(await verdict(['outageMs'], [], ['outageMs']), ['outageMs'])
  t.strictSame(await verdict(['outageMs'], ['outageMs'], []), ['outageMs'])
  t.strictSame(await verdict(['writesLost'], [], []), ['writesLost'])
})

test('the etcd comparison counts an outage as worse only beyond a noise margin', (t) => {
  t.strictSame(worseIn(got({ outageMs: 1000 }), got({ outageMs: 3000 })), [])
  t.strictSame(worseIn(got({ outageMs: 1000 }), got({ outageMs: 3001 })), ['outageMs'])
  t.end()
})

test('the etcd comparison never passes a run that served no request', (t) => {
  t.throws(() => worseIn(combine(), got()), /etcd served nothing/)
  t.strictSame(worseIn(got(), combine()), ['refused'])
  t.end()
})

test("a scenario can forbid refusals, whatever etcd's count is", (t) => {
  t.strictSame(worseIn(got({ refused: 9 }), got({ refused: 1 }), { refusedMax: 0 }), ['refused'])
  t.end()
})

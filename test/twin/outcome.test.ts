import t from 'tap'
import { combine, worseIn, type Outcome } from './outcome.ts'

const got = (figures: Partial<Outcome> = {}): Outcome => combine({ served: 1 }, figures)

t.test('one loss more than etcd has is worse', (t) => {
  for (const name of ['leasesLost', 'refused', 'eventsMissed', 'writesLost'] as const) {
    t.strictSame(worseIn(got({ [name]: 2 }), got({ [name]: 3 })), [name])
    t.strictSame(worseIn(got({ [name]: 2 }), got({ [name]: 2 })), [])
    t.strictSame(worseIn(got({ [name]: 2 }), got({ [name]: 3 }), { [name]: 1 }), [])
  }
  t.end()
})

t.test('an outage is worse only beyond what chance explains', (t) => {
  t.strictSame(worseIn(got({ outageMs: 1000 }), got({ outageMs: 3000 })), [])
  t.strictSame(worseIn(got({ outageMs: 1000 }), got({ outageMs: 3001 })), ['outageMs'])
  t.end()
})

t.test('a run that served nothing never passes', (t) => {
  t.throws(() => worseIn(combine(), got()), /etcd served nothing/)
  t.strictSame(worseIn(got(), combine()), ['refused'])
  t.end()
})

// The measurement of leaks works. Its verdict needs an hour, which the soak gives it.
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'tap'
import { measureLeaks } from '../../bench/measure/leaks/leaks.ts'
import { findingsOf, PLANTED, trendsOf } from '../../bench/measure/leaks/trends.ts'
import { siteObstacle } from '../../../src/verify/chaos/machines/chaos-machine-cluster.ts'
import { temporaryDir } from '../../harness/processes.ts'

const skip = (await siteObstacle()) ?? false

void test('the leak detector reports steady growth, but not warm-ups, cycles or spikes', async (t) => {
  const samples = Array.from({ length: 60 }, (_, at) => ({
    leak: 100 + at,
    leakUnderCycle: 100 + at + 20 * (at % 6),
    warmUp: Math.min(at, 12),
    cycle: 100 + (at % 20),
    unevenTeeth: 100 + (at % 6) * (at < 36 ? 20 : 30),
    'slow: tables of the log': 200 * at,
    'fast: tables of the log': 700 * at,
    spike: at === 59 ? 900 : 100,
  }))
  const planted = samples.map((sample) => ({ ...sample, [PLANTED]: sample.leak }))
  t.strictSame(findingsOf(trendsOf(planted)), ['leak', 'leakUnderCycle', 'fast: tables of the log'])
  t.match(findingsOf(trendsOf(samples)).at(-1), 'the planted leak was not found')
})

void test(
  'one round of the leak measurement on one machine collects every metric',
  { skip },
  async (t) => {
    const page = join(temporaryDir(t), 'leaks.html')
    const { rows } = await measureLeaks({
      minutes: 0.001,
      machines: 1,
      page,
      tell: (line) => t.comment(line),
    })
    const least = (name: unknown) => (name === 'machine-1 console: timers' ? 0 : 1)
    const unread = rows.filter(([name, , atEnd]) => !(Number(atEnd) >= least(name)))
    t.strictSame(unread, [])
    t.equal(rows.length, 18, 'three of each Node process, one of containerd, five of the machine')
    t.match(readFileSync(page, 'utf8'), /machine-1 controlPlane: heap, KB<\/b> up to \d+/)
  },
)

import { test } from 'tap'
import { LARGE_WORKS, measureLargeStore } from '../../bench/measure/large/large-store.ts'
import { showTable } from '../../bench/measure/measurement.ts'

// At the supported sizes, this is `npm run measure -- large`.

test('three members serve a load through every long task, and end with equal keys', async (t) => {
  const measured = await measureLargeStore({
    megabytes: 40,
    valueBytes: 8192,
    members: 3,
    callers: 2,
    aloneSeconds: 0.5,
    report: (line) => t.comment(line),
  })
  t.strictSame(
    measured.rows.map(([work]) => work),
    ['fill', ...LARGE_WORKS],
  )
  t.ok(measured.passed, showTable(measured))
})

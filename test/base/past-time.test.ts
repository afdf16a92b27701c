import { test } from 'tap'
import { parseTime, parseWhen } from '../../src/base/index.ts'

void test('a point in the past is a duration, a time or a revision', async (t) => {
  t.strictSame(
    ['1h30m', '1970-01-01T01:00:02.5+01:00', '42'].map((text) => parseWhen(text)),
    [
      { type: 'ago', milliseconds: 5_400_000 },
      { type: 'time', time: 2500 },
      { type: 'revision', revision: 42 },
    ],
  )
  for (const text of ['', '0', '-5m', 'noon']) t.throws(() => parseWhen(text), /--to must be/, text)
})

void test('each exact spelling of a time is read, and any other gets its cause', async (t) => {
  const spellings = ['t00:00:02z', ' 00:00:02Z', ' 01:00:02 +0100', ' 00:00:02+00', ' 00:00:02 UTC']
  for (const rest of [...spellings, 'T00:00:02,000000000+00:00', 'T00:00:02Z\r\n']) {
    t.strictSame(parseWhen(`1970-01-01${rest}`), { type: 'time', time: 2000 }, rest)
  }
  t.strictSame(parseWhen('1970-01-01 00:01-05'), { type: 'time', time: 18_060_000 })
  const causes = {
    '2026-02-30T10:00:00Z': /no such month or day/,
    '2026-25-10T10:00:00Z': /no such month or day/,
    '2026-02-03T25:00:00Z': /no such time of day/,
    '2026-02-03 10:00:00': /add its zone/,
    '2026-02-03 10:00:00 CST': /add its zone/,
    '2026-02-03': /add its time of day/,
    '10:00:00': /add its date/,
  }
  for (const [text, cause] of Object.entries(causes)) t.throws(() => parseWhen(text), cause, text)
})

void test("an object's time must exist, as in Go", async (t) => {
  for (const time of ['02-30T10:00:00', '02-03T24:00:00', '02-03T23:59:60']) {
    t.equal(parseTime(`2026-${time}Z`), undefined, time)
  }
  t.same(parseTime('1970-01-01T01:00:02.5+01:00'), {
    seconds: 2,
    nanos: 500_000_000,
    offsetMinutes: 60,
  })
})

import { test } from 'tap'
import { backupName } from '../../../src/store/backup/archive/catalog.ts'
import type { VerifiedBackup } from '../../../src/store/backup/archive/index.ts'
import {
  BackupScheduler,
  parseSchedule,
  type BackupSchedulerOperations,
} from '../../../src/store/backup/schedule/index.ts'
import { SILENT_LOG, sleep } from '../../../src/base/index.ts'
import { ManualClock } from '../../harness/manual-clock.ts'
import { at } from '../snapshot/snapshot-files.ts'

const MINUTE = 60_000
const HOUR = 60 * MINUTE
const DAY = 24 * HOUR

/** Members with one destination, at which a backup takes a second. */
function world(schedule: string) {
  const clock = new ManualClock()
  const state = { attempts: [] as number[], taken: [] as string[], errors: [] as unknown[] }
  const faults = { cause: '' }
  const keys = { changedAt: 0 }
  let newest: VerifiedBackup | undefined
  const member = (name: string): BackupScheduler => {
    const jobs: BackupSchedulerOperations = {
      survey: async () => ({ newest, damaged: [], warnings: [] }),
      take: async (_, signal) => {
        const time = clock.wallTime()
        const file = backupName(at(0, { time }))
        state.attempts.push(time / 1000)
        if (faults.cause !== '') throw new Error(`${file}: ${faults.cause}`)
        await sleep(clock, 1000, signal)
        state.taken.push(`${name} at ${time / MINUTE}`)
        newest = { name: file, time, bytes: 1 }
        return { newest, damaged: [], warnings: [] }
      },
      keysChangedAt: () => keys.changedAt,
      remember: async () => {},
    }
    const log = { ...SILENT_LOG, error: (_: string, fields = {}) => state.errors.push(fields) }
    const last = { time: 0, bytes: 0 }
    return new BackupScheduler(parseSchedule(schedule, 0), jobs, last, { clock, log })
  }
  const wipe = () => (newest = undefined)
  return { clock, member, wipe, faults, keys, ...state }
}

test('a backup schedule computes its next run and its longest gap', (t) => {
  const now = Date.parse('2026-01-02T03:04:05Z')
  const cases = [
    ['90m', '2026-01-02T04:34:05Z', 90 * MINUTE],
    ['*/25 * * * *', '2026-01-02T03:25:00Z', 25 * MINUTE],
    ['0 3,9 * * *', '2026-01-02T09:00:00Z', 18 * HOUR],
    ['30 1,22 * * *', '2026-01-02T22:30:00Z', 21 * HOUR],
    ['0 9-17 * * MON-FRI', '2026-01-02T09:00:00Z', 2 * DAY + 16 * HOUR],
    ['0 0 31 * *', '2026-01-31T00:00:00Z', 61 * DAY],
    ['@weekly', '2026-01-04T00:00:00Z', 7 * DAY],
  ] as const
  for (const [text, next, gap] of cases) {
    const schedule = parseSchedule(text, now)
    t.same([schedule.next(now), schedule.longestGapMs], [Date.parse(next), gap], text)
  }
  t.throws(() => parseSchedule('10ms', now), /at least 1s/)
  t.throws(() => parseSchedule('0 0 30 2 *', now), /matches no date/)
  t.throws(() => parseSchedule('61 * * * *', now), /minute/)
  for (const text of ['daily', '1d', '* * * * * *', '2030-01-01T00:00:00']) {
    t.throws(() => parseSchedule(text, now), /want an interval such as 6h/, text)
  }
  t.end()
})

test('the backup schedule survives leader changes, and catches up with one backup', async (t) => {
  const { clock, member, taken } = world('0 * * * *')
  const [one, two] = [member('one'), member('two')]
  await clock.advanceAtRest(10 * MINUTE)
  one.setLeading(true)
  await clock.advanceAtRest(80 * MINUTE)
  one.setLeading(false)
  two.setLeading(true)
  await clock.advanceAtRest(40 * MINUTE)
  t.same(taken.splice(0), ['one at 10', 'one at 60', 'two at 120'])
  await two.close()
  await clock.advanceAtRest(5 * HOUR)
  one.setLeading(true)
  await clock.advanceAtRest(HOUR)
  t.same(taken, ['one at 430', 'one at 480'])
  await one.close()
  t.equal(clock.pending, 0)
})

test('a backup that vanishes from its place is replaced within minutes', async (t) => {
  const { clock, member, taken, wipe } = world('24h')
  const one = member('one')
  one.setLeading(true)
  await clock.advanceAtRest(HOUR + MINUTE)
  t.equal(taken.length, 1)
  wipe()
  await clock.advanceAtRest(6 * MINUTE)
  t.equal(taken.length, 2)
  await one.close()
})

test("a change of the cluster's key files triggers one backup, not before the change", async (t) => {
  const { clock, member, keys, attempts } = world('24h')
  const one = member('one')
  one.setLeading(true)
  keys.changedAt = HOUR
  await clock.advanceAtRest(3 * HOUR)
  t.same(attempts, [0, 3601])
  await one.close()
})

test('the next leader retakes a backup that a leader change interrupted, with no failure', async (t) => {
  const { clock, member, taken, errors } = world('1h')
  const [one, two] = [member('one'), member('two')]
  one.setLeading(true)
  await clock.advanceAtRest(600)
  one.setLeading(false)
  two.setLeading(true)
  await clock.advanceAtRest(MINUTE)
  t.same([taken, errors, one.failures], [['two at 0.01'], [], 0])
})

test('a failed backup is retried with back-off, and each cause is logged once', async (t) => {
  const { clock, member, faults, attempts, errors, taken } = world('1h')
  const one = member('one')
  faults.cause = 'the disk is full'
  one.setLeading(true)
  await clock.advanceAtRest(20 * MINUTE)
  t.same(attempts, [0, 1, 3, 7, 15, 31, 63, 127, 255, 511, 811, 1111])
  t.same([one.failures, errors.length, one.last.time], [12, 1, 0])
  faults.cause = 'permission denied'
  await clock.advanceAtRest(20 * MINUTE)
  t.match(errors, [{ error: /the disk is full/ }, { error: /permission denied/ }])
  faults.cause = ''
  await clock.advanceAtRest(5 * MINUTE)
  t.equal(taken.length, 1)
  faults.cause = 'permission denied'
  attempts.length = 0
  await clock.advanceAtRest(HOUR)
  t.equal(errors.length, 3, 'after a success, the same cause is news again')
  t.equal((attempts[1] ?? 0) - (attempts[0] ?? 0), 1, 'and the back-off starts over')
})

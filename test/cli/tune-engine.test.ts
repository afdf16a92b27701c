import { spawnSync } from 'node:child_process'
import t from 'tap'

// The flags are those of a whole process, so each test has one of its own.

const tuning = new URL('../../src/cli/tune-engine.js', import.meta.url).href

/** Megabytes that the young have once many objects have stayed, with a rest between two lots. */
function youngAfterMany(...calls: readonly string[]): readonly number[] {
  const code = `
    import * as tuning from ${JSON.stringify(tuning)}
    import { setImmediate } from 'node:timers/promises'
    import { getHeapSnapshot, getHeapSpaceStatistics } from 'node:v8'
    for (const call of ${JSON.stringify(calls)}) tuning[call]()
    const young = () => getHeapSpaceStatistics().find((space) => space.space_name === 'new_space')
    async function work() {
      const kept = []
      while (kept.length < 300) {
        kept.push(Array.from({ length: 2000 }, (_, at) => ({ at, next: [at] })))
        await setImmediate()
      }
    }
    // Before a snapshot V8 gives back all that it can, as it does at rest.
    for (const step of [work, getHeapSnapshot, work]) {
      await step()
      console.log(young().space_size / 2 ** 20)
    }`
  const args = ['--input-type=module', '--eval', code]
  const { stdout } = spawnSync(process.execPath, args, { encoding: 'utf8' })
  return stdout.trim().split('\n').map(Number)
}

t.test('the young have the same room however many objects stay, also after a rest', async (t) => {
  const [usual = 0] = youngAfterMany('tuneEngine')
  const [first, atRest = 8, again] = youngAfterMany('tuneEngine', 'keepYoungSmall')
  t.ok(usual >= 32 && atRest < 4, `${usual} MB as a rule, ${atRest} MB at rest`)
  t.same([first, again], [16, 16])
})

import { test } from 'tap'
import { seedsOf } from '../../harness/seeds.ts'
import { RecipeRun, type Reached } from './recipe-run.ts'

void test('locks exclude and live copies equal the store, under the faults of members', async (t) => {
  const total: Partial<Reached> = {}
  const seeds = seedsOf(t, Number(process.env['SEEDS'] ?? 4))
  for (const seed of seeds) {
    const { violations, reached } = await new RecipeRun(seed).run()
    t.strictSame(violations.slice(0, 5), [], `seed ${seed}`)
    for (const name of Object.keys(reached) as (keyof Reached)[]) {
      total[name] = (total[name] ?? 0) + reached[name]
    }
  }
  t.comment(JSON.stringify(total))
  if (seeds.length === 1) return
  for (const [name, count] of Object.entries(total)) t.ok(count > 0, `the runs reach ${name}`)
})

void test('the judges notice a holder and a copy whose clock runs at a third', async (t) => {
  const violations: string[] = []
  for (const seed of [1, 2]) violations.push(...(await new RecipeRun(seed, 1 / 3).run()).violations)
  t.match(violations.join('\n'), /the earlier holder of . was told/)
  t.match(violations.join('\n'), /a copy that is not stale has every older write/)
})

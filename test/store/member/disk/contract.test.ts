import { test } from 'tap'
import { freshSeed } from '../../../harness/seeds.ts'
import { diskChecks } from './contract.ts'
import { LevelFactory, memoryFactory } from './disk-kinds.ts'

const seed = freshSeed()

for (const { name, run } of diskChecks) {
  test(`the LevelDB disk meets the contract: ${name}`, () => run(new LevelFactory()))
  test(`the in-memory disk meets the contract: ${name}`, async (t) => {
    t.comment(`seed ${seed}`)
    await run(memoryFactory(seed))
    await run(
      memoryFactory(seed, { valueBytes: 5, appendBytes: 20, fileBytes: 100_000, pendingWrites: 6 }),
    )
  })
}

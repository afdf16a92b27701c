import { readFileSync } from 'node:fs'
import { test } from 'tap'
import { SCENARIOS } from './scenarios.ts'

test('each of the forty fault scenarios lists tests that exist', (t) => {
  const ids = SCENARIOS.map(({ id }) => id)
  t.same(
    ids,
    Array.from({ length: 40 }, (_, at) => `S${at + 1}`),
  )
  for (const { id, tests } of SCENARIOS) {
    const named = tests.flatMap(([, title]) => /^[S\d, ]+(?=: )/.exec(title)?.[0].split(', ') ?? [])
    t.ok(named.includes(id), `${id} has a test that is named after it`)
    for (const [file, title] of tests) {
      const text = readFileSync(`test/${file}.test.ts`, 'utf8')
      const found = [`'${title}`, `"${title}`, `\`${title}`].some((begin) => text.includes(begin))
      t.ok(found, `${id}: test/${file}.test.ts has a test that begins with: ${title}`)
    }
  }
  t.end()
})

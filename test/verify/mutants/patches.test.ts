import { readFileSync } from 'node:fs'
import { test } from 'tap'
import { PLANTED_BUGS } from './story-bugs.ts'
import { MUTANTS } from './mutants.ts'
import { applyPatch } from './patch.ts'

test("every mutant's patch still applies to the source", (t) => {
  t.ok(MUTANTS.length >= 25, `${MUTANTS.length} mutants`)
  const further = MUTANTS.flatMap(({ name, also = [] }) => also.map((patch) => ({ name, patch })))
  for (const { name, patch } of [...MUTANTS, ...further, ...PLANTED_BUGS]) {
    const source = readFileSync(`src/${patch.file}.ts`, 'utf8')
    t.doesNotThrow(() => applyPatch(source, patch), name)
  }
  const [first] = MUTANTS
  if (first === undefined) throw new Error('there are mutants')
  t.throws(() => applyPatch('', first.patch), /0 places/, 'a patch whose text is gone is refused')
  t.end()
})

// `npm run mutants [WORD...]`: runs all mutants, or those whose name has a word, and prints a
// table.
import { MUTANTS } from './mutants.ts'
import { findMutant, passesSound } from './find-mutant.ts'

const words = process.argv.slice(2)
const chosen = MUTANTS.filter(
  ({ name }) => words.length === 0 || words.some((word) => name.includes(word)),
)
if (chosen.length === 0) {
  const names = MUTANTS.map(({ name }) => `  ${name}\n`).join('')
  process.stderr.write(`no name has ${words.join(' or ')}; there are members that\n${names}`)
  process.exit(2)
}
let missed = 0
process.stdout.write('| a member that | caught by | after seeds | at most | seconds |\n')
process.stdout.write('| --- | --- | --- | --- | --- |\n')
for (const mutant of chosen) {
  const began = performance.now()
  const { seed, what } = await findMutant(mutant)
  const sound = seed > 0 && (await passesSound(mutant, seed))
  if (!sound) missed += 1
  const seconds = ((performance.now() - began) / 1000).toFixed(1)
  const [said = ''] = what.split('\n')
  const caught = seed === 0 ? 'NOTHING' : sound ? said : `SOUND CODE TOO: ${said}`
  const cells = [mutant.name, caught.slice(0, 120), seed, mutant.seedsMax, seconds]
  process.stdout.write(`| ${cells.join(' | ')} |\n`)
}
process.stdout.write(`${chosen.length - missed} of ${chosen.length} caught\n`)
process.exitCode = missed === 0 ? 0 : 1

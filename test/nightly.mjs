// `npm run nightly [-- WORD...]`: what `npm run verify` holds a small share of, for hours. New seeds
// each time. Words choose some of it. Ends with 1 when anything was found, and goes on after it.
import { spawnSync } from 'node:child_process'
import { fileURLToPath } from 'node:url'

const root = fileURLToPath(new URL('..', import.meta.url))

const PARTS = [
  ['simulation of whole members', 'dist/src/verify/sim/main.js --seeds 8000'],
  ['simulation of raft', 'dist/src/verify/sim/main.js --cores --seeds 500000'],
  ['mutants', 'dist/test/verify/mutants/main.js'],
  ['damage of every block of a disk', 'dist/src/verify/chaos/measure/main.js damage'],
  ['chaos', 'dist/src/verify/chaos/main.js --minutes 30 --no-open'],
  ['overload', 'dist/src/verify/chaos/measure/main.js overload'],
  ['foreign API server', 'test/run.mjs sample-apiserver', { SAMPLE_APISERVER: 'build' }],
  [
    'objects over etcd',
    'test/run.mjs kubectl helm -client client-node object',
    { OBJECT_STORE: 'etcd' },
  ],
  ['fuzz, a million inputs each', 'test/run.mjs fuzz', { FUZZ_EACH: '1000000' }],
]

const words = process.argv.slice(2)
const chosen = PARTS.filter(([name]) => words.every((word) => name.includes(word)))
if (chosen.length === 0) {
  process.stderr.write(`there is: ${PARTS.map(([name]) => name).join('; ')}\n`)
  process.exit(2)
}
const told = chosen.map(([name, command, more]) => {
  process.stdout.write(`\n== ${name}\n`)
  const began = performance.now()
  const env = { ...process.env, ...more }
  const { status } = spawnSync(process.execPath, command.split(' '), {
    cwd: root,
    env,
    stdio: 'inherit',
  })
  const minutes = ((performance.now() - began) / 60_000).toFixed(1)
  return {
    isSound: status === 0,
    line: `${status === 0 ? 'sound ' : 'FAILED'} ${name}, ${minutes} min`,
  }
})
process.stdout.write(`\n${told.map(({ line }) => line).join('\n')}\n`)
process.exitCode = told.every(({ isSound }) => isSound) ? 0 : 1

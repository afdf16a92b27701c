// A few minutes of the soak. A text, in CI its FRESH_SEED, decides an endless series of small
// steps. The speed of the machine decides only how many of them run.
import { spawn } from 'node:child_process'
import { createHash } from 'node:crypto'
import { once } from 'node:events'
import { MUTANTS } from '../../test/verify/mutants/mutants.ts'

/** Several times what the longest step takes on two busy cores. */
const HANG_MS = 300_000
const GRACE_MS = 10_000
/** The exit status of the simulator and of chaos for a run that judged too little. */
const INCONCLUSIVE = 3
const SIM = 'dist/src/verify/sim/main.js'
const MEASURE = 'test/bench/measure/main.ts'
const DAMAGE_PARTS = 64
const FUZZED = [
  'fuzz-files',
  'fuzz-http1',
  'fuzz-peers',
  'fuzz-sockets',
  'conformance/every-request',
]

const withWords = (line, env = {}) => ({ args: line.split(' '), env })

/** Each makes Node's arguments and environment from a random number. */
const KINDS = [
  (seed) => withWords(`${SIM} --from ${seed} --seeds 6`),
  (seed) => withWords(`${SIM} --cluster --from ${seed} --seeds 6`),
  (seed) => withWords(`${SIM} --cores --from ${seed} --seeds 2000`),
  (seed) => withWords(`dist/src/verify/chaos/main.js --seed ${seed} --seconds 20 --no-open`),
  (seed) => withWords(`${MEASURE} damage --part ${1 + (seed % DAMAGE_PARTS)}/${DAMAGE_PARTS}`),
  (seed) =>
    withWords(`test/runner/main.ts ${FUZZED[seed % FUZZED.length]}`, { FUZZ_SEED: `${seed}` }),
  (seed) => ({
    args: ['test/verify/mutants/main.ts', MUTANTS[seed % MUTANTS.length].name],
    env: {},
    // Some mutants need minutes of seeds, and the simulator itself finds a seed that hangs.
    cutAfterMs: 60_000,
  }),
]

const say = (text) => process.stdout.write(`${text}\n`)
const quoted = (word) => (/^[\w./=-]+$/.test(word) ? word : `'${word.replaceAll("'", `'\\''`)}'`)

/** A number below a billion. */
function numberOf(text, at) {
  return createHash('sha256').update(`${text} ${at}`).digest().readUInt32BE() % 1e9
}

/** The kinds take turns, and the text decides which begins. */
function stepOf(text, at) {
  return KINDS[(numberOf(text, 'first') + at) % KINDS.length](numberOf(text, at))
}

/**
 * Runs a step in a process group of its own, and resolves with the verdict. A step that does not end
 * in time fails. Only one with `cutAfterMs` may be cut short, and must then end by that signal.
 */
export async function runStep(root, { args, env, cutAfterMs }, hangMs = HANG_MS) {
  const timeMs = cutAfterMs ?? hangMs
  const child = spawn(process.execPath, args, {
    cwd: root,
    env: { ...process.env, ...env },
    stdio: ['ignore', 'inherit', 'inherit'],
    detached: true,
  })
  let isCut = false
  const end = (signal) => {
    isCut = true
    process.kill(-Number(child.pid), signal)
  }
  const interrupt = () => {
    end('SIGTERM')
    process.exit(1)
  }
  const timers = [
    setTimeout(end, timeMs, 'SIGTERM'),
    // After the first signal chaos still judges its run. The second makes it end its members at once.
    setTimeout(end, timeMs + GRACE_MS, 'SIGTERM'),
    setTimeout(end, timeMs + 2 * GRACE_MS, 'SIGKILL'),
  ]
  process.on('SIGINT', interrupt).on('SIGTERM', interrupt)
  const [status, signal] = await once(child, 'exit')
  process.off('SIGINT', interrupt).off('SIGTERM', interrupt)
  for (const timer of timers) clearTimeout(timer)
  if (isCut) return cutAfterMs !== undefined && signal === 'SIGTERM' ? 'out of time' : 'FAILED'
  if (status === INCONCLUSIVE) return 'inconclusive'
  return status === 0 ? 'ok' : 'FAILED'
}

/** Starts steps until the time is up, and resolves with whether none failed. */
export async function runSample(root, text, minutes) {
  if (text === '' || !(minutes > 0)) throw new Error('usage: --sample TEXT [--minutes N]')
  const end = performance.now() + minutes * 60_000
  const results = []
  for (let at = 0; performance.now() < end; at++) {
    const step = stepOf(text, at)
    const settings = Object.entries(step.env).map(([name, value]) => `${name}=${value}`)
    const command = [...settings, 'node', ...step.args].map(quoted).join(' ')
    say(`\n-- ${command}`)
    const began = performance.now()
    const verdict = await runStep(root, step)
    results.push({ verdict, command, seconds: (performance.now() - began) / 1000 })
  }
  say('')
  for (const { verdict, command, seconds } of results) {
    say(`${verdict.padEnd(12)} ${seconds.toFixed(0).padStart(3)} s  ${command}`)
  }
  say(`to repeat all: npm run soak -- --sample ${quoted(text)} --minutes ${minutes}`)
  return results.every(({ verdict }) => verdict !== 'FAILED')
}

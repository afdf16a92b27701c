// `npm run bench -- --client`: what a program pays for Keelson's client, and for npm's `etcd3`.
import { mkdtempDisposable } from 'node:fs/promises'
import { createRequire } from 'node:module'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { connect } from '../../../src/client/index.ts'
import { runProgram } from '../../../src/os/index.ts'
import { keelson, type Contender } from '../../harness/store/contender.ts'
import { RunningCluster } from '../../harness/store/running-cluster.ts'
import { title, type Titled } from '../case.ts'
import { compareInTurn } from '../cluster/compare.ts'
import type { BenchResult, Progress } from '../compare.ts'
import { median, type Figures } from '../figures.ts'
import { KEYS } from '../load/loads.ts'
import { ratio } from '../marks.ts'

const PROGRAM = fileURLToPath(new URL('./program.mjs', import.meta.url))
const STARTS = 5

interface ClientCase extends Titled {
  readonly load: 'get' | 'put' | 'watch' | 'start'
  readonly inFlight: number
}

const AT = { members: 1, keys: KEYS, marks: { cpu: ratio(0.5, 0.25) } }

const CASES: readonly ClientCase[] = [
  ...[1, 100].flatMap((inFlight): ClientCase[] => [
    { ...AT, name: `get, ${inFlight} in flight`, load: 'get', inFlight },
    { ...AT, name: `put, ${inFlight} in flight`, load: 'put', inFlight },
    { ...AT, name: `watch event, ${inFlight} puts in flight`, load: 'watch', inFlight },
  ]),
  {
    ...AT,
    name: 'a program with one get',
    load: 'start',
    inFlight: 1,
    marks: { wholeRun: ratio(1, 0.75) },
  },
]

/** The other library, as a side of a paired run. Both sides call a member of Keelson. */
export function etcd3(): Contender {
  const { version } = createRequire(import.meta.url)('etcd3/package.json') as { version: string }
  return { ...keelson(), name: 'etcd3', version }
}

/** One round: each side runs each case in a new process, against a new member. */
export function compareClients(
  sides: readonly Contender[],
  measureMs: number,
  progress: Progress,
): Promise<BenchResult> {
  return compareInTurn(sides, CASES, 1, progress, async ({ name }, tell) => {
    await using dir = await mkdtempDisposable(join(tmpdir(), 'keelson-bench-'))
    const cluster = await RunningCluster.start(keelson(), 1, { dir: dir.path })
    try {
      const { url } = await cluster.leader()
      const figures = new Map<ClientCase, Figures>()
      for (const on of CASES) {
        tell(title(on))
        figures.set(on, await measure(name, url, on, measureMs))
      }
      return figures
    } finally {
      await cluster.stop()
    }
  })
}

async function measure(
  library: string,
  url: string,
  { load, inFlight }: ClientCase,
  measureMs: number,
): Promise<Figures> {
  const args = [library, url, load, String(inFlight), String(measureMs)]
  const run = (): Promise<string> => runProgram([process.execPath, PROGRAM, ...args])
  if (load === 'start') {
    const times: number[] = []
    while (times.length < STARTS) {
      const begin = performance.now()
      await run()
      times.push(performance.now() - begin)
    }
    return { wholeRun: median(times) }
  }
  using writer = connect({ endpoints: [url] })
  const write = () => writer.put('bench/key', 'v'.repeat(256))
  await write()
  const state = { isOver: false }
  const writing = Array.from({ length: load === 'watch' ? inFlight : 0 }, async () => {
    while (!state.isOver) await write()
  })
  const [printed] = await Promise.all([run().finally(() => (state.isOver = true)), ...writing])
  const cpu = Number(printed)
  if (!Number.isFinite(cpu)) throw new Error(`${library} finished no ${load} in the time`)
  return { cpu }
}

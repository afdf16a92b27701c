// Opens and closes an embedded member many times, and prints the counts of its threads as JSON.
import { execFileSync } from 'node:child_process'
import { readdirSync, readFileSync } from 'node:fs'
import { stat } from 'node:fs/promises'
import { unlessThrown } from '../../../src/base/index.ts'
import { embed } from '../../../src/store/embed/index.ts'

const [dataDir = '', rounds] = process.argv.slice(2)
const threads = () => readdirSync('/proc/self/task')

// This starts Node's own pool, whose name LevelDB's thread inherits.
await stat('.')
const known = new Set(threads())

/** A late thread of LevelDB is the one that would return into unloaded code. */
function slowLevelDb(): void {
  for (const id of threads().filter((one) => !known.has(one))) {
    const name = unlessThrown(() => readFileSync(`/proc/self/task/${id}/comm`, 'utf8'))
    if (name !== 'libuv-worker\n') continue
    known.add(id)
    unlessThrown(() => execFileSync('renice', ['10', '-p', id]))
  }
}

const counts: number[] = []
for (let round = 1; round <= Number(rounds); round++) {
  const store = await embed({ dataDir })
  await store.put('round', String(round))
  await (round % 2 === 0 ? store.close() : store.end())
  slowLevelDb()
  counts.push(threads().length)
}
console.log(JSON.stringify(counts))

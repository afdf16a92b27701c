// Short days of the simulator's month. The life judges its process's memory, so it gets its own.
import { spawnSync } from 'node:child_process'
import { test } from 'tap'
import type { Patch } from '../../verify/mutants/patch.ts'

function live(patch?: Patch) {
  const plant = `import { plantPatch } from '${new URL('../../verify/mutants/plant-patch.ts', import.meta.url)}'
    plantPatch(${JSON.stringify(patch)})`
  const imports = patch ? ['--import', `data:text/javascript,${encodeURIComponent(plant)}`] : []
  const args = [...imports, 'test/soak/month/main.ts', '--days=6', '--day-minutes=5']
  const env = { ...process.env, NODE_OPTIONS: '' }
  return spawnSync(process.execPath, args, { encoding: 'utf8', env })
}

test('six short days end without a violation or a leak', (t) => {
  t.match(live(), { status: 0, stdout: /day 6: .*\nno violation and no leak/ })
  t.end()
})

test('a member that keeps something of each write is reported as a leak', (t) => {
  const instead =
    'writeEntries(node.log, entries); (globalThis.kept ??= []).push(new Uint8Array(50_000))'
  const patch = {
    file: 'store/raft/core/proposals',
    find: 'writeEntries(node.log, entries)',
    instead,
  }
  t.match(live(patch), { status: 1, stdout: /\nLEAK/ })
  t.end()
})

test('a member that loses events of a watch is reported as a violation', (t) => {
  const find = 'of written?.events ?? []'
  const patch = { file: 'store/state/mvcc/watch/watch-hub', find, instead: 'of []' }
  t.match(live(patch), { status: 1, stdout: /\nVIOLATION: the watch/ })
  t.end()
})

// Three minutes of chaos on three machines, as a user runs them.
import { spawnSync } from 'node:child_process'
import { readFileSync } from 'node:fs'
import t, { test } from 'tap'
import type { MachineChaosResult } from '../../../../src/verify/chaos/machines/result.ts'
import { siteObstacle } from '../../../../src/verify/chaos/machines/chaos-machine-cluster.ts'
import { MAIN, temporaryDir } from '../../../harness/processes.ts'

t.setTimeout(1_200_000)

const skip = (await siteObstacle()) ?? false

const SEED = 1

function chaos(line: string) {
  return spawnSync(process.execPath, [MAIN, 'chaos', ...line.split(' ')], { encoding: 'utf8' })
}

void test('keelson chaos rejects flags that do not fit the --machines setting', async (t) => {
  t.match(chaos('--machines 3 --members 5'), { status: 2, stderr: /--machines.*--members/ })
  t.match(chaos('--budgets'), { status: 2, stderr: /needs --machines 3/ })
  t.match(chaos('--faults cutPower'), { status: 2, stderr: /cutPower cannot be injected/ })
  t.match(chaos('--machines 3 --minutes 600'), { status: 2, stderr: /at most \d+ minutes/ })
})

void test(
  `three minutes of chaos on three machines find no problem, seed ${SEED}`,
  { skip },
  async (t) => {
    const flags = `--seed ${SEED} --report ${temporaryDir(t)} --no-open --output json`
    const { status, stdout, stderr } = chaos(`--machines 3 --minutes 3 ${flags}`)
    t.comment(stderr)
    const result = JSON.parse(stdout) as MachineChaosResult
    t.strictSame(result.problems, [])
    t.strictSame(result.inconclusive, [])
    t.equal(status, 0)
    t.hasProps(result.faults, ['cutPower', 'isolate', 'flushFirewall', 'killContainerd'])
    t.match(readFileSync(result.timeline, 'utf8'), /cut the power of machine-\d/)
  },
)

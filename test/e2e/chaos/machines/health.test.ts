// `keelson chaos --health`: its judge on made-up views, and two short runs.
import t, { test } from 'tap'
import type { FindingCode } from '../../../../src/kube/health/codes.ts'
import { verdictsOf } from '../../../../src/kube/health/finding.ts'
import {
  disagreements,
  namingOf,
  remains,
} from '../../../../src/verify/chaos/machines/health/judge.ts'
import { siteObstacle } from '../../../../src/verify/chaos/machines/chaos-machine-cluster.ts'
import { keelson } from '../../../harness/run-keelson.ts'
import { temporaryDir } from '../../../harness/processes.ts'
import { notChecked } from '../../../../src/base/health/finding.ts'

t.setTimeout(1_200_000)

const skip = (await siteObstacle()) ?? false
const about = (kind: string, code: FindingCode, message: string) => ({
  ...verdictsOf('any').warning(code, message, 'mend it'),
  subject: { kind, name: 'a' },
})
const node = about('Node', 'NodeSilent', 'The node a is silent for 5s now.')
const member = about('Member', 'MemberSilent', 'The member a is silent.')
const both = [node, member]
const agreed = { status: both, why: both, console: both, doctor: [member], metrics: [node] }
const empty = { status: [], why: [], console: [], doctor: [], metrics: [] }

void test('the health checker matches a fault only to its own finding on its victim', async (t) => {
  t.equal(namingOf('pauseAgent', ['a', 'b'], both), node)
  t.equal(namingOf('pauseAgent', ['b', 'a'], both), undefined)
  t.equal(namingOf('fillDisk', ['a', 'b'], both), undefined)
})

void test('the health checker flags a view whose findings differ from those of status', async (t) => {
  t.same(disagreements(agreed), [])
  for (const view of ['why', 'console', 'doctor', 'metrics']) {
    t.match(disagreements({ ...agreed, [view]: [] }), [`${view} lacks `])
    t.match(disagreements({ ...empty, [view]: [node] }), [`only ${view} has NodeSilent of Node/a`])
    t.equal(remains({ ...empty, [view]: [node] }).length, 1)
  }
  const saying = (message: string) => ({ ...agreed, why: [{ ...node, message }, member] })
  t.same(disagreements(saying('The node a is silent for 1m 2s now.')), [])
  t.equal(disagreements(saying('The node a is gone.')).length, 2)
  t.equal(remains({ ...empty, status: [notChecked('nodes', 'no answer')] }).length, 1)
})

void test('keelson chaos --health refuses to inject faults on a single machine', async (t) => {
  t.match(await keelson(t, ['chaos', '--health', '--machines=1']), { code: 2, err: /--machines 3/ })
})

const RUNS = [
  ['--machines=1 --faults=none', []],
  ['--machines=3 --faults=shiftClock,pauseService', ['ClockDiffers', 'MemberSilent']],
] as const

for (const [flags, codes] of RUNS) {
  void test(
    `keelson chaos --health ${flags} reports exactly the expected findings`,
    { skip },
    async (t) => {
      const line = `chaos --health ${flags} --seed=1 --report=${temporaryDir(t)} --no-open --output=json`
      const { code, out, err } = await keelson(t, line.split(' '))
      t.comment(err)
      const result = JSON.parse(out) as {
        problems: string[]
        health: { named: { code: string } }[]
      }
      t.same(result.problems, [])
      t.same(result.health.map(({ named }) => named.code).toSorted(), codes)
      t.equal(code, 0)
    },
  )
}

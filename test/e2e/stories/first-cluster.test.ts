// The first tour, and the tasks that use its cluster, print what their pages show.
import { test } from 'tap'
import { examplesOf } from '../../docs/examples.ts'
import { needing, openTerminal } from '../manual/terminal.ts'

void test(
  'the first-cluster tour and its task pages print what they show',
  needing('kubectl', 'jq', 'curl'),
  async (t) => {
    const type = openTerminal(t)
    const tour = examplesOf('docs/cluster/first-cluster.md')
    const fault = tour.findIndex(({ command }) => command.includes('kill-leader'))
    await type(tour.slice(0, fault))
    await type(examplesOf('docs/store/keys.md'))
    await type(examplesOf('docs/store/monitor.md'))
    for (const task of ['plan', 'rewind', 'access', 'monitor']) {
      await type(examplesOf(`docs/cluster/${task}.md`))
    }
    await type(tour.slice(fault))
  },
)

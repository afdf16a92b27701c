// The tasks on a store of three members with TLS print what their pages show.
import { test } from 'tap'
import { examplesOf } from '../../docs/examples.ts'
import { needing, openTerminal } from '../manual/terminal.ts'

void test(
  'the task pages for a three-member TLS store print what they show',
  needing('openssl'),
  async (t) => {
    const type = openTerminal(t)
    const page = 'docs/store/operating.md'
    const stop = examplesOf(page, 'Stop the store')
    await type(examplesOf(page).slice(0, -stop.length))
    for (const task of ['users', 'members', 'snapshots']) {
      await type(examplesOf(`docs/store/${task}.md`))
    }
    await type(stop)
  },
)

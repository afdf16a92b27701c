// The commands of docs/cluster/health.md print what the page shows.
import { resolve } from 'node:path'
import { test } from 'tap'
import { findProgram } from '../../../src/os/index.ts'
import { startKeelson, startProgram, temporaryDir } from '../../harness/processes.ts'
import { until } from '../../harness/until.ts'
import { examplesOf, isShownBy, readerOf, type Shell } from '../../docs/examples.ts'

const ALIAS = `keelson() { '${process.execPath}' '${resolve('dist/src/cli/main.js')}' "$@"; }`
const PATIENCE_MS = 120_000

void test(
  'the commands in docs/cluster/health.md print what the page shows',
  { timeout: 600_000 },
  async (t) => {
    const cwd = temporaryDir(t)
    const options = { cwd, env: { ...process.env, HOME: cwd, KUBECONFIG: '' } }
    const up = startKeelson(t, ['up', '--offline', '--runtime=simulated'], options)
    await until('the cluster serves', () => up.stdout.includes('Ctrl-C'), PATIENCE_MS)
    const shell: Shell = async (script) => {
      const program = startProgram(t, 'sh', ['-c', `${ALIAS}\n${script}`], options)
      const { code } = await program.exited
      return { code, stdout: program.stdout }
    }
    const type = readerOf(t, shell)
    for (const example of examplesOf('docs/cluster/health.md')) {
      const { command, shown } = example
      if (command.includes('| jq') && !findProgram('jq')) continue
      // An election takes a moment. If the output never settles, the reader reports the difference.
      const isSettled = async () =>
        isShownBy((await shell(`exec 2>&1; ${command}`, '')).stdout, shown)
      if (/^keelson status( +#|$)/.test(command))
        await until(command, isSettled, PATIENCE_MS).catch(() => {})
      await type([example])
    }
  },
)

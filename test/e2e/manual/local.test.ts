// The tasks for a local cluster with real nodes print what their pages show.
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'tap'
import { quote } from '../../../src/base/index.ts'
import { writeLocalImage } from '../../../src/verify/workloads/local-image.ts'
import { examplesOf, readerOf } from '../../docs/examples.ts'
import { DISK_FLAGS } from '../../harness/machines.ts'
import { needsNodes } from '../../harness/nodes.ts'
import { MAIN, startProgram, temporaryDir } from '../../harness/processes.ts'
import { until } from '../../harness/until.ts'

const KEEPS_RUNNING = /^keelson (up|restore local) .*/m
const FLAGS = quote('--offline', ...DISK_FLAGS.map((flag) => `--agent-flag=${flag}`))
const PATIENCE_MS = 240_000

const options = { ...(await needsNodes('restic')), timeout: 1_200_000 }

void test(
  "the docs' commands for local nodes and backups print what their pages show",
  options,
  async (t) => {
    const cwd = temporaryDir(t)
    await writeLocalImage(join(cwd, 'busybox.tar'), { name: 'busybox:1.37' })
    const keelson = `#!/bin/sh\nexec ${quote(process.execPath, MAIN)} "$@"\n`
    writeFileSync(join(cwd, 'keelson'), keelson, { mode: 0o755 })
    const env = { ...process.env, HOME: cwd, KUBECONFIG: '', PATH: `${cwd}:${process.env['PATH']}` }
    const start = (script: string) => startProgram(t, 'sh', ['-c', script], { cwd, env })

    const type = readerOf(t, async (script, host) => {
      if (KEEPS_RUNNING.test(script)) {
        const up = start(script.replace(KEEPS_RUNNING, `exec $& ${FLAGS}`))
        await up.says('Ctrl-C', PATIENCE_MS)
        t.notMatch(up.stdout, /password|taint/, 'it gives no needless advice')
        return { code: 0, stdout: up.stdout }
      }
      // The page says to repeat this check.
      if (script.includes('-- cat '))
        await until(script, async () => (await start(script).exited).code === 0, PATIENCE_MS)
      // The page for machines expects a kubeconfig in the environment.
      const program = start(host ? `export KUBECONFIG=data/kubeconfig\n${script}` : script)
      const { code } = await program.exited
      return { code, stdout: program.stdout }
    })
    await type(examplesOf('docs/cluster/nodes.md'))
    await type(
      examplesOf('docs/cluster/backup-and-restore.md', 'Create some data to practise with'),
    )
    const examples = examplesOf('docs/cluster/local-backups.md')
    const taken = 1 + examples.findIndex(({ command }) => command.startsWith('keelson backup --to'))
    await type(examples.slice(0, taken))
    // The page goes on to restore the newest backup, which this attempt must not become.
    const wrong = start('echo typo >other; keelson backup --to backups --password-file other')
    t.match(await wrong.exited, { code: 1 })
    t.match(wrong.stderr, /nothing was saved: wrong password for the backups/)
    await type(examples.slice(taken))
  },
)

// The README's first commands print what it shows.
import { mkdirSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs'
import { join, resolve } from 'node:path'
import { test } from 'tap'
import { findProgram } from '../../../src/os/index.ts'
import { startKeelson, startProgram, temporaryDir } from '../../harness/processes.ts'
import { until } from '../../harness/until.ts'
import { examplesOf, isShownBy, readerOf } from '../../docs/examples.ts'

const README = readFileSync('README.md', 'utf8')
const skip = findProgram('kubectl') ? false : 'kubectl is not installed'

void test(
  "the README's first commands print what it shows",
  { skip, timeout: 600_000 },
  async (t) => {
    const cwd = temporaryDir(t)
    for (const name of ['cluster-scripts', 'dist', 'examples'])
      symlinkSync(resolve(name), join(cwd, name))
    const options = { cwd, env: { ...process.env, HOME: cwd, KUBECONFIG: '' } }
    const up = startKeelson(t, ['up', '--offline', '--runtime=simulated'], options)
    await until('the cluster serves', () => up.stdout.includes('Ctrl-C'), 120_000)
    // The example would write to whichever store has that port.
    if (!up.stdout.includes('127.0.0.1:2379,'))
      return void t.pass('the examples', { skip: "etcd's port is taken" })
    const [first] = examplesOf('README.md')
    t.equal(first?.command, 'npm run up')
    t.ok(isShownBy(up.stdout, `${first?.shown}...`), 'npm run up', { printed: up.stdout })

    const setUp = /`(export PATH.*?)`/.exec(README)?.[1]
    const type = readerOf(t, async (script) => {
      const program = startProgram(t, 'sh', ['-c', `${setUp}\n${script}`], options)
      const { code } = await program.exited
      return { code, stdout: program.stdout }
    })
    await type(examplesOf('README.md', 'Try it'))
    await type(examplesOf('README.md', 'Objects and pods'))
  },
)

void test("the README's program embeds a member, writes a key and exits", async (t) => {
  const cwd = temporaryDir(t)
  mkdirSync(join(cwd, 'node_modules'))
  symlinkSync(resolve('.'), join(cwd, 'node_modules/keelson'))
  const example = /^```js\n([^]*?)^```/m.exec(README)?.[1]
  const check = "console.log((await store.get('greeting'))?.valueText)"
  writeFileSync(join(cwd, 'app.mjs'), `${example}${check}\n`)
  const program = startProgram(t, process.execPath, ['app.mjs'], { cwd })
  const { code } = await program.exited
  t.strictSame([code, program.stdout, program.stderr], [0, 'hello\n', ''])
})

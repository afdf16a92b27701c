// The programs of docs/store/embed.md compile in a strict project, and run.
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { test, type Test } from 'tap'
import { freePorts } from '../../../src/os/index.ts'
import { startProgram } from '../../harness/processes.ts'
import { compile, newProject } from '../promises/releases.ts'

const PAGE = readFileSync('docs/store/embed.md', 'utf8')
const [ALONE = '', CLUSTER = ''] = Array.from(PAGE.matchAll(/^```ts\n(.*?)^```/gms), (at) => at[1])

async function compiled(t: Test, code: string): Promise<string> {
  const project = newProject(t)
  writeFileSync(join(project, 'program.ts'), code)
  t.equal(await compile(t, project, 'program.ts'), '', 'it compiles')
  return project
}

void test('the first program of the page writes, reads and exits', async (t) => {
  const cwd = await compiled(t, ALONE)
  const program = startProgram(t, process.execPath, ['program.js'], { cwd })
  const { code } = await program.exited
  t.strictSame([code, program.stdout, program.stderr], [0, 'hello\n', ''])
})

void test('three copies of the second program form a cluster, and stop on SIGTERM', async (t) => {
  const ports = await freePorts(3)
  const code = CLUSTER.replaceAll(/:710(\d)/g, (_, digit: string) => `:${ports[Number(digit) - 1]}`)
  const cwd = await compiled(t, code)
  const copies = ['a', 'b', 'c'].map((name) =>
    startProgram(t, process.execPath, ['program.js', name], { cwd }),
  )
  for (const copy of copies) await copy.says('serves')
  for (const copy of copies) t.strictSame(await copy.end('SIGTERM'), { code: 0, signal: null })
})

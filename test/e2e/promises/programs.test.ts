// The programs in the last release's manual and examples compile and run with today's package.
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'tap'
import { startProgram } from '../../harness/processes.ts'
import { checkClientPage, CLIENT_PAGES } from '../client/pages.ts'
import { checkNodeExample } from '../testing/node-example.ts'
import { compile, LAST_RELEASE, needsRelease, newProject, rootOf } from './releases.ts'

const ROOT = rootOf(LAST_RELEASE)
const options = needsRelease(LAST_RELEASE)

for (const page of CLIENT_PAGES) {
  void test(`the snippets in ${page}.md of ${LAST_RELEASE} still compile and run`, options, (t) =>
    checkClientPage(t, ROOT, page),
  )
}

void test(`the first program in embed.md of ${LAST_RELEASE} still works`, options, async (t) => {
  const page = readFileSync(join(ROOT, 'docs/store/embed.md'), 'utf8')
  const cwd = newProject(t)
  writeFileSync(join(cwd, 'program.ts'), /^```ts\n(.*?)^```/ms.exec(page)?.[1] ?? '')
  t.equal(await compile(t, cwd, 'program.ts'), '')
  const program = startProgram(t, process.execPath, ['program.js'], { cwd })
  const { code } = await program.exited
  t.strictSame([code, program.stdout, program.stderr], [0, 'hello\n', ''])
})

void test(
  `the keelson/kube and keelson/testing example of ${LAST_RELEASE} still works`,
  options,
  (t) => checkNodeExample(t, newProject(t), join(ROOT, 'examples/testing')),
)

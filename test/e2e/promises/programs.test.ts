// Programs that the releases' own docs and examples hold compile and run with today's package.
import { existsSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { test, type Test } from 'tap'
import { freeAddress } from '../../harness/store/address.ts'
import { startLoneMember } from '../../harness/store/lone-member.ts'
import { startProgram, temporaryDir } from '../../harness/processes.ts'
import { checkNodeExample } from '../testing/node-example.ts'
import { compile, needsRelease, newProject, RELEASES, rootOf, type Release } from './releases.ts'

/** Where the page on the client stands: before 0.5, in 0.5, and since then. */
const CLIENT_PAGES = ['docs/client.md', 'docs/reference/client.md', 'docs/store/client.md']

/** The snippets of a release's page on the client, which follow one another. */
function snippetsOf(release: Release, endpoint: string): readonly string[] {
  const path = CLIENT_PAGES.map((page) => join(rootOf(release), page)).find(existsSync)
  if (path === undefined) throw new Error('the release has no page on the client')
  const page = readFileSync(path, 'utf8')
  return [...page.matchAll(/^```ts\n(.*?)^```/gms)].map(([, code = '']) =>
    code
      .replaceAll(/127\.0\.0\.1:\d+/g, endpoint)
      // 0.1.0 had no `exports`: its programs import the compiled files.
      .replaceAll(/'\.\/(src\/.*)\.ts'/g, "'keelson/dist/$1.js'"),
  )
}

async function checkClientPage(t: Test, release: Release): Promise<void> {
  const { url } = await startLoneMember(t, 'keelson', temporaryDir(t), await freeAddress())
  const project = newProject(t)
  const snippets = snippetsOf(release, new URL(url).host)
  writeFileSync(join(project, 'all.ts'), snippets.join('\n'))
  t.equal(await compile(t, project, 'all.ts'), '', 'all snippets compile')

  // The last snippet waits for a member that is to be started by hand. The oldest page's watch
  // waits for revision 101.
  const runnable = snippets.slice(0, -1).join('\n').replace('revision > 100', 'revision > 0')
  writeFileSync(join(project, 'run.ts'), `${runnable}\nclient.close()\n`)
  t.equal(await compile(t, project, 'run.ts'), '')
  const program = startProgram(t, process.execPath, ['run.js'], { cwd: project })
  t.match({ ...(await program.exited), stderr: program.stderr }, { code: 0, stderr: /^$/ })
  t.match(program.stdout, /^one 2\n2\nput a\/2 /, 'it reads, pages and watches')
  t.match(program.stdout, url, 'it lists the members')
}

for (const release of RELEASES) {
  void test(
    `the client snippets in the docs of ${release} still compile and run`,
    needsRelease(release),
    (t) => checkClientPage(t, release),
  )
}

for (const release of RELEASES.slice(1)) {
  void test(
    `the keelson/kube and keelson/testing example of ${release} still works`,
    needsRelease(release),
    (t) => checkNodeExample(t, newProject(t), join(rootOf(release), 'examples/testing')),
  )
}

import { readFileSync, symlinkSync, writeFileSync } from 'node:fs'
import { join, resolve } from 'node:path'
import type { Test } from 'tap'
import { startProgram } from '../../harness/processes.ts'
import { compile, newProject } from '../promises/releases.ts'
import { startMember } from './stores.ts'

/** The manual's pages on the client. */
export const CLIENT_PAGES: readonly string[] = [
  'client',
  'locks',
  'shared-config',
  'discovery',
  'reference/client',
]

/**
 * The snippets of a page in the checkout `root` make one program. It must compile in a strict
 * project, run with today's package, and print what the comments after its `console.log` calls say.
 */
export async function checkClientPage(t: Test, root: string, page: string): Promise<void> {
  const { host } = new URL(await startMember(t))
  const text = readFileSync(join(root, `docs/store/${page}.md`), 'utf8').replaceAll(
    /127\.0\.0\.1:\d+/g,
    host,
  )
  const snippets = Array.from(text.matchAll(/^```ts\n(.*?)^```/gms), ([, code = '']) => code)
  const project = newProject(t)
  symlinkSync(resolve('node_modules/zod'), join(project, 'node_modules/zod'))
  writeFileSync(join(project, 'all.ts'), snippets.join('\n'))
  t.equal(await compile(t, project, 'all.ts'), '')

  // The reference's last snippet waits for a member that is to be started by hand.
  const isReference = page.startsWith('reference/')
  const runnable = isReference ? [...snippets.slice(0, -1), 'client.close()'] : snippets
  writeFileSync(join(project, 'run.ts'), runnable.join('\n'))
  const program = startProgram(t, process.execPath, ['run.ts'], { cwd: project })
  t.match({ ...(await program.exited), stderr: program.stderr }, { code: 0, stderr: /^$/ })
  const promised = Array.from(text.matchAll(/console\.log\(.*\) \/\/ (.*)/g), ([, line]) => line)
  if (isReference) t.match(program.stdout, /^one 2\n2\nput a\/2 /)
  else t.strictSame(program.stdout.trimEnd().split('\n'), promised)
}

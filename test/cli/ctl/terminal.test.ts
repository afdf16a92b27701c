import { existsSync } from 'node:fs'
import { join } from 'node:path'
import t from 'tap'
import { freePlace, freePlaces, serve } from '../../cluster/lone-member.ts'
import { MAIN, startProgram, temporaryDir, until } from '../../cluster/processes.ts'

// What a command says on a terminal, where a bar stood before.

/** The bar's end puts the cursor back to where the bar began: what was said since would be lost. */
const BAR_ENDS = '\u001b8'
const SCRIPT = '/usr/bin/script'
const skip = process.platform === 'linux' && existsSync(SCRIPT) ? false : 'util-linux has no script'

t.test('what a backup came to stays on the terminal', { skip }, async (t) => {
  const dir = temporaryDir(t)
  const { url } = await serve(t, 'keelson', join(dir, 'member'), await freePlace())
  const onTerminal = async (command: string): Promise<string> => {
    const line = `'${process.execPath}' '${MAIN}' ${command}`
    const program = startProgram(t, SCRIPT, ['-qec', line, '/dev/null'], { cwd: dir })
    t.equal((await program.exited).code, 0, program.stdout)
    t.ok(program.stdout.includes(BAR_ENDS), 'there was a bar')
    return program.stdout.slice(program.stdout.lastIndexOf(BAR_ENDS))
  }
  t.match(await onTerminal(`snapshot save --endpoints=${url} a.db`), 'Snapshot saved at a.db')
  t.match(await onTerminal('snapshot restore a.db --data-dir=new'), /added member [^]*Restored/)
})

t.test('the shell takes lines one by one, and pasted ones', { skip }, async (t) => {
  const dir = temporaryDir(t)
  const { url } = await serve(t, 'keelson', join(dir, 'member'), await freePlace())
  const line = `'${process.execPath}' '${MAIN}' ctl shell --endpoints=${url}`
  const env = { ...process.env, HOME: dir }
  const shell = startProgram(t, SCRIPT, ['-qec', line, '/dev/null'], { env, typed: true })
  const prompt = `${url}> `
  const prompts = (count: number): Promise<void> =>
    until(`prompt ${count}`, () => shell.stdout.split(prompt).length > count)
  await prompts(1)
  shell.type('put a first\rput b second\rget ')
  await until('what was begun', () => /> \S*get $/.test(shell.stdout))
  shell.type('b\r')
  await until('what was put', () => /^second/m.test(shell.stdout))
  // More often than Node lets listen to one terminal.
  for (let count = 3; count < 14; count++) {
    await prompts(count)
    shell.type('version\r')
  }
  await prompts(14)
  shell.type('exit\r')
  t.equal((await shell.exited).code, 0)
  t.notMatch(shell.stdout, /Warning/)
})

t.test('top shows each cluster that an endpoint belongs to, also once it is silent', async (t) => {
  const dir = temporaryDir(t)
  const places = [...(await freePlaces(['one'])), ...(await freePlaces(['other']))]
  const served = places.map((place) => serve(t, 'keelson', join(dir, place.name), place))
  const [one, other] = await Promise.all(served)
  const top = startProgram(t, process.execPath, [
    MAIN,
    'top',
    `--endpoints=${one?.url},${other?.url}`,
    '--count=1000',
    '--interval=100ms',
  ])
  const screen = /cluster [0-9a-f]+\nleader one .*\n[^]*?\n\ncluster [0-9a-f]+\nleader other .*\n/
  await until('both', () => screen.test(top.stdout))
  await other?.program.end('SIGKILL')
  await until('silence', () => /^other +silent/m.test(top.stdout))
  await top.end('SIGTERM')
})

import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { test, type Test } from 'tap'
import { RpcChildProcess } from '../../src/os/index.ts'

interface Calls {
  double(number: number): number
  fail(text: string): never
  hang(): never
}

const OS = new URL('../../src/os/index.ts', import.meta.url).href

function start(
  t: Test,
  onStop: string,
  onNotice?: (text: string) => void,
): RpcChildProcess<Calls, string> {
  const file = join(t.testdir(), 'child.mjs')
  writeFileSync(
    file,
    `import { serveParent, tellParent } from '${OS}'
    serveParent({
      double: (number) => (tellParent('doubling'), 2 * number),
      fail: (text) => Promise.reject(new Error(text)),
      hang: () => new Promise(() => {}),
    }, { onStop: () => { ${onStop} }, onOrphaned: () => process.exit(1) })`,
  )
  const stdio = ['ignore', 'ignore', 'inherit'] as const
  return new RpcChildProcess([process.execPath, file], {
    title: 'it',
    stdio,
    ...(onNotice && { onNotice }),
  })
}

void test('a child process answers calls, sends notices and stops when asked', async (t) => {
  const notices: string[] = []
  const child = start(t, 'process.exit(7)', (text) => notices.push(text))
  t.equal(await child.call('double', 21), 42)
  t.same(notices, ['doubling'])
  await t.rejects(child.call('fail', 'no space'), { message: 'no space' })
  await child.stop()
  await t.rejects(child.call('double', 1), { message: 'it has ended: exit status 7' })
})

void test('a child process that does not stop is killed, and its open calls fail', async (t) => {
  const child = start(t, '')
  await child.call('double', 1)
  const open = t.rejects(child.call('hang'), { message: 'it has ended: killed by SIGKILL' })
  await child.stop(10)
  await open
  t.equal(child.openCalls, 0)
})

void test('calls to a child process that cannot be spawned fail with the cause', async (t) => {
  const child = new RpcChildProcess<Calls>(['/no/such/program'], {
    title: 'it',
    stdio: ['ignore', 'ignore', 'ignore'],
  })
  await t.rejects(child.call('double', 1), /it has ended: .*ENOENT/)
})

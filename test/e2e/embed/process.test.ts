// What an embedded member does to the process around it.
import { once } from 'node:events'
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { pathToFileURL } from 'node:url'
import { Worker } from 'node:worker_threads'
import { test } from 'tap'
import { embed } from '../../../src/store/embed/index.ts'
import { startProgram, temporaryDir } from '../../harness/processes.ts'
import { freeAddress } from '../../harness/store/address.ts'
import { until } from '../../harness/until.ts'
import { checkReopening, descriptorsOf, embedIn, memberThreads, NEEDS_PROC } from './embedding.ts'
import { Host } from './host.ts'

const EMBED = import.meta.resolve('keelson/embed')

function socketsOf({ program }: Host): readonly string[] {
  return descriptorsOf(program.livePid()).filter((target) => target.startsWith('socket:'))
}

/** The TCP port of a socket over IPv4, or NaN for any other socket. */
function portOf(socket: string): number {
  const rows = readFileSync('/proc/net/tcp', 'utf8').split('\n')
  const row = rows
    .map((line) => line.trim().split(/\s+/))
    .find((at) => `socket:[${at[9]}]` === socket)
  return Number.parseInt(row?.[1]?.split(':')[1] ?? '', 16)
}

void test('a member changes nothing in its process, and opens no socket', NEEDS_PROC, async (t) => {
  const { url, peer } = await freeAddress()
  // `keelson server` would act on each of these.
  const env = {
    ...process.env,
    ETCD_LISTEN_METRICS_URLS: url,
    GOFAIL_HTTP: new URL(peer).host,
    KEELSON_PROCESS_NAME: 'etcd',
  }
  const host = new Host(t, { dataDir: temporaryDir(t) }, { env })
  // The program's first output opens its stdout.
  await host.ask('settings')
  const before = await host.ask('settings')
  const sockets = socketsOf(host)
  await host.ask('start')
  await host.ask('put', 'key', 'value')
  t.strictSame(await host.ask('settings'), before)
  t.strictSame(socketsOf(host), sockets)
  t.equal(memberThreads(host.program.pid).length, 1)

  await host.ask('close')
  t.strictSame(await host.ask('settings'), before)
  await host.ask('leave')
  t.strictSame(await host.program.exited, { code: 0, signal: null }, 'it exits by itself')
  t.equal(host.program.stderr, '')
  t.equal(host.program.stdout.trim().split('\n').length, 8, 'it prints only its own answers')
})

void test(
  'a member opens the ports that it is asked for, until it closes',
  NEEDS_PROC,
  async (t) => {
    const { url, peer } = await freeAddress()
    const host = new Host(t, { dataDir: temporaryDir(t), clientUrl: url, peerUrl: peer })
    await host.ask('settings')
    const before = socketsOf(host)
    t.strictSame(await host.ask('start'), [url])
    await host.ask('put', 'key', 'value')
    const opened = socketsOf(host).filter((socket) => !before.includes(socket))
    const ports = [url, peer].map((one) => Number(new URL(one).port))
    t.strictSame(
      opened.map(portOf).toSorted((a, b) => a - b),
      ports.toSorted((a, b) => a - b),
    )
    await host.ask('close')
    t.strictSame(socketsOf(host), before)
  },
)

void test('of programs that start together on a new directory, one gets it', async (t) => {
  const dataDir = temporaryDir(t)
  const hosts = Array.from({ length: 4 }, () => new Host(t, { dataDir }))
  for (const host of hosts) await host.ask('settings')
  const write = (host: Host): Promise<unknown> =>
    host.ask('start').then(() => host.ask('put', 'key', 'value'))
  const outcomes = await Promise.all(hosts.map((host) => write(host).catch(String)))
  const others = outcomes.filter((outcome) => !/in use by another process/.test(String(outcome)))
  t.strictSame(others, [2])
  await Promise.all(hosts.map(({ program }) => program.end('SIGKILL')))
  t.equal((await (await embedIn(t, { dataDir })).get('key'))?.valueText, 'value')
})

void test('a program may exit or be signalled while its member writes', async (t) => {
  const dataDir = temporaryDir(t)
  const exiting = new Host(t, { dataDir })
  await exiting.ask('start')
  await exiting.ask('put', 'first', 'kept')
  await t.rejects(exiting.ask('exit'), /has ended/)
  t.strictSame([exiting.program.ending, exiting.program.stderr], [{ code: 7, signal: null }, ''])

  const signalled = new Host(t, { dataDir })
  await signalled.ask('start')
  await signalled.ask('put', 'second', 'kept')
  t.strictSame(await signalled.program.end('SIGTERM'), { code: null, signal: 'SIGTERM' })

  const store = await embedIn(t, { dataDir })
  for (const key of ['first', 'second']) t.equal((await store.get(key))?.valueText, 'kept')
})

void test('a failing disk ends only the member', async (t) => {
  const dataDir = temporaryDir(t)
  await (await embed({ dataDir })).close()
  // No file may grow beyond about 3 MB.
  const wrapper = ['sh', '-c', 'ulimit -f 6000 && exec "$@"', 'sh']
  const host = new Host(t, { dataDir }, { wrapper })
  await host.ask('start')
  const written = await host.ask('fill')
  t.equal(await host.ask('stopped'), 'failed')
  await t.rejects(host.ask('get', 'key'), /the client is closed/)
  t.equal(host.program.stderr, '')

  const store = await embedIn(t, { dataDir })
  t.ok(await store.get(`fill/${written - 1}`), 'the last acknowledged write is there')
})

void test('the program learns that the thread has died, and can embed again', async (t) => {
  const dataDir = temporaryDir(t)
  const created = once(process, 'worker')
  const store = await embedIn(t, { dataDir })
  await store.put('key', 'value')
  const [worker] = (await created) as [Worker]
  await worker.terminate()
  t.match(await store.stopped, { code: 'failed', message: /thread has ended/ })
  await t.rejects(store.get('key'), { code: 'closed' })
  t.equal((await (await embedIn(t, { dataDir })).get('key'))?.valueText, 'value')
})

void test("a member in one of the program's own workers keeps other threads out", async (t) => {
  const dataDir = temporaryDir(t)
  const code = `import(${JSON.stringify(EMBED)})
    .then(({ embed }) => embed({ dataDir: ${JSON.stringify(dataDir)} }))
    .then((store) => store.put('key', 'value'))
    .then(() => require('node:worker_threads').parentPort.postMessage('written'))`
  const worker = new Worker(code, { eval: true })
  await once(worker, 'message')
  await t.rejects(embed({ dataDir }), { code: 'dataDirInUse' })
  await worker.terminate()
  t.equal((await (await embedIn(t, { dataDir })).get('key'))?.valueText, 'value')
})

void test("the member's thread takes none of the program's flags and preloads", async (t) => {
  const dir = temporaryDir(t)
  const preload = join(dir, 'preload.cjs')
  writeFileSync(
    preload,
    "if (!require('node:worker_threads').isMainThread) throw new Error('here')",
  )
  const code = `const { embed } = await import(${JSON.stringify(EMBED)})
    await using store = await embed({ dataDir: 'data' })
    process.chdir('/')
    console.log((await store.put('key', 'value')).revision)`
  const flags = ['--input-type=module', `--import=${pathToFileURL(preload).href}`, '--eval', code]
  const env = { ...process.env, NODE_OPTIONS: `--require=${preload} --max-old-space-size=512` }
  const program = startProgram(t, process.execPath, flags, { cwd: dir, env })
  const { code: status } = await program.exited
  t.strictSame([status, program.stdout, program.stderr], [0, '2\n', ''])
})

void test('close and end leave no thread behind', NEEDS_PROC, (t) => checkReopening(t, 20, false))

void test('a member closes cleanly under node --watch', async (t) => {
  const dir = temporaryDir(t)
  const script = join(dir, 'program.mjs')
  writeFileSync(
    script,
    `const store = await (await import('${EMBED}')).embed({ dataDir: '${dir}/data' })
    await store.close()
    console.log('stopped with', await store.stopped)`,
  )
  const program = startProgram(t, process.execPath, ['--watch', script])
  await until('the program has ended', () => program.stdout.includes('stopped with'))
  t.match(program.stdout, 'stopped with undefined')
})

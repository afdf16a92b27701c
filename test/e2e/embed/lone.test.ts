import { existsSync, readdirSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout as wait } from 'node:timers/promises'
import { test } from 'tap'
import { connect, prefix } from '../../../src/client/index.ts'
import { embed, EmbedError, type EmbedOptions } from '../../../src/store/embed/index.ts'
import { method } from '../../../src/proto/index.ts'
import { occupy, temporaryDir } from '../../harness/processes.ts'
import { keelson } from '../../harness/run-keelson.ts'
import { freeAddress } from '../../harness/store/address.ts'
import { launchLoneMember, startLoneMember } from '../../harness/store/lone-member.ts'
import { clientTls, writeTlsFiles } from '../../harness/store/mutual-tls.ts'
import { until } from '../../harness/until.ts'
import { embedIn, memberThreads, NEEDS_PROC, openFilesIn } from './embedding.ts'

const ANY_PORT = 'http://127.0.0.1:0'

void test('a member serves its program, and has its data after a restart', async (t) => {
  const dataDir = join(temporaryDir(t), 'new', 'data')
  const store = await embedIn(t, { dataDir })
  const { revision } = await store.put('greeting', 'hello')
  for await (const change of store.watch(prefix('greet'), { startRevision: revision })) {
    t.match(change, { revision })
    break
  }
  await store[Symbol.asyncDispose]()
  t.equal(await store.stopped, undefined)
  await t.rejects(store.get('greeting'), { code: 'closed' })
  await store.close()

  const again = await embedIn(t, { dataDir })
  t.equal((await again.get('greeting'))?.valueText, 'hello')
})

void test('replies larger than every window of the connection arrive whole', async (t) => {
  const store = await embedIn(t, { dataDir: temporaryDir(t) })
  const values = Array.from({ length: 12 }, (_, at) => `${at}-`.padEnd(1_000_000, String(at)))
  await Promise.all(values.map((value, at) => store.put(`big/${100 + at}`, value)))
  const { kvs } = await store.getPrefix('big/')
  t.equal(kvs.filter((kv, at) => kv.valueText === values[at]).length, values.length)
  await t.rejects(store.put('huge', new Uint8Array(1_600_000)), /request is too large/)
})

void test('keelson server and embed open the same directory in turn, never both', async (t) => {
  const dataDir = temporaryDir(t)
  const first = await embedIn(t, { dataDir })
  await first.put('from', 'embed')
  await first.close()

  const server = await startLoneMember(t, 'keelson', dataDir, await freeAddress())
  await t.rejects(embed({ dataDir }), { code: 'dataDirInUse' })
  const client = connect({ endpoints: [server.url] })
  t.equal((await client.get('from'))?.valueText, 'embed')
  await client.put('from', 'server')
  client.close()
  await server.program.stop()

  const second = await embedIn(t, { dataDir })
  t.equal((await second.get('from'))?.valueText, 'server')
})

void test('a second member in this process is refused, and the first keeps its lock', async (t) => {
  const dir = temporaryDir(t)
  const dataDir = join(dir, 'data')
  const store = await embedIn(t, { dataDir })
  symlinkSync(dataDir, join(dir, 'link'))
  await t.rejects(embed({ dataDir }), { code: 'dataDirInUse' })
  await t.rejects(embed({ dataDir: join(dir, 'link') }), { code: 'dataDirInUse' })

  const server = launchLoneMember(t, 'keelson', dataDir, await freeAddress())
  await server.says('is in use by another process')
  await t.resolves(store.put('still', 'mine'))
})

void test('a snapshot of an embedded member is restored and opened by embed', async (t) => {
  const dir = temporaryDir(t)
  const store = await embedIn(t, { dataDir: join(dir, 'old'), clientUrl: ANY_PORT })
  await store.put('kept', 'yes')
  const file = join(dir, 'snapshot.db')
  const endpoints = `--endpoints=${store.clientUrls.join()}`
  t.match(await keelson(t, ['snapshot', 'save', file, endpoints]), { code: 0 })
  await store.put('later', 'yes')
  const dataDir = join(dir, 'restored')
  t.match(await keelson(t, ['snapshot', 'restore', file, '--data-dir', dataDir]), { code: 0 })

  const { kvs } = await (await embedIn(t, { dataDir })).getPrefix('')
  t.strictSame(
    kvs.map(({ keyText }) => keyText),
    ['kept'],
  )
})

void test('a member takes scheduled backups', async (t) => {
  const dir = temporaryDir(t)
  const backups = join(dir, 'backups')
  const flags = { 'backup-to': backups, 'backup-schedule': '1s' }
  await (await embedIn(t, { dataDir: join(dir, 'data'), flags })).put('kept', 'yes')
  const isSnapshot = (name: string): boolean => /\.db(\.\w+)?$/.test(name)
  const saved = (): boolean =>
    existsSync(backups) && readdirSync(backups, { recursive: true }).map(String).some(isSnapshot)
  await t.resolves(until('a backup is saved', saved))
})

void test('a client port with clientTls admits only clients with a certificate', async (t) => {
  const dir = temporaryDir(t)
  const files = await writeTlsFiles(dir)
  const store = await embedIn(t, {
    dataDir: join(dir, 'data'),
    clientUrl: 'https://127.0.0.1:0',
    clientTls: { certFile: files.cert, keyFile: files.key, caFile: files.ca },
  })
  await store.put('key', 'value')
  const endpoints = store.clientUrls
  const known = connect({ endpoints, tls: clientTls(files) })
  const unknown = connect({ endpoints, tls: { ca: readFileSync(files.ca) }, timeoutMs: 500 })
  t.equal((await known.get('key'))?.valueText, 'value')
  await t.rejects(unknown.get('key'), { code: 'unavailable' })
  known.close()
  unknown.close()
})

void test("the program's client needs a login once authentication is enabled", async (t) => {
  const dataDir = temporaryDir(t)
  const store = await embedIn(t, { dataDir, flags: { 'bcrypt-cost': 4 } })
  await store.call(method('etcdserverpb.Auth', 'UserAdd'), { name: 'root', password: 'secret' })
  await store.call(method('etcdserverpb.Auth', 'UserGrantRole'), { user: 'root', role: 'root' })
  await store.call(method('etcdserverpb.Auth', 'AuthEnable'), {})
  await t.rejects(store.put('key', 'value'), { code: 'refused' })
  await store.close()
  const asRoot = await embedIn(t, { dataDir, login: { user: 'root', password: 'secret' } })
  await t.resolves(asRoot.put('key', 'value'))
})

void test('the log gets the lines from its level up', async (t) => {
  const linesAt = async (level: string): Promise<readonly string[]> => {
    const lines: string[] = []
    const keep = (prefix: string) => (message: string) => void lines.push(`${prefix} ${message}`)
    const log = { debug: keep('D'), info: keep('I'), warn: keep('W'), error: keep('E') }
    const flags = { 'log-level': level, 'max-wals': 9 }
    await (await embed({ dataDir: temporaryDir(t), log, flags })).close()
    return lines.filter((line) => /max-wals|ready to serve|stopped$/.test(line))
  }
  const warning = 'W --max-wals has no effect: the Raft log is not kept in WAL files'
  t.strictSame(await linesAt('info'), [warning, 'I ready to serve client requests', 'I stopped'])
  t.strictSame(await linesAt('warn'), [warning])
})

void test('a start that fails has a code, and leaves no thread or file', NEEDS_PROC, async (t) => {
  const dir = temporaryDir(t)
  const file = join(dir, 'file')
  writeFileSync(file, 'text')
  const taken = await occupy(t)
  const tls = { certFile: file, keyFile: file, caFile: file }
  const cases: readonly (readonly [Partial<EmbedOptions>, string, RegExp])[] = [
    [{ peerUrl: taken }, 'addressInUse', /cannot listen on http:/],
    [{ clientUrl: taken }, 'addressInUse', /cannot listen on http:/],
    [{ dataDir: file }, 'badDataDir', /cannot use .* as a data directory/],
    [{ clientUrl: 'localhost' }, 'badOption', /want URLs such as/],
    [{ flags: { 'election-timeout': 10 } }, 'badOption', /at least 5 times/],
    [{ flags: { ['manifests' as 'cors']: dir } }, 'badOption', /no flag of the store/],
    [{ peerUrl: 'https://127.0.0.1:0' }, 'badOption', /are required to listen/],
    [{ peerUrl: 'https://127.0.0.1:0', peerTls: tls }, 'badOption', /want a certificate/],
    [{ name: 'a', cluster: { a: taken, b: taken } }, 'badOption', /127\.0\.0\.1/],
    [{ signal: AbortSignal.abort() }, 'canceled', /was canceled/],
  ]
  for (const [at, [options, code, message]] of cases.entries()) {
    const error = await embed({ dataDir: join(dir, `${at}`), ...options }).catch((cause) => cause)
    t.type(error, EmbedError)
    t.match(error, { code, message }, JSON.stringify(options))
    t.strictSame([...memberThreads(process.pid), ...openFilesIn(dir)], [])
  }
  await embedIn(t, { dataDir: join(dir, '0') })
  t.equal(memberThreads(process.pid).length, 1, 'the directory of a failed start opens')
  t.not(openFilesIn(dir).length, 0)
})

void test(
  'a start can be canceled at any moment, and the directory opens',
  NEEDS_PROC,
  async (t) => {
    const dataDir = temporaryDir(t)
    let canceled = 0
    for (let delayMs = 1; ; delayMs *= 1.25) {
      const canceling = new AbortController()
      const starting = embed({ dataDir, signal: canceling.signal }).catch(
        (error: EmbedError) => error,
      )
      await Promise.race([starting, wait(delayMs)])
      canceling.abort()
      const outcome = await starting
      if (!(outcome instanceof EmbedError)) {
        await t.resolves(outcome.put('key', 'value'), 'a later abort leaves the member running')
        await outcome.close()
        break
      }
      canceled += 1
      const left = [...memberThreads(process.pid), ...openFilesIn(dataDir)]
      t.strictSame([outcome.code, ...left], ['canceled'], outcome.message)
    }
    t.ok(canceled > 0)
  },
)

void test(
  'a start that is canceled while it opens files leaves none open',
  NEEDS_PROC,
  async (t) => {
    const dir = temporaryDir(t)
    for (let delayMs = 0; delayMs < 40; delayMs++) {
      const canceling = new AbortController()
      const info = (message: string): void => {
        if (message === 'starting') setTimeout(() => canceling.abort(), delayMs)
      }
      const log = { debug: () => {}, info, warn: () => {}, error: () => {} }
      await embed({ dataDir: join(dir, String(delayMs)), signal: canceling.signal, log }).then(
        (store) => store.close(),
        (error: EmbedError) => t.equal(error.code, 'canceled'),
      )
    }
    t.strictSame(openFilesIn(dir), [])
  },
)

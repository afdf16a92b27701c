import { createHash } from 'node:crypto'
import { once } from 'node:events'
import { mkdirSync, readdirSync, readFileSync, writeFileSync } from 'node:fs'
import type { AddressInfo } from 'node:net'
import { join } from 'node:path'
import { test, type Test } from 'tap'
import { readAll } from '../../../src/store/backup/archive/index.ts'
import { restUrl } from '../../../src/kube/addons/local-volumes/backups/backup-connection-relay.ts'
import { restic } from '../../../src/kube/addons/local-volumes/backups/restic.ts'
import { findProgram } from '../../../src/os/index.ts'
import { sendHttp1 } from '../../../src/rpc/index.ts'
import {
  ResticRestServer,
  type RepositoryAccessMode,
} from '../../../src/machines/backups/volumes/restic-rest-server.ts'
import { temporaryDir } from '../../harness/processes.ts'

const skip = findProgram('restic') === undefined && 'NOT TRIED: there is no restic'
const RANGE = { headers: { range: 'bytes=1-2' } }
const idOf = (text: string): string => createHash('sha256').update(text).digest('hex')

async function serve(t: Test, access: RepositoryAccessMode) {
  const place = temporaryDir(t)
  const url = join(place, 'volumes')
  for (const type of ['snapshots', 'locks']) {
    mkdirSync(join(url, type), { recursive: true })
    writeFileSync(join(url, type, idOf('earlier')), 'earlier')
  }
  writeFileSync(join(url, 'config'), 'config')
  writeFileSync(join(place, 'store.db'), 'secrets')
  const server = new ResticRestServer({ url, password: '' }, access)
  await once(server.http.listen(0, '127.0.0.1'), 'listening')
  t.teardown(() => server.close())
  const origin = `http://127.0.0.1:${(server.http.address() as AddressInfo).port}`
  const ask = async (line: string, body?: string, more = {}): Promise<string> => {
    const [method, path] = line.split(' ')
    const options = { method, path, auth: `job:${server.token}`, ...more }
    const response = await sendHttp1(origin, options, body)
    return `${response.statusCode} ${await readAll(response)}`.trim()
  }
  return { url, server, ask }
}

void test('the restic REST server lets a backup job add files, but not change or delete them', async (t) => {
  const { url, server, ask } = await serve(t, 'append')
  const pack = `/data/${idOf('pack')}`
  t.equal(await ask(`POST ${pack}`, 'pack'), '200')
  t.equal(await ask(`POST ${pack}`, 'other bytes'), '400')
  t.equal(await ask(`POST /locks/${idOf('earlier')}`, 'earlier'), '200')
  const refused = [
    `DELETE ${pack}`,
    `DELETE /snapshots/${idOf('earlier')}`,
    `DELETE /locks/${idOf('earlier')}`,
    'DELETE /config',
    'POST /config',
    `POST /keys/${idOf('')}`,
    'GET /../store.db',
    'GET /snapshots/../../store.db',
  ]
  for (const line of refused) t.equal(await ask(line), '403', line)
  t.equal(readFileSync(join(url, 'data', idOf('pack').slice(0, 2), idOf('pack')), 'utf8'), 'pack')
  t.equal(readFileSync(join(url, 'config'), 'utf8'), 'config')
  t.equal(await ask('GET /config', undefined, { auth: 'job:wrong' }), '401')
  for (const own of ['a', 'b']) await ask(`POST /locks/${idOf(own)}`, own)
  t.equal(await ask(`DELETE /locks/${idOf('a')}`), '200')
  await server.close()
  t.same(readdirSync(join(url, 'locks')), [idOf('earlier')], "the job's own locks end with it")
})

void test('the restic REST server does not let a backup job read packs or snapshots', async (t) => {
  const { ask } = await serve(t, 'append')
  const pack = `/data/${idOf('pack')}`
  t.equal(await ask(`POST ${pack}`, 'pack'), '200')
  t.equal(await ask(`GET ${pack}`), '403')
  t.equal(await ask(`GET ${pack}`, undefined, RANGE), '403')
  t.equal(await ask(`GET /snapshots/${idOf('earlier')}`), '403')
  t.equal(await ask('GET /snapshots/'), '200 []')
})

void test(
  'restic saves only new data, although the REST server lets it read no pack',
  { skip },
  async (t) => {
    const cwd = temporaryDir(t)
    const repository = { url: join(cwd, 'place/volumes'), password: 'x' }
    const lend = async (access: RepositoryAccessMode) => {
      const server = new ResticRestServer(repository, access)
      await once(server.http.listen(0, '127.0.0.1'), 'listening')
      t.teardown(() => server.close())
      const { port } = server.http.address() as AddressInfo
      return { ...repository, via: restUrl(`127.0.0.1:${port}`, server.token) }
    }
    mkdirSync(join(cwd, 'data'))
    writeFileSync(join(cwd, 'data/table'), 'rows')
    await restic(repository, ['init'])
    const lent = await lend('append')
    await restic({ ...lent, cacheDir: join(cwd, 'cache') }, ['backup', '--force', 'data'], { cwd })
    // Without a cache or --force, restic looks for a parent snapshot.
    t.match(await restic(lent, ['backup', '--json', 'data'], { cwd }), '"data_blobs":0')
    const dump = ['dump', '--no-lock', 'latest', '/data/table']
    await t.rejects(restic(lent, dump), /no snapshot found/)
    t.equal(await restic(await lend('read'), dump), 'rows')
  },
)

void test('the restic REST server refuses new index files while a prune starts', async (t) => {
  const { url, server, ask } = await serve(t, 'append')
  const post = (pruningSince: number) => {
    const ledger = { proofs: {}, damage: [], snapshots: {}, pruningSince }
    writeFileSync(join(url, '../verified.json'), JSON.stringify(ledger))
    return ask(`POST /index/${idOf('index')}`, 'index')
  }
  t.equal(await post(Date.now()), '403')
  t.match(server.fault, /is being pruned/)
  t.equal(await ask('GET /index/'), '200 []')
  t.equal(await post(Date.now() - 3_600_000), '200', 'one that was killed does not count for ever')
})

void test('the restic REST server gives a restore job read-only access', async (t) => {
  const { ask } = await serve(t, 'read')
  t.equal(await ask('GET /config'), '200 config')
  t.equal(await ask('GET /snapshots/'), `200 [{"name":"${idOf('earlier')}","size":7}]`)
  t.equal(await ask(`GET /snapshots/${idOf('earlier')}`, undefined, RANGE), '206 ar')
  t.equal(await ask(`GET /data/${idOf('pack')}`), '404')
  t.equal(await ask(`POST /data/${idOf('pack')}`, 'pack'), '403')
})

void test('the restic REST server records why a write to the backup location failed', async (t) => {
  const { url, server, ask } = await serve(t, 'append')
  writeFileSync(join(url, 'data'), 'no folder')
  t.equal(await ask(`POST /data/${idOf('pack')}`, 'pack'), '403')
  t.match(server.fault, /ENOTDIR/)
})

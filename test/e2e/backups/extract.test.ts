// All that a pod can put into its volume, as an agent reads it and `volume extract` writes it.
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { test, type Test } from 'tap'
import { SILENT_LOG } from '../../../src/base/index.ts'
import { listSaved, restic } from '../../../src/kube/addons/local-volumes/backups/restic.ts'
import {
  readPart,
  walkFiles,
} from '../../../src/kube/addons/local-volumes/restores/confined-files.ts'
import { writeRecord } from '../../../src/kube/addons/local-volumes/node/placement-record.ts'
import { RestorePointServer } from '../../../src/kube/addons/local-volumes/restores/point-server.ts'
import type { RestorePointFileEntry } from '../../../src/kube/addons/local-volumes/restores/requests.ts'
import { openStorage } from '../../../src/kube/addons/local-volumes/storage.ts'
import { findProgram, realClock, runProgram } from '../../../src/os/index.ts'
import type { RestorePointAgentClient } from '../../../src/machines/restores/claims/restore-point-agent-client.ts'
import { checkTree, extractFiles, pathsOf } from '../../../src/machines/restores/claims/extract.ts'
import { filesOfBackup, filesOnNode } from '../../../src/machines/restores/claims/point-files.ts'
import { temporaryDir } from '../../harness/processes.ts'

const { signal } = new AbortController()
const sh = (cwd: string, script: string) => runProgram(['sh', '-ec', script], { cwd })
const CONTENT = `mkdir -p d/empty 'a[1]*'; echo rows >d/file; echo odd >'a[1]*/x'; echo no >a1
  printf bytes >"d/$(printf '\\377')"; head -c 5000000 /dev/urandom >d/big; mkfifo d/pipe
  cp /bin/true d/raise; chmod 4755 d/raise; ln -s "$OUTSIDE" out; : >"$(printf '\\376')"
  touch -d @1000000000 d/file`

async function setUp(t: Test) {
  const dir = temporaryDir(t)
  const outside = join(dir, 'outside')
  mkdirSync(outside)
  writeFileSync(join(outside, 'secret'), 'secret')
  const deps = { clock: realClock, log: SILENT_LOG }
  const storage = await openStorage({ nodeName: 'a', dir: join(dir, 'driver'), deps })
  await storage.volumes.create('v', async (data) => {
    mkdirSync(data)
    await sh(data, `OUTSIDE='${outside}'; ${CONTENT}`)
    return { capacityBytes: 1 }
  })
  const server = new RestorePointServer(storage, signal)
  const ask = (_: string, type: string, request: object) =>
    server.answer({ ...request, type } as never)
  const session = { agents: { ask } as unknown as RestorePointAgentClient, signal, tell: () => {} }
  const onNode = filesOnNode(session, 'a', { kind: 'files', volume: 'v' })
  return { dir, outside, storage, server, onNode, data: storage.volumes.dataDir('v') }
}

for (const source of ['a node', 'a backup']) {
  const skip = source === 'a backup' && !findProgram('restic') && 'NOT TRIED: there is no restic'
  void test(`volume extract copies files out of ${source}`, { skip }, async (t) => {
    const { dir, data, outside, onNode } = await setUp(t)
    let files = onNode
    if (source === 'a backup') {
      const repository = { url: join(dir, 'repository'), password: 'x' }
      await restic(repository, ['init'])
      const args = ['backup', '--tag=volume=v', '--tag=backup=b', 'data']
      await restic(repository, args, { cwd: join(data, '..') })
      files = filesOfBackup(repository, (await listSaved(repository))[0]?.id ?? '', signal)
    }
    const into = join(dir, 'into')
    const extract = (...paths: readonly string[]) => extractFiles(files, pathsOf(paths), into)
    await extract('d', 'd/file', 'a[1]*/x', 'out')
    t.equal(await sh(into, 'ls -A'), 'a[1]*\nd\nout\n')
    t.equal(await sh(into, `diff -r '${data}/d' d || :`), `Only in ${data}/d: pipe\n`)
    t.equal(await sh(into, 'stat -c %a d/raise; stat -c %Y d/file'), '755\n1000000000\n')
    await t.rejects(
      extract('a1', 'd/file'),
      /d\/file already exists, and this command never overwrites/,
    )
    await t.rejects(extract('none'), /there is no none in this restore point/)
    await t.rejects(extract('out/secret'), /out is a link|there is no out\/secret/)
    await sh(into, `rm -r d; ln -s '${outside}' d`)
    await t.rejects(extract('d/file'), /d already exists/, 'a link in the folder is not followed')
    t.equal(await sh(into, `ls -A . '${outside}'`), `.:\na[1]*\nd\nout\n\n${outside}:\nsecret\n`)
    await extractFiles(files, pathsOf(['.']), join(dir, 'all'))
    t.equal(await sh(dir, 'LC_ALL=C ls -Ab all'), 'a1\na[1]*\nd\nout\n\\376\n')
  })
}

void test('the node agent reads no file outside the requested restore point', async (t) => {
  const { server, data, outside } = await setUp(t)
  const point = { kind: 'files', volume: 'v' } as const
  const read = (path: string, at: object = {}) =>
    server.answer({ type: 'read', point: { ...point, ...at }, path, offset: 0 })
  await t.rejects(read('out/secret'), /out is a link, which is not followed/)
  for (const path of ['out', 'd/pipe', 'd']) await t.rejects(read(path), /is not a regular file/)
  // As a byte, the last one's character would be a slash.
  for (const path of ['../record.json', `${outside}/secret`, '..\u012frecord.json']) {
    await t.rejects(read(path), /is not a path inside a volume/)
  }
  await t.rejects(
    read('secret', { kind: 'aside', name: outside }),
    /no longer has this restore point/,
  )
  await t.rejects(read('d/file', { volume: '../volumes/v' }), /no longer has this restore point/)

  await sh(data, 'mkdir swap; echo own >swap/secret')
  const script = 'while :; do mv swap away; mv out swap; mv swap out; mv away swap; done'
  const pod = spawn('sh', ['-c', script], { cwd: data, stdio: 'ignore' })
  const seen = new Set<string>()
  while (!seen.has('own\n') || !seen.has('link')) {
    for (let round = 0; round < 500; round++) {
      await readPart(data, 'swap/secret', 0).then(
        ({ base64 = '' }) => seen.add(atob(base64)),
        (error: Error) => seen.add(/link/.test(error.message) ? 'link' : 'missing'),
      )
    }
  }
  pod.kill()
  await once(pod, 'exit')
  t.notOk(seen.has(readFileSync(join(outside, 'secret'), 'utf8')), 'nor while a pod swaps folders')
})

void test('the node agent finds a volume by claim name if the store no longer lists it', async (t) => {
  const { storage, server } = await setUp(t)
  const claim = { namespace: 'shop', name: 'data', uid: 'c' }
  const known = { holder: 'a', epoch: 'u/1', volumeUid: 'u', capacityBytes: 1 }
  await writeRecord(storage, 'v', { ...known, handle: 'v', claim })
  const list = (name: string) => server.answer({ type: 'points', volumes: [], claim: name })
  t.match(await list('shop/data'), { points: [{ kind: 'files', volume: 'v' }] })
  t.same(await list('other/data'), { points: [] })
})

void test("a volume's file listing can resume after any entry", async (t) => {
  const { data } = await setUp(t)
  for (const path of ['', 'd']) {
    const list = async (after?: string) => {
      const paths: string[] = []
      for await (const entry of walkFiles(data, path, after)) paths.push(entry.path)
      return paths
    }
    const all = await list()
    for (const [at, after] of all.entries()) t.same(await list(after), all.slice(at + 1))
  }
})

void test('volume extract rejects paths and listings that lead outside the volume', async (t) => {
  const check = (...entries: readonly (readonly [string, RestorePointFileEntry['type']])[]) =>
    checkTree(
      '',
      entries.map(([path, type]) => ({ path, type }) as RestorePointFileEntry),
    )
  t.throws(() => check(['a', 'link'], ['a/b', 'file']), /malformed/)
  t.throws(() => check(['a', 'link'], ['a', 'folder'], ['a/b', 'file']), /malformed/)
  t.throws(() => check(['../a', 'file']), /not a path inside/)
  t.throws(() => pathsOf(['a/../../b']), /outside the volume/)
})

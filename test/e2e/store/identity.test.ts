// Members whose disks are lost or swapped, and that start again with the same command lines.
import { cpSync, renameSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import { test, type Test } from 'tap'
import { connect } from '../../../src/client/index.ts'
import { writeRebuildMarker } from '../../../src/store/member/disk/rebuild-marker.ts'
import { SILENT_LOG } from '../../../src/base/index.ts'
import { createLevelDisk } from '../../../src/store/member/index.ts'
import { DIFFERS } from '../../../src/store/member/repair/divergence-check.ts'
import { startKeelson, temporaryDir } from '../../harness/processes.ts'
import type { Member } from '../../harness/store/member.ts'
import { startStore, type TestStore } from '../../harness/store/test-store.ts'
import { until } from '../../harness/until.ts'

async function keelson(t: Test, ...args: string[]) {
  const program = startKeelson(t, args)
  const { code } = await program.exited
  return { code, output: program.stdout + program.stderr }
}

async function identityAt({ url }: Member) {
  await using client = connect({ endpoints: [url] })
  return (await client.status(url)).store
}

async function stopAll(store: TestStore): Promise<void> {
  await Promise.all(store.processes.members.map((member) => member.end('SIGTERM')))
}

void test('a survivor and a store on empty disks report each other, and either can stay', async (t) => {
  const store = await startStore(t, 3)
  const survivor = store.member(0)
  const others = [store.member(1), store.member(2)]
  await store.put(0, 'k', 'precious')
  await stopAll(store)
  for (const { dataDir } of others) rmSync(dataDir, { recursive: true })
  for (const member of others) member.launch()
  for (const member of others) await member.ready()
  await store.put(1, 'k', 'new')
  await survivor.launch().says('serving client traffic')

  for (const member of [survivor, store.member(1)]) {
    await until('the log reports it', () => member.log().includes('two stores claim the same'))
    t.match(member.log(), /keelson recover --apply.*keelson member rejoin/)
    const status = await keelson(t, 'status', '--cluster', `--endpoints=${member.url}`)
    t.equal(status.code, 1)
    t.match(status.output, /two stores claim the same members.*keelson recover --apply/s)
    t.match(status.output, `${member.url} belongs to store ${(await identityAt(member))?.id}`)
    const metrics = await (await fetch(`${member.metrics}/metrics`)).text()
    t.match(metrics, /^keelson_other_store_members [12]$/m)
  }

  await survivor.end('SIGTERM')
  const aside = `${survivor.dataDir}.old`
  renameSync(survivor.dataDir, aside)
  const endpoints = `--endpoints=${store.member(1).url}`
  t.equal((await keelson(t, 'member', 'rejoin', survivor.name, endpoints)).code, 0)
  survivor.launch()
  await survivor.ready()
  t.equal(await store.value(0, 'k'), 'new', 'the new store stays')
  t.equal((await keelson(t, 'status', '--cluster', endpoints)).code, 0)

  await stopAll(store)
  const mixed = await keelson(t, 'recover', aside, survivor.dataDir, '--apply')
  t.match(mixed.output, /\(store [\da-f]{16}\) belong to different stores/)
  rmSync(survivor.dataDir, { recursive: true })
  renameSync(aside, survivor.dataDir)
  t.equal((await keelson(t, 'recover', survivor.dataDir, '--apply')).code, 0)
  survivor.launch()
  await survivor.ready()
  t.equal(await store.value(0, 'k'), 'precious', 'or the old one')
})

void test('each restore of one file is a store of its own, which refuses the others', async (t) => {
  const store = await startStore(t, 3)
  const { members } = store.processes
  const file = join(temporaryDir(t), 'backup.db')
  const revision = (await store.put(0, 'k', 'saved')).header?.revision
  const parent = await identityAt(store.member(0))
  await keelson(t, 'snapshot', 'save', file, `--endpoints=${store.member(0).url}`)
  const restoreAll = async () => {
    await stopAll(store)
    for (const { name, dataDir, cluster, peer } of members) {
      rmSync(dataDir, { recursive: true })
      const flags = [`--initial-cluster=${cluster}`, `--initial-advertise-peer-urls=${peer}`]
      await keelson(
        t,
        'snapshot',
        'restore',
        file,
        `--name=${name}`,
        `--data-dir=${dataDir}`,
        ...flags,
      )
    }
    // The third starts after the others have agreed.
    for (const member of members.slice(0, 2)) member.launch()
    await store.member(0).ready()
    await store.start()
    const [first, ...rest] = await Promise.all(members.map(identityAt))
    t.same(rest, [first, first])
    t.match(first, { origin: 'restored', ancestors: [{ id: parent?.id, revision }] })
    return first?.id
  }
  const first = await restoreAll()
  await store.put(0, 'k', 'of the first restore')
  await store.value(2, 'k')
  const third = store.member(2)
  await third.end('SIGTERM')
  cpSync(third.dataDir, `${third.dataDir}.first`, { recursive: true })
  const second = await restoreAll()
  t.not(second, first)

  await third.end('SIGTERM')
  rmSync(third.dataDir, { recursive: true })
  renameSync(`${third.dataDir}.first`, third.dataDir)
  await store.leader()
  await third.launch().says(`belongs to store ${second}, this member to store ${first}`)
  const { kvs } = await until('it answers', () =>
    store.get(2, 'k', { serializable: true }).catch(() => undefined),
  )
  t.equal(Buffer.from(kvs[0]?.value ?? []).toString(), 'of the first restore')
})

void test('keelson recover names the data that a repair has set aside, and can use it', async (t) => {
  const store = await startStore(t, 3)
  const member = store.member(0)
  await store.put(0, 'k', 'x'.repeat(100_000))
  await member.end('SIGTERM')
  await writeRebuildMarker(createLevelDisk(join(member.dataDir, 'member'), SILENT_LOG), DIFFERS)
  await store.put(await store.leader(), 'k', 'later')
  member.launch()
  await member.ready()
  t.match(member.log(), 'keelson recover DATA-DIR/member/set-aside-1')
  t.equal(await store.value(0, 'k'), 'later')

  await stopAll(store)
  const aside = join(member.dataDir, 'member/set-aside-1')
  t.match((await keelson(t, 'recover', member.dataDir)).output, `differed: ${aside}`)
  t.match(await keelson(t, 'recover', aside, '--apply'), { code: 0, output: /has that data again/ })
  member.launch()
  await member.ready()
  t.equal((await store.value(0, 'k'))?.length, 100_000)
})

import { createReadStream, statSync, utimesSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'tap'
import { SILENT_LOG } from '../../src/base/index.ts'
import { importPlatformOf, readContents } from '../../src/kube/addons/images/archive-contents.ts'
import { importArchives } from '../../src/machines/like-k3s/image-archives.ts'
import { writePublishedArchive } from '../../src/verify/workloads/published-image.ts'

void test('an archive has only the platforms whose image is in it', async (t) => {
  const dir = t.testdir({ root: { file: '' } })
  const file = join(dir, 'image.tar')
  await writePublishedArchive(file, { name: 'app:1', rootDir: join(dir, 'root'), arch: 'arm64' })
  t.strictSame((await readContents(createReadStream(file))).platforms, ['linux/arm64'])
})

void test("an import prefers the machine's platform to a 32-bit one, and names others", async (t) => {
  const on = (arch: string, ...platforms: string[]) => importPlatformOf({ platforms }, arch)
  t.same(on('x64', 'linux/386', 'linux/amd64'), { best: 'linux/amd64', hasOthers: true })
  t.same(on('arm64', 'linux/amd64', 'linux/arm/v6'), { best: 'linux/arm/v6', hasOthers: false })
  t.same(on('x64'), { best: undefined, hasOthers: false }, 'containerd names what is wrong')
  t.match(on('x64', 'linux/arm64').mismatch, /only for linux\/arm64, .* --platform linux\/amd64/)
})

void test("an archive in k3s's folder is imported again if it has changed, or its image is gone", async (t) => {
  const dir = t.testdir({ images: { 'a.tar': 'a', 'b.TGZ': 'b', 'bad.tar': '', README: '' } })
  const folder = join(dir, 'images')
  const present = new Set<string>()
  const start = async (): Promise<string> => {
    const loaded: string[] = []
    const images = {
      list: async () => [...present].map((name) => ({ name, id: '', size: 0 })),
      async load(file: unknown) {
        const name = String(file).slice(folder.length + 1)
        loaded.push(name)
        if (name === 'bad.tar') throw new Error('damaged')
        present.add(name)
        return [{ name, digest: '' }]
      },
    }
    await importArchives(images, folder, join(dir, 'record'), SILENT_LOG)
    return loaded.join(' ')
  }
  t.equal(await start(), 'a.tar b.TGZ bad.tar')
  t.equal(await start(), 'bad.tar')
  utimesSync(join(folder, 'a.tar'), 1, 1)
  t.equal(await start(), 'a.tar bad.tar')
  present.delete('b.TGZ')
  t.equal(await start(), 'b.TGZ bad.tar')
  writeFileSync(join(dir, 'record'), '{"torn')
  t.equal(await start(), 'a.tar b.TGZ bad.tar')
})

void test("an import of k3s's archives needs no write to return the images to keep", async (t) => {
  const dir = t.testdir({ images: { 'a.tar': 'a' } })
  const held = [{ name: 'a:1', id: '', digest: '', size: 0 }]
  const images = { list: async () => held, load: async () => held }
  const start = (record: string) =>
    importArchives(images, join(dir, 'images'), join(dir, record), SILENT_LOG)
  t.strictSame(await start('absent/record'), ['a:1'], 'if the record cannot be written')
  await start('record')
  utimesSync(join(dir, 'record'), 1, 1)
  t.strictSame(await start('record'), ['a:1'])
  t.equal(statSync(join(dir, 'record')).mtimeMs, 1000, 'an unchanged record is not written')
})

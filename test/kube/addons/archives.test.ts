import { Readable } from 'node:stream'
import { buffer } from 'node:stream/consumers'
import { gzipSync, zstdCompressSync } from 'node:zlib'
import { test } from 'tap'
import { digestOf, hexOf } from '../../../src/kube/addons/images/digest.ts'
import { loadArchive } from '../../../src/kube/addons/images/load-archive.ts'
import { listImages, removeByName } from '../../../src/kube/addons/images/manage.ts'
import {
  buildManifest,
  MEDIA_TYPES,
  NAME_ANNOTATION,
  REF_ANNOTATION,
  type OciDescriptor,
} from '../../../src/kube/addons/images/manifest.ts'
import type { ImageStore } from '../../../src/kube/addons/images/image-store.ts'
import { encodeTar, type TarEntry } from '../../../src/kube/addons/images/tar-writer.ts'
import { describe, drafts, newStore, sample, type Sample } from './fixtures.ts'

const one = sample('one'.repeat(1000))
const two = sample('two')

function file(path: string, content: Buffer | object): TarEntry {
  const bytes = Buffer.isBuffer(content) ? content : Buffer.from(JSON.stringify(content))
  return { path, size: bytes.length, content: [bytes] }
}

const tar = (entries: TarEntry[]) => buffer(encodeTar(entries))
const blobPath = (bytes: Buffer) => `./blobs/sha256/${hexOf(digestOf(bytes))}`
const partsOf = ({ layer, config, manifest }: Sample) => [layer, config, manifest.bytes]
const entryOf = ({ manifest }: Sample, more: Partial<OciDescriptor> = {}) => ({
  ...describe(manifest.bytes),
  ...more,
})
const named = (name: string) => ({ annotations: { [NAME_ANNOTATION]: name } })
const on = (architecture: string, os = 'linux') => ({ platform: { os, architecture } })

function layout(
  manifests: OciDescriptor[],
  blobs: Buffer[],
  more: TarEntry[] = [],
): Promise<Buffer> {
  return tar([
    ...blobs.map((bytes) => file(blobPath(bytes), bytes)),
    file('./index.json', buildManifest({ manifests }).bytes),
    file('./oci-layout', { imageLayoutVersion: '1.0.0' }),
    ...more,
  ])
}

/** Loads from a pipe that delivers small pieces. */
function load(store: ImageStore, archive: Buffer, name?: string) {
  const pieces = [archive.subarray(0, 1)]
  for (let at = 1; at < archive.length; at += 700) pieces.push(archive.subarray(at, at + 700))
  return loadArchive(store, Readable.from(pieces), { name })
}

void test('loading an OCI layout archive preserves its digests, plain or gzipped', async (t) => {
  const store = await newStore(t)
  const entries = [
    entryOf(one, named('a:1')),
    entryOf(one, named('b.io/a')),
    entryOf(two, named('a:2')),
  ]
  const archive = await layout(entries, [...partsOf(one), ...partsOf(two), Buffer.from('unused')])
  for (const bytes of [archive, gzipSync(archive)]) {
    t.strictSame(await load(store, bytes), [
      { name: 'docker.io/library/a:1', digest: one.manifest.digest },
      { name: 'b.io/a:latest', digest: one.manifest.digest },
      { name: 'docker.io/library/a:2', digest: two.manifest.digest },
    ])
  }
  t.equal((await store.blobs.list()).length, 6)
  t.strictSame(drafts(store), [])
  const size = Buffer.concat(partsOf(one)).length
  t.match((await listImages(store))[0], { name: 'b.io/a:latest', size, source: 'loaded' })
  await t.rejects(removeByName(store, ['a:1', 'nothing']), { code: 'unknown' })
  t.equal((await removeByName(store, ['a:1'])).freedBytes, 0, 'another name needs the blobs')
  t.equal((await removeByName(store, ['b.io/a'])).freedBytes, size)
})

void test("an image archive's nested index loads with some platforms missing, but not all", async (t) => {
  const store = await newStore(t)
  const attestation = sample('attestation')
  const inner = buildManifest({
    manifests: [
      entryOf(two, on('s390x')),
      entryOf(one, on('amd64')),
      entryOf(attestation, on('unknown', 'unknown')),
    ],
  })
  const outer = buildManifest({ manifests: [describe(inner.bytes, MEDIA_TYPES.index)] })
  const root = { ...describe(outer.bytes, MEDIA_TYPES.index), ...named('multi:1') }
  const common = [outer.bytes, inner.bytes, ...partsOf(attestation)]
  await t.rejects(load(store, await layout([root], common)), /incomplete/)
  t.match(await load(store, await layout([root], [...common, ...partsOf(one)])), [
    { digest: outer.digest },
  ])
  t.equal(await store.removeImages([]), 0, 'every blob is reachable')
  t.equal((await store.blobs.list()).length, 8)
})

void test('an unnamed image archive loads only with --name', async (t) => {
  const store = await newStore(t)
  const tagOnly = await layout(
    [entryOf(one, { annotations: { [REF_ANNOTATION]: '1' } })],
    partsOf(one),
  )
  await t.rejects(load(store, tagOnly), /no name: give it one with --name/)
  t.match(await load(store, tagOnly, 'app:7'), [{ name: 'docker.io/library/app:7' }])
  const both = [...partsOf(one), ...partsOf(two)]
  await t.rejects(load(store, await layout([entryOf(one), entryOf(two)], both), 'a'), /this has 2/)
  const platforms = [entryOf(one, on('amd64')), entryOf(two, on('arm64'))]
  t.match(await load(store, await layout(platforms, both), 'a'), [
    { digest: buildManifest({ manifests: platforms }).digest },
  ])
})

void test('a docker save archive loads with symlinked and gzipped layers', async (t) => {
  const store = await newStore(t)
  const diffId = digestOf(one.layer)
  const config = Buffer.from(JSON.stringify({ rootfs: { diff_ids: [diffId, diffId, diffId] } }))
  const Config = `${hexOf(digestOf(config))}.json`
  const Layers = ['a/layer.tar', 'b/layer.tar', 'c.tar.gz']
  const archive = (layer: Buffer, packed: Buffer) =>
    tar([
      { path: 'a/layer.tar', type: 'SymbolicLink', linkpath: '../b/layer.tar' },
      file('b/layer.tar', layer),
      file('c.tar.gz', gzipSync(packed)),
      file(Config, config),
      file('manifest.json', [{ Config, Layers, RepoTags: ['old:1', 'old:2'] }]),
    ])
  await t.rejects(load(store, await archive(two.layer, one.layer)), /layer.tar does not match/)
  await t.rejects(load(store, await archive(one.layer, two.layer)), /c.tar.gz does not match/)
  const images = await load(store, await archive(one.layer, one.layer))
  t.match(images, [{ name: 'docker.io/library/old:1' }, { name: 'docker.io/library/old:2' }])
  const manifest = await store.blobs.manifest(images[0]?.digest ?? '')
  t.strictSame(manifest?.blobs.slice(1), [
    describe(one.layer, MEDIA_TYPES.layer),
    describe(one.layer, MEDIA_TYPES.layer),
    describe(gzipSync(one.layer), `${MEDIA_TYPES.layer}+gzip`),
  ])
})

void test('an archive may be compressed with zstd, in one frame or in several', async (t) => {
  const store = await newStore(t)
  const archive = await layout([entryOf(one, named('a:1'))], partsOf(one))
  const frames = [archive.subarray(0, 1000), archive.subarray(1000)]
  for (const parts of [[archive], frames]) {
    const compressed = Buffer.concat(parts.map((part) => zstdCompressSync(part)))
    t.match(await load(store, compressed), [{ digest: one.manifest.digest }])
  }
})

void test('loading an invalid image archive fails with the cause and leaves no files', async (t) => {
  const store = await newStore(t)
  const entries = [entryOf(two, named('a:2')), entryOf(one, named('a:1'))]
  const blobs = [...partsOf(two), ...partsOf(one)]
  const good = await layout(entries, blobs)
  const linkedTo = (linkpath: string) =>
    layout(entries, blobs, [{ path: blobPath(one.layer), type: 'SymbolicLink', linkpath }])
  const cases: [Buffer, RegExp][] = [
    [Buffer.alloc(0), /the input is empty/],
    [Buffer.from('short'), /not a tar file/],
    [Buffer.from('text\n'.repeat(500)), /not a tar file/],
    [Buffer.from('fd377a585a00', 'hex'), /xz -dc FILE/],
    [zstdCompressSync(good).subarray(0, -40), /truncated|not a tar file/],
    [zstdCompressSync(good).fill(255, 4, 40), /damaged: zstd/],
    [await tar([file('etc/passwd', {})]), /not docker export/],
    [await tar([file('manifest.json', { name: 'web app' })]), /not an image archive/],
    [good.subarray(0, 4000), /truncated at .*blobs/],
    [good.subarray(0, -1024), /truncated/],
    [gzipSync(good).subarray(0, -4), /truncated/],
    [Buffer.from(good).fill(7, 1024, 1100), /damaged after/],
    [Buffer.from(good).fill(7, 512, 513), /does not match its digest/],
    [
      await layout(
        entries,
        blobs.filter((blob) => blob !== one.layer),
      ),
      /lacks sha256:/,
    ],
    [await linkedTo(process.execPath), /lacks sha256:/],
    [await linkedTo(hexOf(digestOf(one.layer))), /lacks sha256:/],
    [await layout([entryOf(one, named('../up'))], blobs), /is not an image name/],
    [await layout([entryOf(one, named('a:1')), entryOf(two, named('a:1'))], blobs), /two images/],
  ]
  for (const [archive, message] of cases) await t.rejects(load(store, archive), message)
  t.strictSame([await store.records.list(), await store.blobs.list(), drafts(store)], [[], [], []])
})

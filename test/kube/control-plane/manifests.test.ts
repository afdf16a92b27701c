import { mkdirSync, rmSync, symlinkSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { test, type Test } from 'tap'
import { ConfigMap, Namespace } from '../../../src/kube/api/generated/core.ts'
import { isDeleting } from '../../../src/kube/api/objects/resource.ts'
import { parseManifestFile } from '../../../src/kube/client/manifests/parse.ts'
import {
  listFolder,
  readFolder,
  type K3sSkipRules,
} from '../../../src/kube/control-plane/manifests/folder.ts'
import { inventoryName } from '../../../src/kube/control-plane/manifests/inventory.ts'
import { ManifestFolderSync } from '../../../src/kube/control-plane/manifests/manifest-folder-sync.ts'
import { temporaryDir } from '../../harness/processes.ts'
import { startApi } from '../../harness/api/api.ts'
import { definition } from '../apiserver/webhooks/objects.ts'
import { worldOf } from '../../harness/api/world.ts'

type Files = Readonly<Record<string, string>>

const TEAM = 'apiVersion: v1\nkind: Namespace\nmetadata: {name: team}\n'

function map(name: string, more = ''): string {
  return `apiVersion: v1\nkind: ConfigMap\nmetadata: {name: ${name}, ${more}}\n`
}

async function start(t: Test, rules?: K3sSkipRules) {
  const api = await startApi(t)
  await api.call('POST', '/api/v1/namespaces', { metadata: { name: 'kube-system' } })
  const world = worldOf(t, api.client())
  const { client } = world
  const dir = join(temporaryDir(t), 'manifests')
  /** Makes the folder hold just these files, and syncs it as a new process would. */
  const sync = async (files: Files | undefined, source = 'a'): Promise<readonly string[]> => {
    rmSync(dir, { recursive: true, force: true })
    if (files !== undefined) mkdirSync(dir)
    for (const [name, text] of Object.entries(files ?? {})) {
      mkdirSync(dirname(join(dir, name)), { recursive: true })
      writeFileSync(join(dir, name), text)
    }
    const one = new ManifestFolderSync(
      world,
      source,
      await readFolder(dir, await listFolder(dir, rules), !rules),
    )
    return [...(await one.apply()), ...(await one.prune())]
  }
  const maps = async (namespace = 'default'): Promise<readonly string[]> =>
    (await client.list(ConfigMap, { namespace })).items.map(({ metadata }) => metadata.name)
  return { api, client, sync, maps }
}

void test('manifest sync applies CRDs and namespaces first, and keeps them while their objects exist', async (t) => {
  const { api, client, sync } = await start(t)
  const type = { apiVersion: 'apiextensions.k8s.io/v1', kind: 'CustomResourceDefinition' }
  const pot = 'apiVersion: example.com/v1\nkind: Pot\nmetadata: {name: a, namespace: team}\n'
  const crd = JSON.stringify({ ...type, ...definition('pots') })
  const readPot = () => api.call('GET', '/apis/example.com/v1/namespaces/team/pots/a')
  const isTeamGoing = async (): Promise<boolean> => {
    const team = await client.get(Namespace, { name: 'team' })
    return team === undefined || isDeleting(team)
  }
  t.same(
    await sync({ 'a.yaml': pot, 'x/crd.json': crd, 'z.YML': TEAM, '.a.yaml': '{', README: '{' }),
    [],
  )
  t.same(await sync({ 'a.yaml': pot }), [])
  t.match(await readPot(), { kind: 'Pot' })
  t.notOk(await isTeamGoing())
  t.notMatch(
    await api.call('GET', `/apis/${type.apiVersion}/customresourcedefinitions/pots.example.com`),
    {
      metadata: { deletionTimestamp: String },
    },
  )
  t.same(await sync({ 'a.yaml': '# nothing\n' }), [])
  t.match(await readPot(), { code: 404 })
  t.ok(await isTeamGoing())
})

void test("syncing k3s's manifests directory prunes nothing and skips the files that k3s skips", async (t) => {
  const rules = { components: ['coredns', 'metrics-server'], disable: ['off', 'team/old'] }
  const { client, sync, maps } = await start(t, rules)
  const files = {
    'a.yaml': map('a'),
    'blank.yaml': '',
    'coredns.yaml': map('of-k3s'),
    'metrics-server/service.yaml': map('of-k3s-too'),
    'team/coredns.yaml': map('b'),
    'team/later.yaml': map('skipped'),
    'later.yaml.skip': '',
    'team/off.yml': map('disabled'),
    'team/old/c.yaml': map('disabled-too'),
  }
  t.same(await sync(files), [])
  t.same(await maps(), ['a', 'b'])
  const stored = await client.get(ConfigMap, { namespace: 'default', name: 'a' })
  t.equal(stored?.metadata.annotations?.['keelson.io/prune'], undefined)
  for (const next of [{ 'c.yaml': map('c') }, {}, undefined]) t.same(await sync(next), [])
  t.same(await maps(), ['a', 'b', 'c'])
  t.match(await sync({ 'a.yaml': '{' }), [/^a.yaml/])
})

void test('manifest sync prunes nothing while any file is invalid or fails to apply', async (t) => {
  const { client, sync, maps } = await start(t)
  await sync({ 'a.yaml': map('a'), 'b.yaml': map('b') })
  const secret = 'apiVersion: v1\nkind: Secret\nmetadata: {name: s}\nstringData: {a: 4711}\n'
  const withB = (text: string): Files => ({ 'a.yaml': map('a'), 'b.yaml': text })
  for (const [files, problem] of [
    [undefined, /manifests: ENOENT/],
    [{}, /has no .yaml, .yml or .json file/],
    [withB(''), /^b.yaml: it is empty/],
    [withB(' \n'), /^b.yaml: it is empty/],
    [withB(map('b').slice(0, -5)), /^b.yaml: yaml: line 3/],
    [withB(map('b').slice(0, 30)), /^b.yaml: ConfigMap has no metadata.name/],
    [withB(map('b') + map('c')), /^b.yaml: the key apiVersion is repeated; is a --- missing/],
    [withB(map('a')), /^b.yaml: cannot apply ConfigMap a: it is declared twice/],
    [withB(map('B')), /^b.yaml: cannot apply ConfigMap B: .*RFC 1123/],
    [withB(map('b').replace('Map', 'Nap')), /there is no kind ConfigNap in v1/],
    [withB(secret), /^b.yaml: cannot apply Secret s: \w+; kubectl apply [^\d]+$/],
  ] as const) {
    t.match(await sync(files), [problem])
    t.same(await maps(), ['a', 'b'])
  }
  t.match(await sync({ 'b.yaml': '{', 'c.yaml': map('c') }), [/^b.yaml/])
  t.same(await maps(), ['a', 'b', 'c'], 'the other files are applied')
  const inventory = () =>
    client.get(ConfigMap, { namespace: 'kube-system', name: inventoryName('a') })
  t.match((await inventory())?.data, { problems: /^b.yaml: yaml/ })
  t.same(await sync({ 'd.yaml': map('a') }), [])
  t.same(await maps(), ['a'])
  t.same((await inventory())?.data, {
    source: 'a',
    problems: '',
    declared: 'v1 ConfigMap configmaps default/a\n',
    leaving: '',
  })
})

void test('manifest sync keeps objects that another machine declares, or a user protects or recreates', async (t) => {
  const { client, sync, maps } = await start(t)
  const kept = map('kept', 'annotations: {keelson.io/prune: "false"}')
  await sync({ 'a.yaml': [map('both'), map('own'), map('replaced'), kept].join('---\n') }, 'a')
  await sync({ 'a.yaml': map('both') }, 'b')
  const metadata = { namespace: 'default', name: 'replaced' }
  await client.delete(ConfigMap, metadata)
  await client.create(ConfigMap, { metadata })
  await sync({ 'a.yaml': '#' }, 'a')
  t.same(await maps(), ['both', 'kept', 'replaced'])
  await sync({ 'a.yaml': '#' }, 'b')
  t.same(await maps(), ['kept', 'replaced'])
})

void test('manifest sync does not prune a namespace that holds a prune=false object', async (t) => {
  const { client, sync } = await start(t)
  const kept = map('kept', 'namespace: team, annotations: {keelson.io/prune: "false"}')
  const isGoing = async () =>
    isDeleting((await client.get(Namespace, { name: 'team' })) as Namespace)
  await sync({ 'a.yaml': kept, 'b.yaml': TEAM })
  for (let round = 0; round < 2; round++)
    t.same([await sync({ 'a.yaml': '#' }), await isGoing()], [[], false])
  await client.delete(ConfigMap, { namespace: 'team', name: 'kept' })
  await sync({ 'a.yaml': '#' })
  t.ok(await isGoing())
})

void test('manifest sync follows symlinks, survives a loop and reports a broken link', async (t) => {
  const dir = t.testdir({ '..data': { 'a.yaml': map('a') } })
  symlinkSync('..data/a.yaml', join(dir, 'a.yaml'))
  symlinkSync('.', join(dir, 'loop'))
  symlinkSync('missing', join(dir, 'b.yaml'))
  t.match(await listFolder(dir), {
    files: { 0: 'a.yaml', length: 1 },
    problems: [/^b.yaml: ENOENT/],
  })
})

test('the manifest parser accepts CRLF, UTF-16 and concatenated files with BOMs', (t) => {
  const text = `\uFEFF${map('a')}---\n\uFEFF${map('b')}...\n${map('c')}`.replaceAll('\n', '\r\n')
  for (const bytes of [Buffer.from(text), Buffer.from(text, 'utf16le')]) {
    t.same(
      parseManifestFile(bytes, 'a').map(({ name }) => name),
      ['a', 'b', 'c'],
    )
  }
  t.end()
})

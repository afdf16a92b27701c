import { execFileSync, spawnSync } from 'node:child_process'
import {
  existsSync,
  mkdirSync,
  readdirSync,
  readlinkSync,
  statfsSync,
  statSync,
  symlinkSync,
  unlinkSync,
  writeFileSync,
} from 'node:fs'
import { join } from 'node:path'
import { test } from 'tap'
import { SILENT_LOG, type Clock } from '../../../src/base/index.ts'
import { ClusterTrustBundle } from '../../../src/kube/api/generated/certificates.ts'
import { ConfigMap, Namespace, Pod, Secret } from '../../../src/kube/api/generated/core.ts'
import { ManualClock } from '../../harness/manual-clock.ts'
import { promptly } from '../../harness/until.ts'
import { startWorld } from '../../harness/api/world.ts'
import { CA_A, CA_B } from '../../kube/differential/cases/core/anchors.ts'
import {
  accessOf,
  createPod,
  inMountNamespace,
  read,
  scratchDir,
  startVolumes,
} from '../../kube/node/volumes/start-volumes.ts'

const TMPFS = 0x01021994
const at = (name: string) => ({ namespace: 'default', name })
const visibleIn = (dir: string) => readdirSync(dir).filter((name) => !name.startsWith('..'))
const token = { projected: { sources: [{ serviceAccountToken: { path: 'token' } }] } }

inMountNamespace(() => {
  void test('a clusterTrustBundle projection selects bundles by name or signer and tracks changes', async (t) => {
    const world = await startWorld(t)
    const { client } = world
    const { volumes, sources, start } = startVolumes(t, world, scratchDir(t))
    const signerName = 'example.com/ca'
    const live = { matchLabels: { state: 'live' } }
    const add = (name: string, trustBundle: string, signer = signerName) =>
      client.create(ClusterTrustBundle, {
        metadata: { name: `${signer.replace('/', ':')}:${name}`, labels: live.matchLabels },
        spec: { signerName: signer, trustBundle },
      })
    const projections = [
      { path: 'live', signerName, labelSelector: live },
      { path: 'named', name: 'example.com:ca:a', user: 7 },
      { path: 'unselected', signerName, optional: true },
      { path: 'late', name: 'example.com:ca:b', optional: true },
    ]
    const pod = await createPod(world, [
      { projected: { sources: projections.map((clusterTrustBundle) => ({ clusterTrustBundle })) } },
    ])
    await add('a', CA_B, 'example.com/other')
    await t.rejects(volumes.setUp(pod), /matched zero ClusterTrustBundles/)
    const announced = new Promise((resolve) => sources.subscribe(resolve))
    await add('a', `A comment.\n${CA_A}`)
    t.equal(await announced, pod.metadata.uid)
    const [dir = ''] = await start(pod)
    t.strictSame(
      projections.map(({ path }) => read(dir, path)),
      [CA_A, CA_A, '', ''],
    )
    t.strictSame([accessOf(dir, 'live'), accessOf(dir, 'named')], ['644 0:0', '600 7:0'])

    await add('b', CA_B + CA_A)
    await promptly('the second bundle arrives', () => read(dir, 'late') !== '')
    t.equal(read(dir, 'live'), [CA_A, CA_B].toSorted().join(''), 'each anchor is there once')
    const retired = { metadata: { labels: { state: 'old' } } }
    await client.patch(ClusterTrustBundle, { name: 'example.com:ca:b' }, retired)
    await promptly('the retired anchor is gone', () => read(dir, 'live') === CA_A)
    const lost = await createPod(world, [
      { projected: { sources: [{ clusterTrustBundle: { path: 'a', name: 'none' } }] } },
    ])
    await t.rejects(volumes.setUp(lost), /clustertrustbundle "none" not found/)
  })

  void test('a ConfigMap volume waits for its source, tracks changes and survives its deletion', async (t) => {
    const warnings: string[] = []
    const log = { ...SILENT_LOG, warn: (text: string) => void warnings.push(text) }
    const world = await startWorld(t)
    const { client } = world
    const { volumes, sources, start } = startVolumes(t, { ...world, log }, scratchDir(t))
    await client.create(Namespace, { metadata: { name: 'other' } })
    await client.create(ConfigMap, { metadata: { namespace: 'other', name: 'cm' } })
    const pod = await createPod(world, [
      { configMap: { name: 'cm' } },
      { secret: { secretName: 's', optional: true } },
      {
        downwardAPI: { items: [{ path: 'd/labels', fieldRef: { fieldPath: 'metadata.labels' } }] },
      },
    ])
    const message = 'MountVolume.SetUp failed for volume "v0" : configmap "cm" not found'
    await t.rejects(volumes.setUp(pod), { message })
    const announced = new Promise((resolve) => sources.subscribe(resolve))
    await client.create(ConfigMap, { metadata: at('cm'), data: { a: '1', b: '2' } })
    t.equal(await announced, pod.metadata.uid)
    const [config = '', secret = '', downward = ''] = await start(pod)
    t.equal(readlinkSync(join(config, 'a')), '..data/a')
    t.strictSame([accessOf(config), accessOf(config, 'a')], ['777 0:0', '644 0:0'])
    t.equal(statfsSync(secret).type, TMPFS)

    await client.patch(ConfigMap, at('cm'), { data: { a: '3', b: null, c: '4' } })
    await promptly('the change arrives', () => read(config, 'a') === '3')
    t.strictSame(visibleIn(config), ['a', 'c'])
    t.equal(readdirSync(config).length, 4, 'the old version is gone')
    await client.create(Secret, { metadata: at('s'), stringData: { k: 'v' } })
    await promptly('the optional source appears', () => existsSync(join(secret, 'k')))
    await client.delete(Secret, at('s'))
    await promptly('it vanishes', () => visibleIn(secret).length === 0)
    volumes.update(await client.patch(Pod, pod.metadata, { metadata: { labels: { x: 'y' } } }))
    await promptly('the label arrives', () => read(downward, 'd/labels') === 'x="y"')
    await client.delete(ConfigMap, at('cm'))
    await promptly('the deletion is seen', () => warnings.length > 0)
    await start(pod)
    t.equal(read(config, 'a'), '3')
    t.equal(read(downward, 'd/labels'), 'x="y"', 'an older version of the pod changes nothing')
  })

  void test('five pods share one watch for each of 50 ConfigMaps', async (t) => {
    let watches = 0
    const world = await startWorld(t, {
      through: (api) => ({
        call: (...args) => api.call(...args),
        async *watch(...args) {
          watches++
          try {
            yield* api.watch(...args)
          } finally {
            watches--
          }
        },
      }),
    })
    const { volumes, start } = startVolumes(t, world, scratchDir(t))
    const names = Array.from({ length: 50 }, (_, index) => `cm-${index}`)
    for (const name of names) {
      await world.client.create(ConfigMap, { metadata: at(name), data: { name } })
    }
    const sources = names.map((name) => ({ configMap: { name } }))
    const pods = await Promise.all([1, 2, 3, 4, 5].map(() => createPod(world, sources)))
    for (const dirs of await Promise.all(pods.map(start))) {
      t.strictSame(
        dirs.map((dir) => read(dir, 'name')),
        names,
      )
    }
    for (const pod of pods.slice(1)) await volumes.tearDown(pod.metadata.uid)
    t.equal(watches, 50)
    for (const uid of await volumes.listPods()) await volumes.tearDown(uid)
    await promptly('the watches end', () => watches === 0)
  })

  void test('a projected token is bound to its pod, survives an agent restart and renews after an outage', async (t) => {
    let requests = 0
    let isDown = false
    const real = await startWorld(t, {
      through: (api) => ({
        watch: (...args) => api.watch(...args),
        call(method, path, ...rest) {
          if (path.endsWith('/token')) requests++
          return isDown ? Promise.reject(new Error('down')) : api.call(method, path, ...rest)
        },
      }),
    })
    const manual = new ManualClock()
    const startedAt = real.clock.wallTime() - manual.now()
    const clock: Clock = {
      now: () => manual.now(),
      wallTime: () => startedAt + manual.now(),
      after: (ms, fire) => manual.after(ms, fire),
      defer: (fire) => manual.defer(fire),
    }
    const pass = (minutes: number) => manual.advanceAtRest(minutes * 60_000)
    const world = { ...real, clock }
    const root = scratchDir(t)
    const pod = await createPod(world, [token], { securityContext: { runAsUser: 5, fsGroup: 9 } })
    const first = startVolumes(t, world, root)
    const [dir = ''] = await first.start(pod)
    const issued = read(dir, 'token')
    const [, payload = ''] = issued.split('.')
    const claims: unknown = JSON.parse(Buffer.from(payload, 'base64url').toString())
    t.match(claims, { 'kubernetes.io': { pod: { uid: pod.metadata.uid } } })
    t.equal(accessOf(dir, 'token'), '640 5:9')
    const items = [{ path: 'x/y/name', fieldRef: { fieldPath: 'metadata.name' } }]
    const nested = await createPod(world, [{ downwardAPI: { items } }], {
      securityContext: { fsGroup: 9 },
    })
    const [nestedDir = ''] = await first.start(nested)
    t.strictSame(
      ['..data', 'x', 'x/y'].map((path) => accessOf(nestedDir, path)),
      ['2755 0:9', '2755 0:9', '2755 0:9'],
      'fsGroup also owns the folders that the path of an item makes',
    )
    first.stop()

    startVolumes(t, world, root).volumes.update(pod)
    await pass(47)
    t.equal(requests, 1, 'a new agent keeps the token for 80 % of its hour')
    isDown = true
    await pass(5)
    t.ok(requests > 3 && requests < 20, `${requests} requests back off`)
    t.equal(read(dir, 'token'), issued)
    isDown = false
    await pass(1)
    await promptly('the token is renewed', () => read(dir, 'token') !== issued)
  })

  void test('a restarted node agent keeps current ConfigMap files and repairs an interrupted write', async (t) => {
    const world = await startWorld(t)
    const root = scratchDir(t)
    await world.client.create(ConfigMap, { metadata: at('cm'), data: { a: '1' } })
    const pod = await createPod(world, [{ configMap: { name: 'cm' } }])
    const first = startVolumes(t, world, root)
    const [dir = ''] = await first.start(pod)
    const { ino } = statSync(join(dir, 'a'))
    first.stop()
    mkdirSync(join(dir, '..half'))
    symlinkSync('..half', join(dir, '..data_tmp'))
    unlinkSync(join(dir, 'a'))

    startVolumes(t, world, root).volumes.update(pod)
    await promptly('the name is back', () => existsSync(join(dir, 'a')))
    t.equal(statSync(join(dir, 'a')).ino, ino)
    t.equal(readdirSync(dir).length, 3)
    await world.client.patch(ConfigMap, at('cm'), { data: { a: '2' } })
    await promptly('a change arrives', () => read(dir, 'a') === '2')
  })

  void test('mount points nested in a read-only ConfigMap volume survive its updates', async (t) => {
    const world = await startWorld(t)
    const { mountsOf } = startVolumes(t, world, scratchDir(t))
    await world.client.create(ConfigMap, { metadata: at('cm'), data: { a: '1' } })
    const mounts = [
      { mountPath: '/etc/app' },
      { mountPath: '/etc/app/x/cache', name: 'v1' },
      { mountPath: '/etc/app/file', subPath: 'a' },
    ]
    const pod = await createPod(world, [{ configMap: { name: 'cm' } }, { emptyDir: {} }], {
      mounts,
    })
    const found = await mountsOf(pod)
    t.strictSame(
      found.map(({ readonly }) => readonly),
      [true, false, true],
    )
    const [dir = '', , file = ''] = found.map(({ hostPath }) => hostPath)
    await world.client.patch(ConfigMap, at('cm'), { data: { a: '2' } })
    await promptly('the change arrives', () => read(dir, 'a') === '2')
    t.ok(statSync(join(dir, 'x/cache')).isDirectory() && statSync(join(dir, 'file')).isFile())
    t.equal(read(file), '1', 'a subPath keeps its version')
    await mountsOf(pod)
    t.equal(read(file), '2', 'until the container restarts')
  })

  void test('the runtime can mount a subPath after its ConfigMap has changed', async (t) => {
    const world = await startWorld(t)
    const { mountsOf } = startVolumes(t, world, scratchDir(t))
    await world.client.create(ConfigMap, { metadata: at('cm'), data: { a: '1' } })
    const volume = { configMap: { name: 'cm', items: [{ key: 'a', path: 'sub/a', mode: 0o640 }] } }
    const mounts = [
      { mountPath: '/all' },
      { mountPath: '/file', subPath: 'sub/a' },
      { mountPath: '/folder', subPath: 'sub' },
    ]
    const found = await mountsOf(await createPod(world, [volume], { mounts }))
    const [dir = '', file = '', folder = ''] = found.map(({ hostPath }) => hostPath)
    await world.client.patch(ConfigMap, at('cm'), { data: { a: '2' } })
    await promptly('the change arrives', () => read(dir, 'sub/a') === '2')
    const target = join(scratchDir(t), 'file')
    writeFileSync(target, '')
    // As runc does. The kernel refuses a source that has been deleted.
    execFileSync('mount', ['--bind', file, target])
    const text = read(target)
    execFileSync('umount', [target])
    t.strictSame([text, read(folder, 'a'), accessOf(folder, 'a')], ['1', '1', '640 0:0'])
  })

  void test('the files of a Secret stay out of swap', async (t) => {
    const world = await startWorld(t)
    const { start } = startVolumes(t, world, scratchDir(t))
    await world.client.create(Secret, { metadata: at('s'), stringData: { a: '1' } })
    const volumes = [{ secret: { secretName: 's' } }, { emptyDir: { medium: 'Memory' } }]
    const dirs = await start(await createPod(world, volumes))
    // An old kernel and a user namespace refuse the option, and the volumes must work there too.
    const trial = ['-m', 'mount', '-t', 'tmpfs', '-o', 'noswap', 'tmpfs', scratchDir(t)]
    const isPossible = spawnSync('unshare', trial).status === 0
    t.comment(`noswap is ${isPossible ? '' : 'not '}possible here`)
    for (const dir of dirs) {
      const options = execFileSync('findmnt', ['-no', 'FS-OPTIONS', '-T', dir]).toString()
      t.equal(options.includes('noswap'), isPossible)
    }
  })
})

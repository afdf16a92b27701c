import {
  mkdirSync,
  readdirSync,
  readFileSync,
  symlinkSync,
  truncateSync,
  writeFileSync,
} from 'node:fs'
import { join } from 'node:path'
import { gunzipSync } from 'node:zlib'
import { test, type Test } from 'tap'
import { SILENT_LOG } from '../../../src/base/index.ts'
import { Node, Pod } from '../../../src/kube/api/generated/core.ts'
import type { Draft } from '../../../src/kube/api/objects/resource.ts'
import type { LocalVolumeDiskUsage } from '../../../src/kube/csi-protocol/driver.ts'
import { NodeHealthTracker } from '../../../src/kube/node/node-health.ts'
import { nodeStatus } from '../../../src/kube/node/node-status.ts'
import { rejectionOf } from '../../../src/kube/node/pods/admission.ts'
import type { ContainerRun } from '../../../src/kube/node/runtime/runtime.ts'
import { bytesToFree, imagesToRemove } from '../../../src/kube/node/upkeep/image-choice.ts'
import { cpuCapacity, memoryLevel } from '../../../src/kube/node/upkeep/machine.ts'
import type { NodeHousekeepingDeps } from '../../../src/kube/node/upkeep/parts.ts'
import { RuntimeHealthCheck } from '../../../src/kube/node/upkeep/runtime-health-check.ts'
import {
  DEFAULT_THRESHOLDS,
  parseGracePeriods,
  parseThresholds,
  type EvictionSignal,
  type EvictionThreshold,
} from '../../../src/kube/node/upkeep/thresholds.ts'
import { NodeHousekeeping } from '../../../src/kube/node/upkeep/upkeep.ts'
import { ManualClock } from '../../harness/manual-clock.ts'
import { stored } from '../controllers/plan-fixtures.ts'

const MIB = 2 ** 20

function podOf(name: string, spec: Draft<Pod['spec']> = {}, resources = {}): Pod {
  const containers = [{ name: 'app', image: 'app:1', resources }]
  return stored(Pod, {
    metadata: { name, uid: name },
    spec: { containers, ...spec },
    status: { phase: 'Running', qosClass: 'BestEffort' },
  })
}

/** Upkeep on a directory and a scripted runtime. Each pod has one run, named as the pod. */
function rig(
  t: Test,
  pods: readonly Pod[],
  hard: string,
  memory: Record<string, number> = {},
  soft?: NodeHousekeepingDeps['soft'],
) {
  const dir = t.testdir()
  const clock = new ManualClock()
  const calls: string[] = []
  const evicted: string[] = []
  const released = new Set<string>()
  const health = new NodeHealthTracker()
  const thresholds = new Map<EvictionSignal, EvictionThreshold>(parseThresholds(hard))
  const images = new Map(
    ['used', 'pinned', 'pause', 'spare'].map((id) => [
      id,
      { id, size: 9, repoTags: [id], repoDigests: [`${id}@sha256:1`], pinned: id === 'pinned' },
    ]),
  )
  const logPathOf = (id: string): string => join(dir, id, 'logs/0.log')
  const answers: Record<
    string,
    (request: { containerId: string; image: { image: string } }) => unknown
  > = {
    ListImages: () => ({ images: [...images.values()] }),
    ListContainers: () => ({ containers: [{ imageRef: 'used' }] }),
    Status: () => ({ info: { config: '{"sandboxImage":"pause"}' } }),
    ImageStatus: ({ image }) => ({ image: images.get(image.image) }),
    RemoveImage: ({ image }) => images.delete(image.image),
    ReopenContainerLog: ({ containerId }) => writeFileSync(logPathOf(containerId), ''),
    ListContainerStats: () => ({
      stats: Object.entries(memory).map(([id, value]) => ({
        attributes: { id },
        memory: { workingSetBytes: { value: value * MIB } },
      })),
    }),
  }
  for (const { metadata } of pods) {
    for (const folder of ['logs', 'volumes/kubernetes.io~empty-dir/data'])
      mkdirSync(join(dir, metadata.uid, folder), { recursive: true })
    writeFileSync(logPathOf(metadata.uid), '')
  }
  const call = async (method: string, request: never) => (
    calls.push(method),
    answers[method]?.(request) ?? {}
  )
  const claims: LocalVolumeDiskUsage[] = []
  const upkeep = new NodeHousekeeping({
    clock,
    log: SILENT_LOG,
    signal: new AbortController().signal,
    cri: { call } as NodeHousekeepingDeps['cri'],
    runtime: {
      logPathOf,
      podState: async (id) => ({
        sandboxes: [],
        runs: [{ id, name: 'app', state: 'running' } as ContainerRun],
      }),
    },
    pods: {
      pods: () => pods,
      isReleased: (uid) => released.has(uid),
      evict: (uid, { message, graceSecondsMax: seconds }) =>
        void evicted.push(`${uid}${seconds ? ` within ${seconds} s` : ''}: ${message}`),
    },
    health,
    rootDir: dir,
    podDir: (uid) => join(dir, uid),
    localVolumes: async () => claims,
    declaredMemory: undefined,
    thresholds,
    soft,
    transitionMs: 60_000,
    logPolicy: { fileBytesMax: 10 * MIB, filesMax: 5 },
    keptImages: ['kept'],
    imagePolicy: { high: 100, low: 80 },
  })
  const round = async (afterSeconds = 10): Promise<void> => {
    await clock.advanceAtRest(afterSeconds * 1000)
    await upkeep.round()
    await upkeep.rotation
  }
  /** Gives a pod its final status, and then cleans it up unless it `lingers`. */
  const end = (uid: string, { lingers = false } = {}): void => {
    pods = pods.map((pod) =>
      pod.metadata.uid === uid ? { ...pod, status: { ...pod.status, phase: 'Failed' } } : pod,
    )
    if (!lingers) released.add(uid)
  }
  return { dir, claims, answers, calls, evicted, health, thresholds, images, logPathOf, round, end }
}

void test("eviction thresholds are parsed with the kubelet's syntax", async (t) => {
  const thresholds = parseThresholds(DEFAULT_THRESHOLDS)
  t.same(thresholds.get('memory.available'), { value: 100 * MIB, isShare: false })
  t.same(thresholds.get('imagefs.available'), { value: 0.15, isShare: true })
  t.equal(parseThresholds('').size + parseThresholds('nodefs.available<100%').size, 0)
  for (const bad of [
    'memory.available>1',
    'cpu<1',
    'memory.available<-1',
    'nodefs.available<101%',
  ]) {
    t.throws(() => parseThresholds(bad), bad)
  }
})

void test('a node running inside a cgroup takes its memory and CPU capacity from that cgroup', async (t) => {
  const proc = { meminfo: 'MemTotal:   8 kB\nMemFree: 1 kB\nMemAvailable:  6 kB\n' }
  const machine = (cgroup: Record<string, string | Record<string, string>>) => ({
    proc: { ...proc },
    sys: { fs: { cgroup } },
  })
  const v1 = {
    'memory.usage_in_bytes': '3000',
    'memory.stat': 'hierarchical_memory_limit 4096\ninactive_file 1\ntotal_inactive_file 1000\n',
  }
  const v2 = { 'memory.current': '3000', 'memory.stat': 'anon 5\ninactive_file 1000\n' }
  const dir = t.testdir({
    v1: machine({
      memory: { ...v1 },
      cpu: { 'cpu.cfs_quota_us': '25000', 'cpu.cfs_period_us': '100000' },
    }),
    v2: machine({ ...v2, 'memory.max': '4096\n', 'cpu.max': '25000 100000\n' }),
    open: machine({ ...v2, 'memory.max': 'max\n', 'cpu.max': 'max 100000\n' }),
    whole: machine({ memory: { ...v1, release_agent: '' } }),
  })
  for (const name of ['v1', 'v2']) {
    t.same(memoryLevel(undefined, join(dir, name)), { capacity: 4096, available: 2096 })
    t.equal(cpuCapacity(join(dir, name)), 250)
  }
  t.same(memoryLevel(2500, join(dir, 'open')), { capacity: 2500, available: 500 })
  t.same(memoryLevel(undefined, join(dir, 'open')), { capacity: 8192, available: 6144 })
  t.same(memoryLevel(2500, join(dir, 'whole')), { capacity: 8192, available: 6144 })
  t.ok(cpuCapacity(join(dir, 'open')) >= 1000)
})

void test('a soft eviction threshold evicts after its grace period, one pod at a time', async (t) => {
  const thresholds = new Map(parseThresholds('memory.available<1Ei'))
  const gracePeriodsMs = parseGracePeriods('memory.available=30s')
  const soft = { thresholds, gracePeriodsMs, podGraceSecondsMax: 20 }
  const { evicted, health, round } = rig(t, [podOf('a'), podOf('b')], '', { a: 2, b: 1 }, soft)
  await round()
  await round(20)
  t.same([health.current.pressures, evicted], [['MemoryPressure'], []])
  thresholds.clear()
  await round()
  for (const [signal, threshold] of parseThresholds('memory.available<1Ei'))
    thresholds.set(signal, threshold)
  await round()
  await round(29)
  t.same(evicted, [], 'a break starts the period again')
  await round(1)
  await round()
  t.match(evicted, [/^a within 20 s: The node was low on resource: memory/])
  t.equal(evicted.length, 1, 'the next pod waits until that one has ended')
  t.throws(() => parseGracePeriods('memory=1m'), /is not SIGNAL=DURATION/)
})

void test("memory pressure evicts one pod at a time, in the kubelet's order", async (t) => {
  const pods = [
    podOf('within', {}, { requests: { memory: '1Gi' } }),
    podOf('critical', { priority: 2_000_000_000 }),
    podOf('important', { priority: 5 }),
    podOf('small'),
    podOf('large'),
  ]
  const usage = { within: 900, critical: 999, important: 500, small: 1, large: 2 }
  const { evicted, health, thresholds, round, end } = rig(t, pods, 'memory.available<1Ei', usage)
  await round()
  t.match(evicted, [
    /^large: The node was low on resource: memory\. .* was using 2Mi, request is 0,/,
  ])
  for (let more = 0; more < 5; more++) {
    end(evicted.at(-1)?.split(':')[0] ?? '')
    await round()
  }
  t.same(
    evicted.map((line) => line.split(':')[0]),
    ['large', 'small', 'important', 'within'],
  )
  const profile = { name: 'n', labels: {}, capacity: { pods: '9' }, health }
  const node = stored(Node, {
    metadata: { name: 'n' },
    status: nodeStatus(profile, undefined, 0),
  })
  t.same(rejectionOf(podOf('new'), node, []), {
    reason: 'Evicted',
    message: 'The node had condition: [MemoryPressure]. ',
  })
  t.equal(rejectionOf(podOf('new', { tolerations: [{ operator: 'Exists' }] }), node, []), undefined)
  thresholds.clear()
  await round(50)
  t.same(health.current.pressures, ['MemoryPressure'])
  await round(20)
  t.same(health.current.pressures, [])
})

void test('the next eviction waits until the last evicted pod is cleaned up or times out', async (t) => {
  const pods = [podOf('a'), podOf('b'), podOf('c')]
  const { answers, evicted, images, round, end } = rig(t, pods, 'nodefs.available<1Ei')
  images.delete('spare')
  await round()
  await round()
  t.equal(evicted.length, 1, 'while it runs')
  end('a', { lingers: true })
  await round()
  t.equal(evicted.length, 1, 'while its files are there')
  answers['ListContainers'] = () => (end('a'), { containers: [{ imageRef: 'used' }] })
  await round()
  t.equal(evicted.length, 1, 'when they go after the disk was measured')
  await round()
  await round(39)
  t.equal(evicted.length, 2)
  await round(1)
  t.match(evicted, [/^a: /, /^b: /, /^c: /])
})

void test('disk pressure removes unused images before it evicts any pod', async (t) => {
  const { dir, evicted, health, images, thresholds, round } = rig(t, [podOf('a'), podOf('b')], '')
  writeFileSync(join(dir, 'b/logs/0.log'), Buffer.alloc(MIB, 1))
  await round()
  thresholds.set('nodefs.available', { value: 2 ** 60, isShare: false })
  await round(120)
  t.same([[...images.keys()], evicted], [['used', 'pinned', 'pause'], []])
  t.match(health.current, { pressures: ['DiskPressure'], images: { length: 3 } })
  await round()
  t.match(evicted, [/^b: The node was low on resource: ephemeral-storage/])
})

void test('disk pressure evicts the pods that fill the disk first, and spares other local-volume pods', async (t) => {
  const pods = ['pooled', 'plain', 'web'].map((name) => podOf(name))
  const important = ['greedy', 'growing'].map((name) => podOf(name, { priority: 5 }))
  const { claims, evicted, health, images, round, end } = rig(
    t,
    [...pods, ...important],
    'nodefs.available<1Ei',
  )
  images.delete('spare')
  const quiet = { isOnNodeDisk: true, excessBytes: 0, grownBytes: 0 }
  claims.push(
    { ...quiet, name: 'a', podUids: ['pooled'], isOnNodeDisk: false },
    { ...quiet, name: 'b', podUids: ['plain'] },
    { ...quiet, name: 'c', podUids: ['greedy'], excessBytes: 2048 * MIB },
    { ...quiet, name: 'd', podUids: ['growing'], grownBytes: 1024 * MIB },
  )
  await round()
  t.match(health.current.diskFilling, /greedy uses 2 GiB, most of it for its volume c$/)
  for (let more = 0; more < 5; more++) {
    end(evicted.at(-1)?.split(':')[0] ?? '')
    await round()
  }
  t.match(evicted, [/^greedy: .* Volume c was 2Gi larger than its claim/, /^growing: /, /^web: /])
  t.equal(evicted.length, 3)
})

void test('image GC spares a new image for two minutes, but not one present at startup', async (t) => {
  const { images, round } = rig(t, [], 'nodefs.available<1Ei')
  await round()
  t.notOk(images.has('spare'))
  images.set('new', { id: 'new', size: 9, repoTags: [], repoDigests: [], pinned: false })
  await round()
  await round(110)
  t.ok(images.has('new'))
  await round()
  t.notOk(images.has('new'))
})

void test("image GC spares an image of k3s's folder, although it looks pulled", async (t) => {
  const { images, round } = rig(t, [], 'nodefs.available<1Ei')
  const repoDigests = ['kept@sha256:1']
  images.set('kept', { id: 'kept', size: 9, repoTags: ['kept'], repoDigests, pinned: false })
  await round()
  t.same([images.has('kept'), images.has('spare')], [true, false])
})

void test('image GC frees the disk from 85% to 80% usage, least recently used images first', async (t) => {
  const freed = (available: number) =>
    bytesToFree({ capacity: 100, available }, { high: 85, low: 80 })
  t.same([16, 15, 0].map(freed), [0, 5, 20])
  const old = { size: 3, firstSeenAt: 0, lastUsedAt: undefined, isNeeded: false }
  const records = [
    { ...old, id: 'recent', lastUsedAt: 9 },
    { ...old, id: 'earlier', lastUsedAt: 1 },
    { ...old, id: 'never' },
    { ...old, id: 'fresh', firstSeenAt: 999_000 },
  ]
  t.same(
    imagesToRemove(records, 5, 1_000_000).map(({ id }) => id),
    ['never', 'earlier'],
  )
})

void test('a pod that exceeds its emptyDir or ephemeral-storage limit is evicted', async (t) => {
  const volumes = [{ name: 'data', emptyDir: { sizeLimit: '1Mi' } }]
  const limits = { 'ephemeral-storage': '1Mi' }
  const pods = [
    podOf('full', { volumes }),
    podOf('linked', { volumes }),
    podOf('loud', {}, { limits }),
  ]
  const { dir, evicted, logPathOf, round } = rig(t, pods, '')
  writeFileSync(
    join(dir, 'full/volumes/kubernetes.io~empty-dir/data/file'),
    Buffer.alloc(2 * MIB, 1),
  )
  symlinkSync(join(dir, 'full'), join(dir, 'linked/volumes/kubernetes.io~empty-dir/data/link'))
  writeFileSync(logPathOf('loud'), Buffer.alloc(2 * MIB, 1))
  await round()
  await round()
  t.same(evicted, [
    'full: Usage of EmptyDir volume "data" exceeds the limit "1Mi". ',
    'loud: Pod ephemeral local storage usage exceeds the total limit of containers 1Mi. ',
  ])
})

void test('a full container log is rotated, keeping five files, and an idle check makes no CRI call', async (t) => {
  const { dir, calls, logPathOf, round } = rig(t, [podOf('a')], '')
  for (let turn = 0; turn < 7; turn++) {
    truncateSync(logPathOf('a'), 10 * MIB + turn)
    await round()
  }
  const names = readdirSync(join(dir, 'a/logs')).toSorted()
  t.equal(names.length, 5)
  t.match(names.slice(1), [/\.gz$/, /\.gz$/, /\.gz$/, /^0\.log\.\d{8}-\d{6}$/])
  t.equal(gunzipSync(readFileSync(join(dir, 'a/logs', names[3] ?? ''))).length, 10 * MIB + 5)
  calls.length = 0
  await round()
  t.same(calls, [])
})

void test('a node is not ready without a network, or after 30 s without a runtime', async (t) => {
  const clock = new ManualClock()
  const health = new NodeHealthTracker()
  let problem: string | undefined = 'NetworkReady=false'
  const check = new RuntimeHealthCheck(
    { clock, signal: new AbortController().signal },
    async () => problem,
    health,
  )
  const machine = { ips: ['10.0.0.9'], port: 1, nodeInfo: {}, reserved: { memory: 100 * MIB } }
  const profile = { name: 'n', labels: {}, capacity: { memory: '1Gi' }, machine, health }
  const readyAfter = async (seconds: number) => {
    await clock.advanceAtRest(seconds * 1000)
    return nodeStatus(profile, undefined, 0).conditions?.at(-1)?.status
  }
  await check.check()
  t.equal(await readyAfter(1), 'False')
  problem = undefined
  t.equal(await readyAfter(3), 'True')
  problem = 'container runtime is down'
  await check.check()
  t.same([await readyAfter(25), await readyAfter(10)], ['True', 'False'])
  t.match(nodeStatus(profile, undefined, 0), {
    allocatable: { memory: '924Mi' },
    addresses: [{ address: '10.0.0.9' }],
  })

  problem = undefined
  t.equal(await readyAfter(15), 'True')
  problem = 'container runtime is down'
  t.same([await readyAfter(25), await readyAfter(20)], ['True', 'False'], 'a hang sends no event')

  problem = undefined
  await readyAfter(15)
  const states = []
  for (let crashes = 0; crashes < 3; crashes++) {
    problem = undefined
    await check.check()
    problem = 'container runtime is down'
    await check.check()
    states.push(await readyAfter(12))
  }
  t.same(states, ['True', 'True', 'False'], 'short lives between crashes do not count')
})

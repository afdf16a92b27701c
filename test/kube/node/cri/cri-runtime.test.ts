import { existsSync, mkdirSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { test, type Test } from 'tap'
import { aborted, SILENT_LOG, sleep } from '../../../../src/base/index.ts'
import type { Container, Node, Pod, Probe } from '../../../../src/kube/api/generated/core.ts'
import { callsOf } from '../../../../src/kube/node/cri/calls.ts'
import { CriRuntime } from '../../../../src/kube/node/cri/cri-runtime.ts'
import { ImagePuller } from '../../../../src/kube/node/cri/image-puller.ts'
import { bareId } from '../../../../src/kube/node/cri/labels.ts'
import { ImagePullJournal } from '../../../../src/kube/node/cri/image-pull-journal.ts'
import { readCgroupDriver } from '../../../../src/kube/node/cri/runtime-facts.ts'
import { RuntimeDownError } from '../../../../src/kube/node/runtime/start-error.ts'
import { realClock } from '../../../../src/os/index.ts'
import { RpcError } from '../../../../src/rpc/index.ts'
import { promptly } from '../../../harness/until.ts'
import { FakeContainerd } from './fake-containerd.ts'
import { pullSecret } from './pull-secret.ts'

const containerOf = (image: string) => ({ name: 'app', image }) as Container
const podOf = (uid: string, spec: object = {}) =>
  ({ metadata: { namespace: 'default', name: 'web', uid }, spec, status: {} }) as Pod
const pod = podOf('u1')

/** A runtime whose timers of a second or more never fire, so that only events can tell it. */
async function open(t: Test, cri: FakeContainerd, dir: string) {
  const ending = new AbortController()
  t.teardown(() => ending.abort())
  const after = (ms: number, fire: () => void) =>
    ms < 1000 ? realClock.after(ms, fire) : { cancel: () => undefined }
  const world = { clock: { ...realClock, after }, log: SILENT_LOG, signal: ending.signal }
  const podDir = (uid: string): string => join(dir, 'pods', uid)
  const runtime = await CriRuntime.open(world, {
    cri,
    hostIps: ['10.243.0.11'],
    logsDir: join(dir, 'logs'),
    pullsDir: join(dir, 'pulls'),
    cgroups: false,
    node: () => ({}) as Node,
    sources: { get: async () => undefined, subscribe: () => () => undefined },
    volumes: {
      podDir,
      setUp: async () => undefined,
      update: () => undefined,
      listPods: async () => readdirSync(join(dir, 'pods')),
      release: async () => undefined,
      tearDown: async (uid) => rmSync(podDir(uid), { recursive: true }),
    },
    config: {
      review: () => [],
      sandboxConfig: () => ({}),
      sandbox: async (_, { attempt }) => ({
        config: { metadata: { attempt } },
        runtimeHandler: '',
      }),
      container: async (_, { name }, { attempt }) => ({
        metadata: { name, attempt },
        logPath: join(dir, 'logs', 'default_web_u1', `${attempt}.log`),
      }),
      terminationMessage: async () => 'last words',
    },
  })
  const changes: string[] = []
  runtime.watch((uid) => changes.push(uid), ending.signal)
  return { runtime, changes }
}

const runSandbox = (runtime: CriRuntime, attempt: number) =>
  runtime.runSandbox({ pod, attempt, podCidrs: [], takenIps: new Set() })

async function startPod(t: Test) {
  const cri = new FakeContainerd()
  const dir = t.testdir({ pods: {}, logs: {} })
  const { runtime, changes } = await open(t, cri, dir)
  await promptly('the first list', () => cri.calls.includes('ListContainers'))
  await runSandbox(runtime, 0)
  const run = { pod, container: containerOf('app'), sandboxId: 's1', imageId: 'sha256:1' }
  const id = await runtime.createContainer({ ...run, attempt: 3, streak: 2 })
  await runtime.startContainer(id)
  await runtime.podState('u1')
  return { cri, dir, runtime, changes, id }
}

void test("a restarted node agent recovers its pods from CRI and ignores others' sandboxes", async (t) => {
  const { cri, dir, runtime, id } = await startPod(t)
  cri.sandboxes.set('other', { id: 'other', labels: { 'io.kubernetes.pod.uid': 'u2' } })
  const { runtime: next } = await open(t, cri, dir)
  t.strictSame(await next.listPods(), ['u1'])
  t.strictSame(await next.podState('u1'), await runtime.podState('u1'))
  t.match(await next.podState('u1'), {
    sandboxes: [{ id: 's1', isReady: true, ips: ['10.244.1.2'] }],
    runs: [{ id, name: 'app', image: 'app', attempt: 3, streak: 2, state: 'running' }],
  })
  t.equal(next.info.version, 'containerd://2.1.0')
})

void test("a container's exit is reported only once its CRI status confirms the exit event", async (t) => {
  const { cri, runtime, changes, id } = await startPod(t)
  cri.calls.length = 0
  await runtime.podState('u1')
  t.strictSame(cri.calls, [], 'a pod that has not changed costs no call')
  cri.announceExit(bareId(id))
  await promptly('a read', () => cri.calls.length > 0)
  t.strictSame(changes, [])
  const exit = { exitCode: 137, reason: 'OOMKilled', finishedAt: 5e9 }
  cri.set(bareId(id), { state: 'CONTAINER_EXITED', ...exit })
  await promptly('a report', () => changes.length > 0)
  const { runs } = await runtime.podState('u1')
  t.strictSame(runs[0]?.exit, { code: 137, at: 5000, reason: 'OOMKilled', message: 'last words' })
})

void test('a container that exits while the runtime is down is noticed when the runtime returns', async (t) => {
  const { cri, runtime, changes, id } = await startPod(t)
  const lost = Promise.withResolvers<void>()
  runtime.onConnection(lost.resolve)
  cri.kill()
  await lost.promise
  await t.rejects(runtime.podState('u1'), RuntimeDownError)
  t.match(await runtime.problem(), /^container runtime is down/)
  cri.set(bareId(id), { state: 'CONTAINER_EXITED' })
  cri.isDown = false
  await promptly('a report', () => changes.includes('u1'))
  t.match((await runtime.podState('u1')).runs, [{ exit: { code: 0, reason: 'Completed' } }])
})

void test('a partly started container counts as exited if it may have run, and is removed if not', async (t) => {
  const failed = { state: 'CONTAINER_EXITED', reason: 'StartError', exitCode: 128 } as const
  const afterStall =
    'failed to create containerd task: failed to create shim task: OCI runtime create failed: ' +
    'runc create failed: unable to create new parent process: ' +
    'namespace path: lstat /proc/0/ns/ipc: no such file or directory: unknown'
  const cases = [
    [{ ...failed, message: afterStall }, []],
    [{ state: 'CONTAINER_UNKNOWN' }, [137]],
    [{ state: 'CONTAINER_UNKNOWN', startedAt: undefined }, []],
    [{ ...failed, message: 'failed to create containerd task: context canceled' }, []],
    [{ ...failed, message: 'failed to create containerd task: task c2: already exists' }, []],
    [{ ...failed, message: 'failed to start containerd task "c2": context canceled' }, [128]],
    [{ ...failed, message: 'failed to create containerd task: exec: "x": not found' }, [128]],
  ] as const
  for (const [status, codes] of cases) {
    const { cri, dir, id } = await startPod(t)
    cri.set(bareId(id), status)
    const { runs } = await (await open(t, cri, dir)).runtime.podState('u1')
    t.strictSame(
      runs.map(({ exit }) => exit?.code),
      codes,
      JSON.stringify(status),
    )
    t.equal(cri.containers.size, codes.length)
  }
})

void test('old dead sandboxes are removed, except those that still have containers', async (t) => {
  const { cri, runtime } = await startPod(t)
  for (let attempt = 1; attempt < 5; attempt++) {
    for (const [id, one] of cri.sandboxes)
      cri.sandboxes.set(id, { ...one, state: 'SANDBOX_NOTREADY' })
    await runSandbox(runtime, attempt)
  }
  const { sandboxes } = await runtime.podState('u1')
  t.strictSame(
    sandboxes.map(({ attempt }) => attempt),
    [0, 3, 4],
  )
})

void test('CRI events from a sandbox that is being stopped trigger no status calls', async (t) => {
  const { cri, runtime, id } = await startPod(t)
  cri.handlers.StopPodSandbox = async () => {
    cri.announceExit(bareId(id))
    await sleep(realClock, 20)
    return {}
  }
  cri.calls.length = 0
  await runtime.stopSandbox('s1')
  t.strictSame(cri.calls, ['StopPodSandbox'])
})

void test('logs are deleted with their container, and the directories with the pod', async (t) => {
  const { dir, runtime, id } = await startPod(t)
  const logs = join(dir, 'logs', 'default_web_u1')
  mkdirSync(logs)
  for (const name of ['3.log', '3.log.20260101', '30.log']) writeFileSync(join(logs, name), '')
  t.equal(runtime.logPathOf(id), join(logs, '3.log'))
  await runtime.removeContainer(id)
  t.strictSame(readdirSync(logs), ['30.log'])
  await runtime.removeSandbox('s1')
  t.strictSame(await runtime.listPods(), ['u1'], 'its directory is a leftover')
  await runtime.releasePod('u1')
  t.strictSame(await runtime.listPods(), [])
  t.notOk(existsSync(logs))
})

void test('an exec probe fails when its command fails, but not when the runtime is down', async (t) => {
  const { cri, runtime, id } = await startPod(t)
  const probe = { exec: { command: ['check'] }, timeoutSeconds: 1, periodSeconds: 1 }
  cri.handlers.ExecSync = () => ({ exitCode: 1, stderr: Buffer.from('sick') })
  t.equal(await runtime.probe(id, 'liveness', probe as unknown as Probe), 'sick')
  cri.isDown = true
  await t.rejects(runtime.probe(id, 'liveness', probe as unknown as Probe), RuntimeDownError)
})

void test("the cgroup driver is read from CRI RuntimeConfig, or else from containerd's config", async (t) => {
  const cri = new FakeContainerd()
  const driverWith = (config: object) => {
    cri.handlers.Status = () => ({ info: { config: JSON.stringify(config) } })
    return readCgroupDriver(callsOf(cri))
  }
  const runtimes = { runc: { options: { SystemdCgroup: true } } }
  t.equal(await driverWith({}), 'cgroupfs')
  t.equal(await driverWith({ containerd: { defaultRuntimeName: 'runc', runtimes } }), 'systemd')
  cri.handlers.RuntimeConfig = () => ({ linux: { cgroupDriver: 'SYSTEMD' } })
  t.equal(await driverWith({}), 'systemd')
  t.equal(await driverWith({ disableCgroup: true }), 'none')
})

void test('pods share an image pull only if they have the same pull secrets, tried in order', async (t) => {
  const cri = new FakeContainerd()
  const tried: string[] = []
  cri.handlers.ImageStatus = () => ({})
  cri.handlers.PullImage = ({ image, auth }) => {
    tried.push(`${image?.image} ${auth?.username}`)
    if (auth?.username === 'good') return { imageRef: 'sha256:1' }
    throw new RpcError('Unavailable', 'failed to pull and unpack image: 401')
  }
  const images = new ImagePuller(callsOf(cri), async (_, name) =>
    name === 'absent' ? undefined : pullSecret({ 'docker.io': name }),
  )
  const pull = (uid: string, ...names: string[]) =>
    images
      .pull(podOf(uid, { imagePullSecrets: names.map((name) => ({ name })) }), containerOf('app'))
      .catch(String)
  t.match(
    await Promise.all([pull('a', 'bad', 'good'), pull('b', 'bad', 'good'), pull('c', 'absent')]),
    ['sha256:1', 'sha256:1', /401 \(image pull secrets not found: absent\)$/],
  )
  t.strictSame(
    tried,
    ['bad', 'good', 'undefined'].map((user) => `docker.io/library/app:latest ${user}`),
  )
  await t.rejects(images.find(podOf('a', {}), containerOf('Not Valid')), {
    code: 'InvalidImageName',
  })
})

void test('at most four image pulls run at once, and an abandoned pull frees its slot', async (t) => {
  const cri = new FakeContainerd()
  let pulls = 0
  cri.handlers.ImageStatus = () => ({})
  cri.handlers.PullImage = (_, signal) => {
    pulls++
    return aborted(signal ?? AbortSignal.abort())
  }
  const images = new ImagePuller(callsOf(cri), async () => undefined)
  const [first] = ['a', 'b', 'c', 'd', 'e', 'f'].map((name) =>
    images.pull(podOf(name), containerOf(name)),
  )
  await promptly('pulls begin', () => pulls > 0)
  t.equal(pulls, 4)
  images.abandon('a')
  await t.rejects(Promise.resolve(first))
  await promptly('another begins', () => pulls > 4)
  t.equal(pulls, 5)
})

void test('after a power loss, only images whose pull was not synced to disk are removed', async (t) => {
  const cri = new FakeContainerd()
  const call = callsOf(cri)
  const dir = t.testdir()
  const world = { clock: realClock, log: SILENT_LOG }
  const present = new Map([['docker.io/library/old:1', 'sha256:old']])
  const removed: string[] = []
  cri.handlers.ImageStatus = ({ image }) => {
    const id = present.get(image?.image ?? '')
    return id === undefined ? {} : { image: { id } }
  }
  cri.handlers.ListImages = () => ({
    images: [...present.values()].map((id) => ({ id, pinned: id === 'sha256:pause' })),
  })
  cri.handlers.RemoveImage = ({ image }) => (removed.push(image?.image ?? ''), {})
  cri.handlers.List = () => ({
    leases: [{ id: 'pull', labels: { 'containerd.io/gc.expire': '' } }],
  })
  cri.handlers.ListResources = () => ({ resources: [{ type: 'snapshots/overlayfs' }] })
  cri.handlers.Delete = ({ id = '' }) => (removed.push(`lease ${id}`), {})
  const recoverAfterBoot = async (): Promise<readonly string[]> => {
    for (const file of readdirSync(dir).map((name) => join(dir, name))) {
      writeFileSync(file, readFileSync(file, 'utf8').replace('"boot":"', '"boot":"earlier'))
    }
    await new ImagePullJournal(dir, world).recover(call, async () => undefined)
    return removed.splice(0)
  }
  const flushing = Promise.withResolvers<void>()
  const images = new ImagePuller(call, async () => undefined, {
    journal: new ImagePullJournal(dir, world),
    flush: () => (flushing.resolve(), new Promise(() => {})),
  })
  cri.handlers.PullImage = ({ image: { image = '' } = {} }) => {
    if (!present.has(image)) present.set(image, 'sha256:new')
    return { imageRef: present.get(image) }
  }
  await images.pull(podOf('a'), containerOf('old:1'))
  t.same(await recoverAfterBoot(), [])
  void images.pull(podOf('a'), containerOf('new:1'))
  await flushing.promise
  t.same(await recoverAfterBoot(), ['sha256:new', 'lease pull'])
  await images.withSandboxImage(async () => void present.set('pause', 'sha256:pause'))
  present.set('loaded', 'sha256:loaded')
  t.same(await recoverAfterBoot(), ['sha256:pause', 'lease pull'], 'a loaded image stays')
  t.same(readdirSync(dir), [])
  await new ImagePullJournal(dir, world).add({ image: 'pause', had: [] })
  cri.handlers.RemoveImage = () => {
    throw new Error('busy')
  }
  await t.rejects(recoverAfterBoot(), /busy/)
  t.same(readdirSync(dir), [], 'a recovery that has failed is not repeated once pods run')
})

void test('the node agent syncs the disk and clears the journal entry of a killed image load', async (t) => {
  const dir = t.testdir()
  const journal = new ImagePullJournal(dir, { clock: realClock, log: SILENT_LOG })
  for (const image of ['killed', 'running']) await journal.add({ image, had: [] }, image)
  const file = join(dir, 'killed')
  // Linux gives no process a pid above 2^22.
  writeFileSync(file, readFileSync(file, 'utf8').replace(/"pid":\d+/, '"pid":9999999'))
  const atFlush: string[][] = []
  await journal.settleAbandoned(async () => void atFlush.push(readdirSync(dir)))
  t.strictSame(atFlush, [['killed', 'running']])
  t.strictSame(readdirSync(dir), ['running'])
})

void test('an image pull syncs the disk, unless the node already had that image', async (t) => {
  const cri = new FakeContainerd()
  let flushes = 0
  const images = new ImagePuller(callsOf(cri), async () => undefined, {
    flush: async () => {
      flushes++
    },
  })
  cri.handlers.ImageStatus = () => ({ image: { id: 'sha256:1' } })
  for (const [imageRef, expected] of [
    ['sha256:1', 0],
    ['sha256:2', 1],
  ] as const) {
    cri.handlers.PullImage = () => ({ imageRef })
    await images.pull(podOf('a'), containerOf('app'))
    t.equal(flushes, expected)
  }
})

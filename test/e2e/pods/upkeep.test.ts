import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'tap'
import {
  Event,
  Node,
  PersistentVolume,
  PersistentVolumeClaim,
  Pod,
  Secret,
} from '../../../src/kube/api/generated/core.ts'
import { isTrue } from '../../../src/kube/api/objects/conditions.ts'
import { isReady, isTerminal } from '../../../src/kube/api/objects/pods.ts'
import { runProgram } from '../../../src/os/index.ts'
import { writeLocalImage } from '../../../src/verify/workloads/local-image.ts'
import { temporaryDir } from '../../harness/processes.ts'
import { TOOLS, TOOLS_IMAGE } from './images.ts'
import { onNode, SETTINGS_CHECKS, SETTINGS_FLAGS, type Check } from './node-settings.ts'
import { IDLE, shell, type PodBox } from './pod-box.ts'
import { openBox } from './run-scenarios.ts'
import { clusterFor, needsNodes } from '../../harness/nodes.ts'
import { control } from './set-up.ts'

/** The thresholds make the shortages, so that the machine has none. */
const AGENT_FLAGS = [
  '--capacity=memory=600Mi',
  '--eviction-hard=memory.available<100Mi,nodefs.available<40Mi',
  '--image-gc-high-threshold=0',
  '--image-gc-low-threshold=0',
  ...SETTINGS_FLAGS,
]
const UNUSED = 'keelson.test/unused:1'
/** The other nodes are each for one test, which restarts the agent or causes pressure. */
const nodeName = 'node-1'
const volumeMounts = [{ name: 'data', mountPath: '/data' }]
const SMALL = { requests: { memory: '32Mi', 'ephemeral-storage': '10Mi' } }

/** Waits until a pod is evicted, and returns the message. */
async function eviction(box: PodBox, name: string): Promise<string | undefined> {
  const { status } = await box.podWhen(name, 'has ended', isTerminal)
  return `${status.phase} ${status.reason}: ${status.message}`
}

/** Says "ready", or else the pod's status, so that a failure shows its cause. */
function stateOf(box: PodBox, name: string): string {
  const pod = box.get(Pod, name)
  return pod !== undefined && isReady(pod) ? 'ready' : JSON.stringify(pod?.status)
}

async function feels(box: PodBox, node: string, condition: string, taint: string): Promise<void> {
  await box.until(`${node} has ${condition} and its taint`, () => {
    const { spec, status } = box.get(Node, node) ?? {}
    return isTrue(status?.conditions, condition) && spec?.taints?.some(({ key }) => key === taint)
  })
}

const CHECKS: Readonly<Record<string, Check>> = {
  async 'an unused image is removed, and memory pressure evicts the greedy pod'(box, t, cluster) {
    const nodeName = 'node-2'
    await box.start('modest', { nodeName, containers: [shell(IDLE, { resources: SMALL })] })
    await box.finish('once', { nodeName, containers: [shell('true', { image: UNUSED })] })
    await box.delete(Pod, 'once')
    await box.gone('once')
    const images = () => onNode(cluster, nodeName, 'ctr -n k8s.io images ls -q')
    t.match(await images(), UNUSED, 'a new image is spared')
    await control(cluster, 'kill', nodeName, '--service=agent')
    await box.until(
      'the next agent removes it',
      async () => !(await images()).includes(UNUSED),
      500,
    )
    t.match(await images(), TOOLS)
    t.match(await images(), '/pause:')

    // dd keeps its buffer while nothing reads the pipe.
    const greedy = shell(`dd if=/dev/zero bs=500M count=1 | sleep 3600 & ${IDLE}`)
    await box.pod('greedy', { nodeName, containers: [greedy] })
    t.match(await eviction(box, 'greedy'), /^Failed Evicted: .* memory.* Container main was using/)
    await feels(box, nodeName, 'MemoryPressure', 'node.kubernetes.io/memory-pressure')
    t.equal(stateOf(box, 'modest'), 'ready')
  },

  async 'disk pressure evicts the pod that fills the disk, and frees it'(box, t, cluster) {
    const nodeName = 'node-3'
    const root = '/var/lib/keelson'
    await onNode(cluster, nodeName, `mkdir -p ${root}; mount -t tmpfs -o size=64m disk ${root}`)
    await box.start('modest', { nodeName, containers: [shell(IDLE, { resources: SMALL })] })
    const fill =
      'until [ -e /data/file ]; do sleep 0.2; done; head -c 32000000 /dev/zero >/data/file'
    await box.start('greedy', {
      nodeName,
      containers: [shell(`${fill}; ${IDLE}`, { volumeMounts })],
      volumes: [{ name: 'data', emptyDir: {} }],
    })
    // A full disk may stop the API's store too, so the node must free it alone.
    await control(cluster, 'isolate', nodeName)
    await onNode(cluster, nodeName, `cd ${root}/pods/*/volumes/*empty-dir/data && touch file`)
    const files = () => onNode(cluster, nodeName, `find ${root} -name file || echo changing`)
    await box.until('its file is gone', async () => (await files()) === '', 500)
    await control(cluster, 'heal', nodeName)
    t.match(await eviction(box, 'greedy'), /^Failed Evicted: .* resource: ephemeral-storage/)
    await feels(box, nodeName, 'DiskPressure', 'node.kubernetes.io/disk-pressure')
    await box.pod('late', { nodeName })
    t.match(await eviction(box, 'late'), 'The node had condition: [DiskPressure]')
    t.equal(stateOf(box, 'modest'), 'ready')
  },

  async 'a pod above its sizeLimit or its limit of storage is evicted'(box, t) {
    const script = `head -c 2000000 /dev/zero >/data/file; ${IDLE}`
    const start = (name: string, emptyDir: object, limits = {}) => {
      const containers = [shell(script, { volumeMounts, resources: { limits } })]
      return box.pod(name, { nodeName, containers, volumes: [{ name: 'data', emptyDir }] })
    }
    await start('within', { sizeLimit: '3Mi' })
    await start('above', { sizeLimit: '1Mi' })
    await start('limited', {}, { 'ephemeral-storage': '1Mi' })
    t.match(await eviction(box, 'above'), 'EmptyDir volume "data" exceeds the limit "1Mi"')
    t.match(await eviction(box, 'limited'), 'exceeds the total limit of containers 1Mi')
    await box.podWhen('within', 'is ready', isReady)
    t.notOk(box.list(Event).some(({ reason }) => reason === 'FieldIgnored'))
  },

  async 'kubectl logs -f misses no line when the log is rotated'(box, t, cluster) {
    const after = (file: string) => `until [ -e /tmp/${file} ]; do sleep 0.2; done`
    const lines = (from: number, to: number) =>
      `awk 'BEGIN { for (n = ${from}; n < ${to}; n++) printf "%01000d\\n", n }'`
    const script = [lines(0, 1), after('a'), lines(1, 11_000), after('b'), lines(11_000, 11_010)]
    const containers = [shell(script.join(';'))]
    await box.start('talker', { nodeName, containers, restartPolicy: 'Never' })
    const follower = box.startKubectl(['logs', '-f', 'talker'])
    await follower.says('000\n')
    await box.sh('talker', 'touch /tmp/a')
    const files = () => onNode(cluster, nodeName, 'ls /var/log/pods/*_talker_*/main')
    await box.until('it is rotated', async () => /^0.log\n0.log.\d+-\d+$/.test(await files()), 1000)
    await box.sh('talker', 'touch /tmp/b')
    t.equal((await follower.exited).code, 0)
    const numbers = follower.stdout.trim().split('\n').map(Number)
    t.equal(numbers.length, 11_010)
    t.ok(numbers.every((number, at) => number === at))
    t.ok((await box.logs('talker')).length < 1_000_000, 'a new reader gets the current file')
  },

  async 'a pushed image runs, and only imagePullPolicy Always pulls a newer push of its tag'(
    box,
    t,
    { dir },
  ) {
    const [, registry] =
      /"registry": ?"(.*?)"/.exec(readFileSync(join(dir, 'up.log'), 'utf8')) ?? []
    const image = `${registry}/app:1`
    const push = async (version: string): Promise<void> => {
      const file = join(temporaryDir(t), 'image.tar')
      await writeLocalImage(file, { name: 'app:1', cmd: ['echo', version] })
      const copy = ['copy', '--dest-tls-verify=false', `oci-archive:${file}`, `docker://${image}`]
      await runProgram(['skopeo', '--insecure-policy', ...copy])
    }
    const outputOf = async (name: string, imagePullPolicy: 'Always' | 'IfNotPresent') => {
      await box.finish(name, { nodeName, containers: [{ name: 'main', image, imagePullPolicy }] })
      return box.logs(name)
    }
    await push('one')
    t.equal(await outputOf('first', 'IfNotPresent'), 'one')
    await push('two')
    t.equal(await outputOf('present', 'IfNotPresent'), 'one')
    t.equal(await outputOf('always', 'Always'), 'two')
  },

  async 'a resize below the memory that a container uses waits, and kills nothing'(box, t) {
    const limited = (memory: string) => ({ limits: { memory }, requests: { memory: '8Mi' } })
    const usage = 'cd /sys/fs/cgroup; cat memory.max memory/memory.limit_in_bytes 2>/dev/null'
    const containers = [shell(IDLE, { resources: limited('96Mi') })]
    await box.start('full', { nodeName, containers })
    await box.sh('full', 'head -c 40m /dev/zero >/dev/shm/ballast')
    const spec = { containers: [{ name: 'main', resources: limited('24Mi') }] }
    await box.kubectl(['patch', 'pod/full', '--subresource=resize', '-p', JSON.stringify({ spec })])
    const message = await box.until('the resize fails', () => {
      const { conditions = [] } = box.get(Pod, 'full')?.status ?? {}
      return conditions.find(({ reason }) => reason === 'Error')?.message
    })
    t.match(message, /cannot decrease memory limits: .* \(25165824\) below current usage/)
    await box.sh('full', 'rm /dev/shm/ballast')
    await box.prints('the lower limit', 'full', usage, '25165824')
    t.equal(box.statusOf('full')?.restartCount, 0)
  },

  async "a resize changes the container's cgroup, and restarts nothing"(box, t) {
    const sized = (cpu: string, memory: string) => ({ limits: { cpu, memory } })
    const limits = `cd /sys/fs/cgroup; cat cpu.max memory.max cpu/cpu.cfs_quota_us \
      memory/memory.limit_in_bytes 2>/dev/null | cut -d' ' -f1`
    const requests = { cpu: '10m', memory: '16Mi' }
    const resources = { ...sized('200m', '64Mi'), requests }
    await box.start('elastic', { nodeName, containers: [shell(IDLE, { resources })] })
    for (const [millicores, mebibytes] of [
      [400, 128],
      [100, 32],
    ] as const) {
      const wanted = sized(`${millicores}m`, `${mebibytes}Mi`)
      const patch = JSON.stringify({ spec: { containers: [{ name: 'main', resources: wanted }] } })
      await box.kubectl(['patch', 'pod', 'elastic', '--subresource=resize', '-p', patch])
      await box.until('the status shows it', () => {
        return box.statusOf('elastic')?.resources?.limits?.['memory'] === wanted.limits.memory
      })
      t.equal(await box.sh('elastic', limits), `${millicores * 100}\n${mebibytes * 2 ** 20}`)
    }
    t.equal(box.statusOf('elastic')?.restartCount, 0)
  },

  async 'an unsupported volume and an ignored field each have an Event'(box) {
    await box.pod('fibre', {
      nodeName,
      containers: [shell(IDLE, { volumeMounts })],
      volumes: [{ name: 'data', fc: { wwids: ['1'] } }],
    })
    await box.event('FailedMount', /"data" : volumes of type fc are not supported/)
    const securityContext = { windowsOptions: { runAsUserName: 'someone' } }
    await box.start('windows', { nodeName, securityContext })
    await box.event('FieldIgnored', /^spec.securityContext.windowsOptions is ignored/)
  },

  async 'a finished pod loses its volumes, and keeps its log and message'(box, t, cluster) {
    const nodeName = 'node-4'
    await box.create(Secret, { metadata: { name: 'secret' }, stringData: { key: 'hidden' } })
    const mounts = [...volumeMounts, { name: 'secret', mountPath: '/key', subPath: 'key' }]
    const { metadata } = await box.finish('job', {
      nodeName,
      containers: [shell('cat /key; printf done >/dev/termination-log', { volumeMounts: mounts })],
      volumes: [
        { name: 'data', emptyDir: { medium: 'Memory' } },
        { name: 'secret', secret: { secretName: 'secret' } },
      ],
    })
    const script = `cd /var/lib/keelson; ls -d memory/${metadata.uid} pods/${metadata.uid}/volume*
      grep ${metadata.uid} /proc/self/mountinfo; true`
    const left = () => onNode(cluster, nodeName, `exec 2>/dev/null; ${script}`)
    await box.until('its volumes are gone', async () => (await left()) === '', 500)
    await control(cluster, 'kill', nodeName, '--service=agent')
    await box.start('later', { nodeName })
    t.equal(await left(), '', 'the next agent does not set them up again')
    t.equal(await box.logs('job'), 'hidden')
    t.equal(box.statusOf('job')?.state?.terminated?.message, 'done')
    await box.delete(Pod, 'job')
    await box.gone('job')
  },

  async 'a generic ephemeral volume gets a claim, which is deleted with the pod'(box, t) {
    const claim = { accessModes: ['ReadWriteOnce'], storageClassName: 'manual' } as const
    const capacity = { storage: '1Mi' }
    const hostPath = { path: '/var/lib/scratch', type: 'DirectoryOrCreate' } as const
    const volume = { metadata: { name: 'scratch' }, spec: { ...claim, capacity, hostPath } }
    await box.create(PersistentVolume, volume)
    const volumeClaimTemplate = { spec: { ...claim, resources: { requests: capacity } } }
    await box.start('user', {
      nodeSelector: { 'kubernetes.io/hostname': nodeName },
      containers: [shell(IDLE, { volumeMounts })],
      volumes: [{ name: 'data', ephemeral: { volumeClaimTemplate } }],
    })
    t.match(await box.sh('user', 'grep " /data " /proc/self/mountinfo'), '/scratch')
    t.equal(box.get(PersistentVolumeClaim, 'user-data')?.spec.volumeName, 'scratch')
    await box.delete(Pod, 'user')
    await box.until('the claim is gone', () => box.list(PersistentVolumeClaim).length === 0)
  },
}

void test(
  'the node agent evicts pods, collects images, rotates logs and resizes containers',
  await needsNodes('skopeo'),
  async (t) => {
    const cluster = await clusterFor(t, {
      agents: 'keelson',
      nodes: 5,
      images: [TOOLS_IMAGE, { name: UNUSED }],
      upFlags: AGENT_FLAGS.map((flag) => `--agent-flag=${flag}`),
    })
    const checks = Object.entries({ ...CHECKS, ...SETTINGS_CHECKS })
    t.jobs = checks.length
    await Promise.all(
      checks.map(([title, check], at) =>
        t.test(title, async (t) => check(await openBox(t, `upkeep-${at}`, cluster), t, cluster)),
      ),
    )
  },
)

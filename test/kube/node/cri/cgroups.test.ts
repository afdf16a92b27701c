import { mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'tap'
import { CgroupfsDriver } from '../../../../src/kube/node/cri/cgroupfs-driver.ts'
import { PodCgroups } from '../../../../src/kube/node/cri/pod-cgroups.ts'
import { withOomKills, type CriContainerRecord } from '../../../../src/kube/node/cri/pod-reader.ts'
import { runOf } from '../../../../src/kube/node/cri/statuses.ts'
import { SystemdCgroupDriver } from '../../../../src/kube/node/cri/systemd-cgroup-driver.ts'
import { realClock } from '../../../../src/os/index.ts'

const podOf = (qosClass: string, uid = 'a-1') => ({ metadata: { uid }, status: { qosClass } })
const limits = { cpuShares: 1024, cpuQuota: 25_500, memoryLimitInBytes: 1 << 20 }
const NO_LIMIT = 2n ** 64n - 1n
const reader = (root: string) => (path: string) => readFileSync(join(root, path), 'utf8')

void test("under cgroup v1, a pod's CPU and memory limits go to their own hierarchies", async (t) => {
  const root = t.testdir({ cpu: {}, memory: {} })
  const read = reader(root)
  const cgroups = new PodCgroups(new CgroupfsDriver(root, realClock))
  await cgroups.apply(podOf('Guaranteed'), limits)
  t.equal(cgroups.parentOf(podOf('Guaranteed')), '/kubepods/poda-1')
  t.equal(read('cpu/kubepods/poda-1/cpu.cfs_quota_us'), '25500')
  t.equal(read('memory/kubepods/poda-1/memory.limit_in_bytes'), '1048576')
  await cgroups.apply(podOf('BestEffort'), {})
  t.equal(read('cpu/kubepods/besteffort/cpu.shares'), '2')
  t.equal(read('memory/kubepods/besteffort/poda-1/memory.limit_in_bytes'), '-1')
})

void test("under cgroup v2, each ancestor of a pod's cgroup enables the cpu and memory controllers", async (t) => {
  const root = t.testdir({ 'cgroup.controllers': 'cpu memory' })
  const read = reader(root)
  await new PodCgroups(new CgroupfsDriver(root, realClock)).apply(podOf('Burstable'), limits)
  for (const dir of ['.', 'kubepods', 'kubepods/burstable']) {
    t.equal(read(`${dir}/cgroup.subtree_control`), '+cpu +memory')
  }
  const files = ['cpu.weight', 'cpu.max', 'memory.max']
  const values = files.map((file) => read(`kubepods/burstable/poda-1/${file}`))
  t.strictSame(values, ['39', '25500 100000', '1048576'])
})

void test("the kubepods cgroup's CPU weight matches the node's CPU count", async (t) => {
  const root = t.testdir({ 'cgroup.controllers': 'cpu memory' })
  await new PodCgroups(new CgroupfsDriver(root, realClock), 8).apply(podOf('BestEffort'), {})
  t.equal(reader(root)('kubepods/cpu.weight'), '313')
})

void test("an OOM kill that containerd missed is detected from the pod's cgroup", async (t) => {
  const events = { 'memory.events': 'oom 1\noom_kill 2\n' }
  const root = t.testdir({
    'cgroup.controllers': '',
    kubepods: { burstable: { 'poda-1': events } },
  })
  const cgroups = new PodCgroups(new CgroupfsDriver(root, realClock))
  const count = () => cgroups.oomKills('a-1', root)
  const exited = (id: string, exitCode: number): [string, CriContainerRecord] => {
    const status = { id, exitCode, state: 'CONTAINER_EXITED' } as const
    return [id, { status, run: runOf(status, 'sandbox') }]
  }
  const first = withOomKills(new Map([exited('fails', 1), exited('eats', 137)]), undefined, count)
  const later = withOomKills(new Map([...first.containers, exited('killed', 137)]), first, count)
  const reasons = [...later.containers.values()].map(({ run }) => run.exit?.reason)
  t.strictSame(reasons, ['Error', 'OOMKilled', 'Error'])
})

void test("the Burstable cgroup's CPU weight tracks the sum of its pods' requests", async (t) => {
  const root = t.testdir({ 'cgroup.controllers': 'cpu memory' })
  const weight = () => reader(root)('kubepods/burstable/cpu.weight')
  const cgroups = new PodCgroups(new CgroupfsDriver(root, realClock))
  await cgroups.apply(podOf('Burstable', 'small'), { cpuShares: 10 })
  await cgroups.apply(podOf('Guaranteed', 'other'), limits)
  t.equal(weight(), '1')
  await Promise.all([
    cgroups.apply(podOf('Burstable', 'new'), limits),
    cgroups.adopt(podOf('Burstable', 'old'), limits),
  ])
  t.equal(weight(), '79')
  await cgroups.apply(podOf('Burstable', 'new'), { cpuShares: 2048 })
  t.equal(weight(), '118', 'after a resize')
  await cgroups.discount('new')
  await cgroups.remove('old')
  t.equal(weight(), '1')
})

void test("the systemd cgroup driver updates a pod's existing slice and stops it on removal", async (t) => {
  const slice = 'kubepods-burstable-poda_1.slice'
  const root = t.testdir({
    'cgroup.controllers': '',
    'kubepods.slice': { 'kubepods-burstable.slice': { [slice]: {} } },
  })
  const commands: string[] = []
  const run = async (argv: readonly string[]) => {
    commands.push(argv.slice(argv[0] === 'busctl' ? 5 : 0).join(' '))
    if (argv.includes('StartTransientUnit')) throw new Error(`Unit ${slice} already exists.`)
    return ''
  }
  const cgroups = new PodCgroups(new SystemdCgroupDriver(root, run))
  await cgroups.apply(podOf('Burstable'), limits)
  await cgroups.remove('a-1')
  const properties = '3 CPUWeight t 39 CPUQuotaPerSecUSec t 260000 MemoryMax t 1048576'
  const weigh = (weight: number): string[] => {
    const all = `3 CPUWeight t ${weight} CPUQuotaPerSecUSec t ${NO_LIMIT} MemoryMax t ${NO_LIMIT}`
    return [
      `StartTransientUnit ssa(sv)a(sa(sv)) kubepods-burstable.slice replace ${all} 0`,
      `SetUnitProperties sba(sv) kubepods-burstable.slice true ${all}`,
    ]
  }
  t.strictSame(commands, [
    ...weigh(39),
    `StartTransientUnit ssa(sv)a(sa(sv)) ${slice} replace ${properties} 0`,
    `SetUnitProperties sba(sv) ${slice} true ${properties}`,
    `systemctl stop ${slice}`,
    ...weigh(1),
  ])
  t.equal(cgroups.parentOf(podOf('Burstable')), `/kubepods.slice/kubepods-burstable.slice/${slice}`)
})

void test('under cgroup v2, an OOM kill ends a whole container, and no container swaps', (t) => {
  const pod = podOf('BestEffort')
  const root = t.testdir({ v1: {}, v2: { 'cgroup.controllers': '' } })
  const config = { linux: { resources: limits, securityContext: { privileged: true } } }
  const [v1, v2] = ['v1', 'v2'].map(
    (version) => new PodCgroups(new SystemdCgroupDriver(join(root, version), async () => '')),
  ) as [PodCgroups, PodCgroups]
  const unified = () => v2.withUnifiedSettings(pod, config, root).linux?.resources?.unified
  t.strictSame(v1.withUnifiedSettings(pod, config, root), config)
  t.match(v2.withUnifiedSettings(pod, config, root), config)
  t.strictSame(unified(), { 'memory.oom.group': '1' }, 'this kernel does not count swap')
  mkdirSync(join(root, v2.parentOf(pod)), { recursive: true })
  writeFileSync(join(root, v2.parentOf(pod), 'memory.swap.max'), 'max')
  t.strictSame(unified(), { 'memory.oom.group': '1', 'memory.swap.max': '0' })
  t.end()
})

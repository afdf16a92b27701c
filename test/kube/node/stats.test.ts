import { mkdirSync, rmSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { test, type Test } from 'tap'
import type { Clock } from '../../../src/base/index.ts'
import type { Pod } from '../../../src/kube/api/generated/core.ts'
import type { StatsSummary } from '../../../src/kube/api/objects/reports/stats-summary.ts'
import { CpuRates } from '../../../src/kube/node/stats/cpu-rates.ts'
import type { NodeStatsDeps } from '../../../src/kube/node/stats/parts.ts'
import { ContainerProbeCounters } from '../../../src/kube/node/probes/container-probe-counters.ts'
import { statsReader } from '../../../src/kube/node/stats/reader.ts'
import type { CgroupReading } from '../../../src/kube/node/stats/sample.ts'
import { ManualClock } from '../../harness/manual-clock.ts'
import { temporaryDir } from '../../harness/processes.ts'

type Files = Readonly<Record<string, string>>

const POD = {
  metadata: { namespace: 'shop', name: 'web', uid: 'u' },
  spec: {
    volumes: [
      { name: 'scratch', emptyDir: {} },
      { name: 'data', persistentVolumeClaim: { claimName: 'db' } },
      { name: 'config', configMap: { name: 'c' } },
    ],
  },
  status: { phase: 'Running' },
} as unknown as Pod
const RUN = {
  id: 'containerd://c1',
  name: 'app',
  image: 'web:1',
  state: 'running',
  startedAt: 5000,
}
const NET_DEV = `Inter-|   Receive |  Transmit
 face |bytes packets errs drop fifo frame compressed multicast|bytes packets errs drop
    lo: 9 9 0 0 0 0 0 0 9 9 0 0 0 0 0 0
  cni0: 7 7 0 0 0 0 0 0 7 7 0 0 0 0 0 0
  eth0:1000 10 1 2 0 0 0 0 2000 20 3 4 0 0 0 0
veth12: 8 8 0 0 0 0 0 0 8 8 0 0 0 0 0 0`

/** The same cgroup in both versions. The first also has the cgroupfs driver, the second systemd. */
const LAYOUTS = {
  v1: {
    pod: '/kubepods/podu',
    child: (id: string) => id,
    files: (cpuNs: number): Files => ({
      'cpuacct/@/cpuacct.usage': `${cpuNs}`,
      'cpuacct/@/cpuacct.stat': 'user 150\nsystem 50',
      'cpu/@/cpu.stat': 'nr_periods 40\nnr_throttled 30\nthrottled_time 2500000000',
      'cpu/@/cpu.cfs_quota_us': '20000',
      'cpu/@/cpu.cfs_period_us': '100000',
      'memory/@/memory.usage_in_bytes': '5000',
      'memory/@/memory.limit_in_bytes': '8000',
      'memory/@/memory.stat':
        'rss 1\ninactive_file 1\ntotal_rss 3000\ntotal_cache 2000\ntotal_inactive_file 1500',
      'memory/@/memory.oom_control': 'oom_kill_disable 0\noom_kill 2',
      'memory/@/cgroup.procs': '42\n',
      'blkio/@/blkio.throttle.io_service_bytes_recursive': '8:0 Read 7\n8:0 Write 9\n8:0 Total 16',
    }),
  },
  v2: {
    pod: '/kubepods.slice/kubepods-podu.slice',
    child: (id: string) => `cri-containerd-${id}.scope`,
    files: (cpuNs: number): Files => ({
      '@/cgroup.controllers': 'cpu memory',
      '@/cpu.stat': `usage_usec ${cpuNs / 1000}\nuser_usec 1500000\nsystem_usec 500000
nr_periods 40\nnr_throttled 30\nthrottled_usec 2500000`,
      '@/cpu.max': '20000 100000',
      '@/memory.current': '5000',
      '@/memory.max': '8000',
      '@/memory.stat': 'anon 3000\nfile 2000\ninactive_file 1500',
      '@/memory.events': 'oom 5\noom_kill 2',
      '@/cgroup.procs': '42\n',
      '@/io.stat': '8:0 rbytes=7 wbytes=9 rios=1 wios=1',
    }),
  },
}

/** A node in a directory, whose cgroups each use a quarter of a core. Sleeps take no real time. */
function startNode(t: Test, layout: (typeof LAYOUTS)['v1'], hasCgroups = true) {
  const root = temporaryDir(t)
  const put = (path: string, text: string): void => {
    mkdirSync(dirname(join(root, path)), { recursive: true })
    writeFileSync(join(root, path), text)
  }
  const paths = ['/', layout.pod, ...['c1', 's1'].map((id) => `${layout.pod}/${layout.child(id)}`)]
  const manual = new ManualClock()
  const pass = (ms: number): void => {
    manual.advance(ms)
    for (const [file, text] of Object.entries(layout.files(manual.now() * 250_000))) {
      for (const path of paths) put(`sys/fs/cgroup/${file.replace('@', path)}`, text)
    }
  }
  const clock: Clock = {
    now: () => manual.now(),
    wallTime: () => manual.now(),
    defer: queueMicrotask,
    // The longer timer limits the wait for disks, and is left to stand.
    after: (ms, fire) => {
      const timer = manual.after(ms, fire)
      if (ms < 2000) queueMicrotask(() => pass(ms))
      return timer
    },
  }
  pass(8000)
  for (const pid of ['self', '42']) {
    put(`proc/${pid}/net/dev`, NET_DEV)
    put(`proc/${pid}/net/route`, 'cni0\t0001F40A\t0\neth0\t00000000\t0100F30A')
  }
  put('sys/dev/block/8:0/uevent', 'MAJOR=8\nDEVNAME=sda')
  for (const dir of ['scratch', 'data', 'logs']) put(`${dir}/file`, 'x'.repeat(100_000))
  const calls: string[] = []
  const call = async (method: string) => {
    calls.push(method)
    const stats = [{ attributes: { id: 'c1' }, writableLayer: { usedBytes: { value: 77 } } }]
    return { stats, imageFilesystems: [{ fsId: { mountpoint: root }, usedBytes: { value: 99 } }] }
  }
  const state = { sandboxes: [{ id: 's1', isReady: true }], runs: [RUN, { state: 'exited' }] }
  const read = statsReader({
    clock,
    root,
    rootDir: root,
    nodeName: 'n1',
    hasCgroups,
    cri: { call } as NodeStatsDeps['cri'],
    runtime: {
      podState: async () => state as never,
      probeCounts: new ContainerProbeCounters(),
      logPathOf: () => join(root, 'logs/file'),
      cgroupOf: () => (hasCgroups ? layout.pod : undefined),
    },
    volumes: { pathOf: async (_, name) => join(root, name) },
    pods: () => [POD],
    capacity: () => new Map(Object.entries({ cpu: 2000, memory: 10_000 })),
  })
  const text = async (path: string, query = '') =>
    (await read(path, new URLSearchParams(query))).text
  const summary = async (query = '') =>
    JSON.parse(await text('stats/summary', query)) as StatsSummary
  return { root, manual, pass, calls, text, summary }
}

for (const [version, layout] of Object.entries(LAYOUTS)) {
  void test(`/stats/summary reports CPU, memory, disk and network usage under cgroup ${version}`, async (t) => {
    const { node, pods } = await startNode(t, layout).summary()
    const cpu = { usageNanoCores: 250e6, windowMs: 1005 }
    const memory = {
      usageBytes: 5000,
      workingSetBytes: 3500,
      rssBytes: 3000,
      availableBytes: 4500,
    }
    const network = { name: 'eth0', rxBytes: 1000, rxErrors: 1, txBytes: 2000, txErrors: 3 }
    t.match(node, { cpu, memory: { availableBytes: 6500 }, network })
    t.equal(node.runtime?.imageFs.usedBytes, 99)
    t.same(
      node.network?.interfaces.map(({ name }) => name),
      ['eth0', 'cni0'],
    )
    const [pod] = pods ?? []
    const containers = [{ name: 'app', cpu, memory, rootfs: { usedBytes: 77 } }]
    const volume = [{ name: 'scratch' }, { name: 'data', pvcRef: { name: 'db' } }]
    t.match(pod, { podRef: POD.metadata, cpu, memory, network, containers, volume })
    t.same([pod?.containers?.length, pod?.volume?.length], [1, 2])
    const walked =
      Number(pod?.volume?.[0]?.usedBytes) + Number(pod?.containers?.[0]?.logs?.usedBytes)
    t.ok(walked >= 200_000)
    t.equal(pod?.['ephemeral-storage']?.usedBytes, walked + 77, 'a claim is not ephemeral')
  })

  void test(`the node agent serves the kubelet's Prometheus metrics under cgroup ${version}`, async (t) => {
    const { text } = startNode(t, layout)
    const id = `${layout.pod}/${layout.child('c1')}`
    const app = `container="app",id="${id}",image="web:1",name="c1",namespace="shop",pod="web"`
    const expected = {
      'metrics/resource': [
        'node_cpu_usage_seconds_total 2 8000',
        'pod_memory_working_set_bytes{namespace="shop",pod="web"} 3500 8000',
        'container_cpu_usage_seconds_total{container="app",namespace="shop",pod="web"} 2 8000',
        'container_start_time_seconds{container="app",namespace="shop",pod="web"} 5',
      ],
      'metrics/cadvisor': [
        `container_cpu_usage_seconds_total{${app},cpu="total"} 2`,
        `container_cpu_user_seconds_total{${app}} 1.5`,
        `container_cpu_cfs_throttled_periods_total{${app}} 30`,
        `container_cpu_cfs_throttled_seconds_total{${app}} 2.5`,
        `container_spec_cpu_quota{${app}} 20000`,
        `container_oom_events_total{${app}} 2`,
        `container_fs_writes_bytes_total{${app},device="/dev/sda"} 9`,
        'container_memory_cache{container="",id="/",image="",name="",namespace="",pod=""} 2000',
        'name="s1",namespace="shop",pod="web",interface="eth0"} 2000',
        'machine_cpu_cores 2',
      ],
      metrics: [
        'kubelet_running_pods 1',
        'kubelet_volume_stats_used_bytes{namespace="shop",persistentvolumeclaim="db"} ',
        'process_resident_memory_bytes ',
      ],
    }
    for (const [path, lines] of Object.entries(expected)) {
      const all = await text(path)
      t.same(
        lines.filter((line) => !all.includes(line)),
        [],
        path,
      )
    }
  })
}

void test('node stats are read only on request, and only the first request waits for a CPU rate', async (t) => {
  const { manual, pass, calls, text, summary } = startNode(t, LAYOUTS.v2)
  const brief = 'only_cpu_and_memory=true'
  const [first, second] = await Promise.all([summary(brief), summary(brief)])
  t.same(first, second)
  t.same([first.node.fs, first.node.network, calls], [undefined, undefined, []])
  t.same([manual.now(), manual.pending], [9005, 0])
  pass(15_000)
  t.equal((await summary(brief)).node.cpu?.windowMs, 15_000)
  t.equal(manual.now(), 24_005)
  await summary()
  pass(5000)
  await summary()
  t.same(calls, ['ListContainerStats', 'ImageFsInfo'], 'disks are measured less often')
  await t.rejects(text('metrics/other'), /404 page not found/)
})

void test('node memory stats work for a root cgroup, and are omitted on a node without cgroups', async (t) => {
  const whole = startNode(t, LAYOUTS.v2)
  rmSync(join(whole.root, 'sys/fs/cgroup/memory.current'))
  t.match(await whole.text('metrics/resource'), 'node_memory_working_set_bytes 3500 ')
  const { node, pods } = await startNode(t, LAYOUTS.v2, false).summary()
  t.same(
    [node.cpu, node.memory, pods?.[0]?.containers?.[0]?.cpu],
    [undefined, undefined, undefined],
  )
  t.equal(node.network?.rxBytes, 1000)
})

void test('a CPU usage rate covers about ten seconds and never spans a counter reset', async (t) => {
  const rates = new CpuRates()
  const windowAt = (at: number, cpuNs = at): number | undefined => {
    const reading = { path: '/', at, cpuNs } as CgroupReading
    rates.record([reading])
    return rates.of(reading)?.windowMs
  }
  const windows = [0, 500, 3000, 12_000, 14_000, 50_000, 52_000].map((at) => windowAt(at))
  t.same(windows, [undefined, undefined, 3000, 11_500, 11_000, undefined, 2000])
  t.equal(windowAt(55_000, 1), undefined)
})

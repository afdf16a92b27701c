import { readFileSync } from 'node:fs'
import { setTimeout as wait } from 'node:timers/promises'
import { fileURLToPath } from 'node:url'
import t, { test, type Test } from 'tap'
import { isReady } from '../../../src/kube/api/objects/pods.ts'
import type { StatsSummary } from '../../../src/kube/api/objects/reports/stats-summary.ts'
import { runProgram } from '../../../src/os/index.ts'
import type { PodCluster } from '../../harness/index.ts'
import { TOOLS_IMAGE } from '../pods/images.ts'
import { IDLE, shell, type PodBox } from '../pods/pod-box.ts'
import { openBox } from '../pods/run-scenarios.ts'
import { clusterFor, needsNodes } from '../../harness/nodes.ts'
import { control } from '../pods/set-up.ts'
import { checkComponentMetrics } from './component-metrics.ts'

t.setTimeout(900_000)

const EXAMPLE = fileURLToPath(new URL('../../../examples/addons/prometheus.yaml', import.meta.url))
const PROMETHEUS = {
  name: 'prom/prometheus:v3.5.0',
  programs: { prometheus: 'prometheus' },
  entrypoint: ['prometheus'],
  cmd: [],
}
const MIB = 2 ** 20
/** Prints the uptime, the CPU time in ns and the working set of the current folder's cgroup. */
const READ_CGROUP = `cut -d' ' -f1 /proc/uptime
field() { awk -v name=$1 '$1 == name { print $2 }' $2; }
if [ -f cgroup.controllers ]; then
  echo $(field usage_usec cpu.stat)000
  echo $(($(cat memory.current) - $(field inactive_file memory.stat)))
else
  cat cpuacct/cpuacct.usage; cd memory
  echo $(($(cat memory.usage_in_bytes) - $(field total_inactive_file memory.stat)))
fi`

interface Cgroup {
  readonly seconds: number
  readonly cpuNs: number
  readonly bytes: number
}

function parseCgroup(text: string): Cgroup {
  const [seconds = NaN, cpuNs = NaN, bytes = NaN] = text.split(/\s+/).map(Number)
  return { seconds, cpuNs, bytes }
}

async function cgroupOf(box: PodBox, pod: string) {
  const enter = `cd /sys/fs/cgroup
[ ! -f cgroup.controllers ] || cd .$(sed -n 's/^0:://p' /proc/self/cgroup)`
  return parseCgroup(await box.sh(pod, `${enter}\n${READ_CGROUP}`))
}

/** Reads from the host, through the agent's mounts, so that reading costs the node nothing. */
async function nodeCgroupOf(cluster: PodCluster, name: string) {
  const agent = (await cluster.pids()).find((pid) => {
    const args = readFileSync(`/proc/${pid}/cmdline`, 'utf8').split('\0')
    return args[0] === process.execPath && args.includes(`--name=${name}`)
  })
  const script = `set -e; cd /proc/${agent}/root/sys/fs/cgroup\n${READ_CGROUP}`
  return parseCgroup(await runProgram(['sh', '-c', script]))
}

function millicoresBetween(before: Cgroup, after: Cgroup): number {
  return (after.cpuNs - before.cpuNs) / 1e6 / (after.seconds - before.seconds)
}

/** The millicores and MiB of each row of `kubectl top`, by its first cell. */
async function top(box: PodBox, ...args: readonly string[]) {
  const rows = (await box.kubectl(['top', ...args, '--no-headers'])).split('\n').map((row) => {
    const usageIn = (unit: string) => Number(new RegExp(` (\\d+)${unit}\\b`).exec(row)?.[1])
    return [row.split(' ', 1)[0] ?? '', { cpu: usageIn('m'), memory: usageIn('Mi') }] as const
  })
  return new Map(rows)
}

function isNear(shown: number | undefined, expected: number): boolean {
  return Math.abs(Number(shown) - expected) <= expected / 10
}

function near(t: Test, what: string, shown: number | undefined, expected: number): void {
  const comparison = `${shown} for ${expected.toFixed(1)}`
  t.ok(isNear(shown, expected), `${what} is within 10 %: ${comparison}`)
}

async function checkTop(t: Test, box: PodBox): Promise<void> {
  const measure = async () => {
    const before = await cgroupOf(box, 'spins')
    const rows = await top(box, 'pods')
    const millicores = millicoresBetween(before, await cgroupOf(box, 'spins'))
    const shown = rows.get('spins')?.cpu
    t.comment(`${shown} for ${millicores.toFixed(1)}`)
    return isNear(shown, millicores) && rows
  }
  // A first request measures for ten periods of the CPU limit, so one that the pod misses uses up
  // the tolerance. The agent forgets its readings after 30 s, so each attempt is a first request.
  const pods = await box.until('the CPU of a first request is within 10 %', measure, 31_000)
  near(t, 'memory', pods.get('holds')?.memory, (await cgroupOf(box, 'holds')).bytes / MIB)
  t.match(await box.kubectl(['top', 'pod', 'spins', '--containers']), /spins +main +\d+m +\d+Mi/)
}

async function checkTopNodes(t: Test, box: PodBox, cluster: PodCluster): Promise<void> {
  const [busy = '', idle = ''] = box.nodes.map(({ name }) => name)
  // The first request starts the window of the second, once the API server's metrics are stale.
  await wait(2000)
  await top(box, 'nodes')
  const before = await nodeCgroupOf(cluster, busy)
  // The window over which both sides measure.
  await wait(10_000)
  const nodes = await top(box, 'nodes')
  const after = await nodeCgroupOf(cluster, busy)
  near(t, 'CPU', nodes.get(busy)?.cpu, millicoresBetween(before, after))
  near(t, 'memory', nodes.get(busy)?.memory, after.bytes / MIB)
  t.ok(Number(nodes.get(idle)?.cpu) < 100, 'the other node does not count that load')
}

async function checkSummary(t: Test, box: PodBox): Promise<void> {
  const path = `/api/v1/nodes/${box.nodes[0]?.name}/proxy/stats/summary`
  // The agent answers without the disks' metrics while a slow measurement runs.
  const measured = async () => {
    const summary = JSON.parse((await box.request('GET', path)).text) as StatsSummary
    return summary.node.fs !== undefined && summary
  }
  const { node, pods } = await box.until('the disks are measured', measured, 500)
  const holds = pods?.find(({ podRef }) => podRef.name === 'holds')
  t.match(node, { network: { name: 'eth0' }, fs: { usedBytes: Number }, runtime: { imageFs: {} } })
  t.match(holds, {
    network: { name: 'eth0', txBytes: Number },
    containers: [{ rootfs: { usedBytes: Number }, logs: { usedBytes: Number } }],
  })
  near(t, 'the emptyDir', Number(holds?.volume?.[0]?.usedBytes) / MIB, 4)
  near(t, 'ephemeral storage', Number(holds?.['ephemeral-storage']?.usedBytes) / MIB, 4)
}

async function checkPrometheus(t: Test, box: PodBox): Promise<void> {
  const inMonitoring = (...args: string[]) => box.kubectl(['-n=monitoring', ...args])
  await inMonitoring('apply', '-f', EXAMPLE)
  await inMonitoring('rollout', 'status', 'deployment/prometheus', '--timeout=150s').catch(
    async (error: unknown) => {
      t.comment(await inMonitoring('logs', 'deployment/prometheus'))
      throw error
    },
  )
  const pod = await inMonitoring('get', 'pods', '-o=jsonpath={.items[0].metadata.name}')
  const api = `/api/v1/namespaces/monitoring/pods/${pod}:9090/proxy/api/v1`
  const query = async (text: string): Promise<readonly number[]> => {
    const answer = await box.request('GET', `${api}/query?query=${encodeURIComponent(text)}`)
    const { data } = JSON.parse(answer.text) as { data: { result: { value: string[] }[] } }
    return data.result.map(({ value }) => Number(value[1]))
  }
  const targets = await box.until(
    'two jobs of two nodes, and a pod, are scraped',
    async () => await query('up').then((all) => all.length === 5 && all),
    1000,
  )
  if (!t.same(targets, [1, 1, 1, 1, 1]))
    t.comment((await box.request('GET', `${api}/targets`)).text)
  const [bytes = NaN] = await query('container_memory_working_set_bytes{pod="holds",container!=""}')
  near(t, "Prometheus' memory", bytes / MIB, (await cgroupOf(box, 'holds')).bytes / MIB)
  const throttled = 'container_cpu_cfs_throttled_periods_total{pod="spins",container="main"} > 0'
  t.same(await query(`count(${throttled})`), [1])
  t.same(await query('count(container_network_receive_bytes_total{pod="holds"})'), [1])
  t.same(await query('sum(kubelet_running_pods)'), [3])
  t.same(await query(`prometheus_build_info{job="pods",pod="${pod}"}`), [1])
}

void test(
  'the metrics add-on reports the resource usage of real nodes and pods',
  await needsNodes('prometheus'),
  async (t) => {
    const images = [TOOLS_IMAGE, PROMETHEUS]
    const cluster = await clusterFor(t, { agents: 'keelson', nodes: 2, images })
    const box = await openBox(t, 'metrics', cluster)
    const [nodeName = '', other = ''] = box.nodes.map(({ name }) => name)
    const spin = shell('while :; do :; done', { resources: { limits: { cpu: '200m' } } })
    const fill = (path: string, mib: number) => `dd if=/dev/zero of=${path} bs=1M count=${mib}`
    const hold = shell(`${fill('/scratch/file', 4)}; ${fill('/dev/shm/file', 60)}; ${IDLE}`, {
      volumeMounts: [{ name: 'scratch', mountPath: '/scratch' }],
    })
    await box.pod('spins', { nodeName, containers: [spin], terminationGracePeriodSeconds: 0 })
    const volumes = [{ name: 'scratch', emptyDir: {} }]
    await box.start('holds', { nodeName, containers: [hold], volumes })
    await box.podWhen('spins', 'is ready', isReady)
    await box.prints('memory is held', 'holds', 'wc -c </dev/shm/file', String(60 * MIB))

    await t.test("kubectl top pods matches the containers' cgroups", (t) => checkTop(t, box))
    await t.test("kubectl top nodes matches the nodes' cgroups", (t) =>
      checkTopNodes(t, box, cluster),
    )
    await t.test("a node's /stats/summary includes disk and network usage", (t) =>
      checkSummary(t, box),
    )
    await t.test('Prometheus finds and scrapes nodes and pods', (t) => checkPrometheus(t, box))
    await t.test('the jobs of kube-prometheus-stack have targets that answer', async (t) => {
      await checkComponentMetrics(t, await openBox(t, 'stack', cluster), PROMETHEUS.name)
    })
    await t.test('the metrics API omits a node that has stopped responding', async (t) => {
      await control(cluster, 'pause', other)
      const withoutOther = async () => {
        const { text } = await box.request('GET', '/apis/metrics.k8s.io/v1beta1/nodes')
        const { items } = JSON.parse(text) as { items: { metadata: { name: string } }[] }
        const names = items.map(({ metadata }) => metadata.name)
        return !names.includes(other) && names
      }
      t.same(await box.until('its last figures are stale', withoutOther, 200), [nodeName])
      await control(cluster, 'resume', other)
    })
  },
)

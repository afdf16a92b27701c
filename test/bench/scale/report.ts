import { combined, type ByProcess, type ScaleResult, type Stage } from './figures.ts'
import { tableLines } from '../../../src/base/terminal/table.ts'

const METHOD = `One member and its control plane. Each node is an agent on the simulated runtime, with its own
certificate, HTTP/2 connection, Lease and watches of its pods and its Node; it runs no service proxy
and no DNS. Deployments have 5, 30 or 250 pods, every second one has a Service, and all of a step
are created at once. The first third of the small cluster's pods is a warm-up, and is not measured.

- Rates: the added pods, by the time from the first create until the last pod's own agent sees it
  bound, or sees it Ready.
- Writes: those of the agents and of the client that creates the Deployments, as they time them.
  Events are left out, because they are written in the background and give way to other writes.
- Per pod: all that is used from the first create until only Leases are written, by the added pods.
  The mark on CPU is for the control plane and the member together.
- Idle: ten seconds after the step. Memory is resident memory at their end.
- Growth: what the large cluster uses more, by the nodes or the pods that it has more.`

const PROCESSES = [
  ['controlPlane', 'control plane'],
  ['member', 'member'],
  ['agents', 'all agents'],
] as const

/** A target of the benchmark, and whether it is met. */
export interface Verdict {
  readonly title: string
  readonly value: number
  readonly must: string
  readonly isMet: boolean
}

/** What each further node and pod costs. */
export interface Growth {
  readonly idleCpuMsPerNode: ByProcess
  readonly memoryKbPerNode: ByProcess
  readonly memoryKbPerPod: ByProcess
  readonly storeKbPerPod: number
}

/** The result with its marks and its growth, as `--json` writes it. */
export interface ScaleReport extends ScaleResult {
  readonly marks: readonly Verdict[]
  readonly growth: Growth
}

/** Judges a result, and derives the costs from which a larger cluster can be sized. */
export function scaleReport(result: ScaleResult): ScaleReport {
  const { small, large, lostNodes } = result
  const cpuOf = ({ cpuMsPerPod }: Stage): number => cpuMsPerPod.controlPlane + cpuMsPerPod.member
  const times = cpuOf(large) / cpuOf(small)
  const { p99 } = large.writeMs
  const rate = large.scheduledPerSecond
  const marks = [
    { title: 'nodes marked as lost', value: lostNodes, must: '0', isMet: lostNodes === 0 },
    { title: 'writes: p99 ms', value: p99, must: '< 700', isMet: p99 < 700 },
    { title: 'pods scheduled a second', value: rate, must: '≥ 150', isMet: rate >= 150 },
    { title: 'CPU per pod, large by small', value: times, must: '≤ 1.3', isMet: times <= 1.3 },
  ]
  return { ...result, marks, growth: growthOf(result) }
}

function growthOf({ small, large }: ScaleResult): Growth {
  const nodes = large.nodes - small.nodes
  const kbPer = (count: number) => (from: number, to: number) => ((to - from) * 1024) / count
  return {
    idleCpuMsPerNode: combined(small.idleCpuMs, large.idleCpuMs, (from, to) => (to - from) / nodes),
    memoryKbPerNode: combined(small.memoryMb, large.memoryMbBefore, kbPer(nodes)),
    memoryKbPerPod: combined(large.memoryMbBefore, large.memoryMb, kbPer(large.addedPods)),
    storeKbPerPod: kbPer(large.addedPods)(small.storeMb, large.storeMb),
  }
}

/** Formats the method, the two steps, the growth and the marks. */
export function showScale({ small, large, growth, marks }: ScaleReport): string {
  const stages = [small, large]
  const row = (title: string, pick: (stage: Stage) => number): string[] => [
    title,
    ...stages.map((stage) => shown(pick(stage))),
  ]
  const rows = (title: string, pick: (stage: Stage) => ByProcess): string[][] =>
    PROCESSES.map(([key, name]) => row(`${title}: ${name}`, (stage) => pick(stage)[key]))
  const each = (title: string, figure: ByProcess): string[] => [
    title,
    ...PROCESSES.map(([key]) => shown(figure[key])),
  ]
  return [
    METHOD,
    table(
      ['', ...stages.map(({ nodes, pods }) => `${nodes} nodes, ${pods} pods`)],
      row('pods added', (stage) => stage.addedPods),
      row('scheduled a second', (stage) => stage.scheduledPerSecond),
      row('ready a second', (stage) => stage.readyPerSecond),
      row('writes: p50 ms', (stage) => stage.writeMs.p50),
      row('writes: p99 ms', (stage) => stage.writeMs.p99),
      row('writes: longest ms', (stage) => stage.writeMs.longest),
      row('writes that failed', (stage) => stage.failedWrites),
      row('store writes per pod', (stage) => stage.storeWritesPerPod),
      row('Events per pod', (stage) => stage.eventsPerPod),
      ...rows('CPU ms per pod', (stage) => stage.cpuMsPerPod),
      ...rows('idle CPU ms a second', (stage) => stage.idleCpuMs),
      ...rows('memory MB', (stage) => stage.memoryMb),
      row('store MB, with history', (stage) => stage.storeMb),
    ),
    table(
      ['growth', ...PROCESSES.map(([, name]) => name)],
      each('idle CPU ms a second, per node', growth.idleCpuMsPerNode),
      each('memory KB per node', growth.memoryKbPerNode),
      each('memory KB per pod', growth.memoryKbPerPod),
      ['store KB per pod', '', shown(growth.storeKbPerPod), ''],
    ),
    table(
      ['mark', 'value', 'must', 'reached'],
      ...marks.map((one) => [one.title, shown(one.value), one.must, one.isMet ? 'must' : 'missed']),
    ),
  ].join('\n')
}

function table(head: string[], ...rows: string[][]): string {
  const drawn: string[][] = [head]
  drawn.push(...rows)
  return tableLines(drawn, { rules: 'head' }).join('\n')
}

function shown(value: number): string {
  return Number.isInteger(value) || Math.abs(value) >= 100 ? value.toFixed(0) : value.toPrecision(3)
}

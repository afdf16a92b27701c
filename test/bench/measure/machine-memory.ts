// What each process of a machine holds: when idle, after a burst of writes, and after a rest.
import { readFileSync, readlinkSync, rmSync } from 'node:fs'
import { setTimeout as wait } from 'node:timers/promises'
import { unlessThrown } from '../../../src/base/index.ts'
import { ConfigMap } from '../../../src/kube/api/generated/core.ts'
import type { KubeClient } from '../../../src/kube/client/kube-client.ts'
import { CONTROL_PLANE_COMMAND } from '../../../src/kube/control-plane/process/messages.ts'
import { NODE_COMMAND } from '../../../src/machines/layout/machine.ts'
import { PROBE_SIGNAL } from '../../../src/verify/chaos/soak/probe.ts'
import { startMembers } from '../cluster/member-machines.ts'
import { PROBE_FILE } from './leaks/probe-file.ts'
import type { Measurement } from './measurement.ts'
import { eventually } from '../../harness/until.ts'

const MEGABYTE = 1024 * 1024
const BURST = { writers: 10, objectsEach: 500, bytes: 4096 }
const TITLES: Readonly<Record<string, string>> = {
  [CONTROL_PLANE_COMMAND]: 'control plane',
  [NODE_COMMAND]: 'agent',
}
/** Node's own report loads no module, which would change what is measured. */
const NODE_OPTIONS = [
  '--report-on-signal',
  '--report-exclude-network',
  `--report-signal=${PROBE_SIGNAL}`,
  `--report-filename=${PROBE_FILE}`,
].join(' ')
/** `malloc` is all other private memory, with LevelDB's caches and what is freed but kept. */
const PARTS = ['files', 'code', 'heap', 'young', 'buffers', 'malloc'] as const
const MB_PER_LETTER = 4

type Holdings = Record<(typeof PARTS)[number], number>

interface Report {
  readonly javascriptHeap: {
    readonly externalMemory: number
    readonly heapSpaces: Record<string, { readonly committedMemory: number }>
  }
}

/** Each rest takes `seconds`. */
export async function measureMachineMemory(seconds: number): Promise<Measurement> {
  const { machines, worldAt, stop } = await startMembers(1, { NODE_OPTIONS })
  const rows: (string | number)[][] = []
  try {
    for (const machine of machines) {
      const stages = {
        idle: () => wait(1000 * seconds),
        burst: () => burst(worldAt(machine).client),
        rested: () => wait(1000 * seconds),
      }
      for (const [stage, reach] of Object.entries(stages)) {
        await reach()
        for (const pid of (await machine.pids()).filter(isNode)) {
          rows.push([`${titleOf(pid)}, ${stage}`, ...cellsOf(await holdingsOf(pid))])
        }
      }
    }
  } finally {
    await stop()
  }
  const columns = ['process', ...PARTS, `a letter is ${MB_PER_LETTER} MB`]
  return {
    name: 'memory of a machine in MB; the processes share most of their files',
    columns,
    rows,
    passed: true,
  }
}

async function burst(client: KubeClient): Promise<void> {
  const data = { text: 'x'.repeat(BURST.bytes) }
  const write = async (_: unknown, writer: number): Promise<void> => {
    const places = Array.from({ length: BURST.objectsEach }, (__, at) => {
      return { namespace: 'default', name: `burst-${writer}-${at}` }
    })
    for (const metadata of places) await client.create(ConfigMap, { metadata, data })
    for (const place of places) await client.delete(ConfigMap, place)
  }
  await Promise.all(Array.from({ length: BURST.writers }, write))
}

async function holdingsOf(pid: number): Promise<Holdings> {
  const status = readFileSync(`/proc/${pid}/status`, 'utf8')
  const resident = (kind: string): number =>
    1024 * Number(RegExp(`Rss${kind}:\\s+(\\d+)`).exec(status)?.[1])
  const { heapSpaces, externalMemory: buffers } = (await reportOf(pid)).javascriptHeap
  const spaces = (names: RegExp): number =>
    Object.entries(heapSpaces)
      .filter(([name]) => names.test(name))
      .reduce((sum, [, { committedMemory }]) => sum + committedMemory, 0)
  const code = spaces(/^(code|trusted)_/)
  const young = spaces(/^new_/)
  const heap = spaces(/^(old|large)_/)
  const malloc = Math.max(0, resident('Anon') - code - young - heap - buffers)
  return { files: resident('File'), code, heap, young, buffers, malloc }
}

async function reportOf(pid: number): Promise<Report> {
  const file = `/proc/${pid}/root${PROBE_FILE}`
  rmSync(file, { force: true })
  process.kill(pid, PROBE_SIGNAL)
  const read = () => JSON.parse(readFileSync(file, 'utf8')) as Report
  return eventually(`the ${titleOf(pid)} writes its report`, read, 10_000, 100)
}

function cellsOf(holdings: Holdings): readonly (string | number)[] {
  const inUnits = (bytes: number, megabytes: number): number =>
    Math.round(bytes / MEGABYTE / megabytes)
  const bar = PARTS.map((part) => part.charAt(0).repeat(inUnits(holdings[part], MB_PER_LETTER)))
  return [...PARTS.map((part) => inUnits(holdings[part], 1)), bar.join('')]
}

function isNode(pid: number): boolean {
  return unlessThrown(() => readlinkSync(`/proc/${pid}/exe`)) === process.execPath
}

function titleOf(pid: number): string {
  const words = readFileSync(`/proc/${pid}/cmdline`, 'utf8').split('\0')
  return TITLES[words.at(-2) ?? ''] ?? 'member'
}

import { fileURLToPath } from 'node:url'
import { findProgram, runProgram } from '../../../src/os/index.ts'
import { SkippedError } from '../case.ts'
import type { Figures } from '../figures.ts'
import type { RunningCluster } from '../../harness/store/running-cluster.ts'

const PROGRAM = 'etcd-benchmark'
const BUILT = fileURLToPath(new URL(`../../../.cache/bin/${PROGRAM}`, import.meta.url))

/** The proportion in etcd's performance guide, which runs `--conns=100 --clients=1000`. */
export const CLIENTS_PER_CONNECTION = 10

/** A load of etcd's `benchmark` tool. */
export interface GoLoad {
  /** The subcommand and its flags. */
  readonly args: readonly string[]
  /** Each client has one call in flight. */
  readonly clients: number
}

/** The path of etcd's `benchmark` tool. Throws {@link SkippedError} if it is missing. */
export function findTool(): string {
  const path = findProgram(PROGRAM) ?? findProgram(BUILT)
  if (path !== undefined) return path
  const advice = '`.ci/tools etcd-3.7` builds it'
  throw new SkippedError('notInstalled', `${PROGRAM} is not installed: ${advice}`)
}

/** Makes `total` calls. Each of the tool's connections spreads them over all members. */
export async function runTool(
  { members, tls }: RunningCluster,
  { args, clients }: GoLoad,
  total: number,
): Promise<Figures> {
  const report = await runProgram([
    findTool(),
    ...args,
    `--endpoints=${members.map(({ url }) => url).join()}`,
    `--clients=${clients}`,
    `--conns=${Math.ceil(clients / CLIENTS_PER_CONNECTION)}`,
    `--total=${total}`,
    '--precise',
    ...(tls === undefined ? [] : [`--cacert=${tls.ca}`, `--cert=${tls.cert}`, `--key=${tls.key}`]),
  ])
  return parseReport(report)
}

/** Reads the rate and the latencies. Throws if a call failed, as the tool still exits with 0. */
export function parseReport(report: string): Figures {
  const [, errors] = report.split('Error distribution:')
  if (errors !== undefined) throw new Error(`calls of ${PROGRAM} failed: ${errors.trim()}`)
  const rate = Number(/Requests\/sec:\s+(\S+)/.exec(report)?.[1])
  if (!(rate > 0)) throw new Error(`${PROGRAM} reported no rate: ${report}`)
  // The tool omits a percentile for which it has too few calls.
  const percentiles = { p50: '50', p99: '99', p999: '99\\.9' }
  const latencies = Object.entries(percentiles).flatMap(([name, percent]) => {
    const seconds = new RegExp(` ${percent}% in (\\S+) secs`).exec(report)?.[1]
    return seconds === undefined ? [] : [[name, Number(seconds) * 1000] as const]
  })
  return { rate, ...Object.fromEntries(latencies) }
}

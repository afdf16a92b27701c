/** The metrics that the benchmark reports. */
export const METRICS = {
  rate: { title: 'calls/s', digits: 0, moreIsBetter: true },
  cpu: { title: 'CPU µs/call', digits: 1, moreIsBetter: false },
  p50: { title: 'p50 ms', digits: 2, moreIsBetter: false },
  p99: { title: 'p99 ms', digits: 2, moreIsBetter: false },
  p999: { title: 'p99.9 ms', digits: 2, moreIsBetter: false },
  filling: { title: 'seconds to fill', digits: 1, moreIsBetter: false },
  streaming: { title: 'seconds to read all as a stream', digits: 2, moreIsBetter: false },
  paging: { title: 'seconds to read all in pages', digits: 2, moreIsBetter: false },
  catchingUp: { title: 'seconds for a new member', digits: 2, moreIsBetter: false },
  ownMemory: { title: 'MB without mapped files', digits: 0, moreIsBetter: false },
  quietP99: { title: "the quiet client's p99 ms", digits: 1, moreIsBetter: false },
  slowdown: { title: 'times its p99 alone', digits: 1, moreIsBetter: false },
  floodRate: { title: "the flood's calls/s", digits: 1, moreIsBetter: true },
  floodEvents: { title: "the flood's events/s", digits: 0, moreIsBetter: true },
  floodFailed: { title: "the flood's failed calls", digits: 0, moreIsBetter: false },
  ownCpu: { title: "generator's µs/call", digits: 1, moreIsBetter: false },
  rss: { title: 'RSS MB', digits: 0, moreIsBetter: false },
  pss: { title: 'MB, shared pages once', digits: 0, moreIsBetter: false },
  idleCpu: { title: '% of a core', digits: 2, moreIsBetter: false },
  written: { title: 'to disk, bytes/call', digits: 0, moreIsBetter: false },
  writtenHourly: { title: 'to disk, MB an hour', digits: 1, moreIsBetter: false },
  writtenMb: { title: 'MB written, as the process counts', digits: 0, moreIsBetter: false },
  deviceMb: { title: 'MB that the device took', digits: 0, moreIsBetter: false },
  disk: { title: 'disk MB', digits: 0, moreIsBetter: false },
  serving: { title: 'start to serving, ms', digits: 0, moreIsBetter: false },
  wholeRun: { title: 'start to exit, ms', digits: 0, moreIsBetter: false },
  gap: { title: 'gap ms', digits: 0, moreIsBetter: false },
  stall: { title: 'longest put, ms', digits: 1, moreIsBetter: false },
  sync: { title: "the disk's longest sync, ms", digits: 1, moreIsBetter: false },
  copied: { title: 'seconds to copy', digits: 0, moreIsBetter: false },
  planned: { title: 'seconds to the report', digits: 2, moreIsBetter: false },
  available: { title: 'seconds to available', digits: 2, moreIsBetter: false },
  worst: { title: 'seconds at worst', digits: 2, moreIsBetter: false },
  failed: { title: 'failed calls', digits: 0, moreIsBetter: false },
  lostLeases: { title: 'lost leases', digits: 0, moreIsBetter: false },
  suspicions: { title: 'suspicions', digits: 0, moreIsBetter: false },
  moves: { title: 'changes of addresses', digits: 0, moreIsBetter: false },
  elections: { title: 'elections', digits: 0, moreIsBetter: false },
  takeovers: { title: 'takeovers of the controllers', digits: 0, moreIsBetter: false },
  lostNodes: { title: 'lost nodes', digits: 0, moreIsBetter: false },
  systemCalls: { title: 'system calls/call', digits: 1, moreIsBetter: false },
  polls: { title: 'of them polls', digits: 1, moreIsBetter: false },
  futexes: { title: 'of them futexes', digits: 1, moreIsBetter: false },
  allocated: { title: 'KB allocated/call', digits: 0, moreIsBetter: false },
  wakeUps: { title: "threads' wake-ups/call", digits: 1, moreIsBetter: false },
  share: { title: 'share of the rate', digits: 2, moreIsBetter: true },
  lostRows: { title: 'rows lost', digits: 0, moreIsBetter: false },
  lostSeconds: { title: 'seconds lost', digits: 1, moreIsBetter: false },
  frozen: { title: 'seconds frozen', digits: 2, moreIsBetter: false },
  took: { title: 'seconds', digits: 1, moreIsBetter: false },
  times: { title: 'times as long', digits: 2, moreIsBetter: false },
  cpuSeconds: { title: 'CPU seconds', digits: 2, moreIsBetter: false },
  growth: { title: 'CPU per put, times', digits: 2, moreIsBetter: false },
} as const satisfies Readonly<Record<string, Metric>>

interface Metric {
  readonly title: string
  readonly digits: number
  readonly moreIsBetter: boolean
}

export type MetricName = keyof typeof METRICS

/** The metric names, in display order. */
export const METRIC_NAMES = Object.keys(METRICS) as readonly MetricName[]

/** One server's results in one case. CPU, memory and disk are summed over its processes. */
export type Figures = { readonly [Name in MetricName]?: number }

/** The median of each metric over several rounds, or whatever else `centre` computes. */
export function middle(
  rounds: readonly Figures[],
  centre: (numbers: readonly number[]) => number = median,
): Figures {
  const names = METRIC_NAMES.filter((name) => rounds.every((round) => round[name] !== undefined))
  return Object.fromEntries(
    names.map((name) => [name, centre(rounds.map((round) => round[name] ?? Number.NaN))]),
  )
}

/** The arithmetic mean, or NaN for an empty list. */
export function mean(numbers: readonly number[]): number {
  return numbers.reduce((sum, number) => sum + number, 0) / numbers.length
}

/** The median, or NaN for an empty list. */
export function median(numbers: readonly number[]): number {
  const sorted = numbers.toSorted((a, b) => a - b)
  const half = sorted.length >> 1
  const upper = sorted[half] ?? Number.NaN
  return sorted.length % 2 === 1 ? upper : (upper + (sorted[half - 1] ?? Number.NaN)) / 2
}

/** The longest interval between two of the sorted `times` that ends after `since`. */
export function longestGap(times: readonly number[], since: number): number {
  return Math.max(...times.map((time, at) => (time <= since ? 0 : time - (times[at - 1] ?? time))))
}

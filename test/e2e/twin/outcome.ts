/** What the clients of one run got. */
export interface Outcome {
  /** Answered requests, renewals and delivered events. It shows that the run did something. */
  readonly served: number
  readonly leasesLost: number
  /** Requests that ended with an error or a timeout. */
  readonly refused: number
  readonly eventsMissed: number
  /** Acknowledged puts that the store lacks at the end. */
  readonly writesLost: number
  /** The longest time without service. */
  readonly outageMs: number
  /** How often each error text came. */
  readonly errors: Readonly<Record<string, number>>
  /** The latencies of the workload `quiet`, failed requests included. */
  readonly p50Ms?: number
  readonly p99Ms?: number
  /** The rates of a flood, unless they are 0. */
  readonly servedPerSecond?: number
  readonly eventsPerSecond?: number
}

const MEASURES = ['leasesLost', 'refused', 'eventsMissed', 'writesLost', 'outageMs'] as const

export type Measure = (typeof MEASURES)[number]

/** What chance alone explains. */
export interface Tolerance {
  /** So many refusals pass even if etcd has fewer. They are not added to etcd's. */
  readonly refused?: number
  /** More refusals never pass, whatever etcd refuses. */
  readonly refusedMax?: number
  /** So many lost leases pass, whatever etcd loses. By default, etcd's count passes. */
  readonly leasesLost?: number
  /** By how much the outage may exceed etcd's. */
  readonly outageMs?: number
}

/** An election takes one to two seconds by chance, and a busy host stretches every time. */
const OUTAGE = { toleranceMs: 1500, factor: 1.5 }

/** Combines the outcomes of clients that ran side by side. */
export function combine(...parts: readonly Partial<Outcome>[]): Outcome {
  const sum = (name: Measure | 'served') => parts.reduce((all, part) => all + (part[name] ?? 0), 0)
  const errors: Record<string, number> = {}
  for (const [text, count] of parts.flatMap((part) => Object.entries(part.errors ?? {}))) {
    errors[text] = (errors[text] ?? 0) + count
  }
  return {
    served: sum('served'),
    leasesLost: sum('leasesLost'),
    refused: sum('refused'),
    eventsMissed: sum('eventsMissed'),
    writesLost: sum('writesLost'),
    outageMs: Math.max(0, ...parts.map(({ outageMs = 0 }) => outageMs)),
    errors,
  }
}

/** The measures in which Keelson is worse. Throws if etcd served nothing, which proves nothing. */
export function worseIn(etcd: Outcome, keelson: Outcome, tolerance: Tolerance = {}): Measure[] {
  if (etcd.served === 0) throw new Error(`etcd served nothing: ${JSON.stringify(etcd.errors)}`)
  const allowed: Record<Measure, number> = {
    ...etcd,
    leasesLost: tolerance.leasesLost ?? etcd.leasesLost,
    refused: tolerance.refusedMax ?? Math.max(etcd.refused, tolerance.refused ?? 0),
    outageMs: etcd.outageMs * OUTAGE.factor + (tolerance.outageMs ?? OUTAGE.toleranceMs),
  }
  return MEASURES.filter(
    (name) => keelson[name] > allowed[name] || (name === 'refused' && keelson.served === 0),
  )
}

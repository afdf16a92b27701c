/** How many nodes and pods a cluster has. */
export interface Size {
  readonly nodes: number
  readonly pods: number
}

/** A figure for each process. `agents` is the benchmark's own process, which runs all nodes. */
export interface ByProcess {
  readonly controlPlane: number
  readonly member: number
  readonly agents: number
}

/** The figures of the step in which the cluster got the pods of its size. */
export interface Stage extends Size {
  readonly addedPods: number
  readonly scheduledPerSecond: number
  readonly readyPerSecond: number
  readonly writeMs: { readonly p50: number; readonly p99: number; readonly longest: number }
  readonly failedWrites: number
  readonly cpuMsPerPod: ByProcess
  readonly storeWritesPerPod: number
  readonly eventsPerPod: number
  /** Resident memory before the pods were added, and afterwards. */
  readonly memoryMbBefore: ByProcess
  readonly memoryMb: ByProcess
  readonly storeMb: number
  /** Milliseconds of CPU in each second, while nothing but Leases is written. */
  readonly idleCpuMs: ByProcess
}

/** The result of `npm run bench -- --scale`. */
export interface ScaleResult {
  readonly small: Stage
  readonly large: Stage
  readonly lostNodes: number
}

/** Combines two figures process by process. */
export function combined(
  a: ByProcess,
  b: ByProcess,
  combine: (a: number, b: number) => number,
): ByProcess {
  return {
    controlPlane: combine(a.controlPlane, b.controlPlane),
    member: combine(a.member, b.member),
    agents: combine(a.agents, b.agents),
  }
}

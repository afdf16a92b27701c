import { TimeSlicer } from '../../../base/index.ts'
import type { Pod } from '../../api/generated/core.ts'
import { isTerminal } from '../../api/objects/pods.ts'
import { bareId } from '../cri/labels.ts'
import type { ContainerRun } from '../runtime/runtime.ts'
import { childCgroup, type CgroupStatsReader, type CgroupMemory } from './cgroup-stats-reader.ts'
import type { NodeStatsDeps } from './parts.ts'

/** The CPU time and the memory of a cgroup at one moment. */
export interface CgroupReading {
  readonly path: string
  /** By the monotonic clock, for rates. */
  readonly at: number
  /** In Unix milliseconds. */
  readonly time: number
  readonly cpuNs: number
  readonly memory: CgroupMemory
}

/** A running container. */
export interface ContainerStatsSample {
  readonly run: ContainerRun
  readonly reading: CgroupReading | undefined
}

/** A pod with a ready sandbox. */
export interface PodStatsSample {
  readonly pod: Pod
  readonly sandboxId: string
  readonly reading: CgroupReading | undefined
  readonly containers: readonly ContainerStatsSample[]
}

/** The node and what runs on it. A reading is missing where there is no cgroup. */
export interface NodeStatsSample {
  readonly time: number
  readonly reading: CgroupReading | undefined
  readonly pods: readonly PodStatsSample[]
}

/** Reads a few files per cgroup. It calls the runtime only for pods that have changed. */
export async function takeSample(
  parts: NodeStatsDeps,
  cgroups: CgroupStatsReader,
): Promise<NodeStatsSample> {
  const { clock, runtime, hasCgroups } = parts
  const read = (path: string | undefined): CgroupReading | undefined => {
    if (path === undefined) return undefined
    const moment = { at: clock.now(), time: clock.wallTime() }
    const cpuNs = cgroups.cpuNs(path)
    const memory = cgroups.memory(path)
    return cpuNs === undefined ? undefined : memory && { path, ...moment, cpuNs, memory }
  }
  const pods: PodStatsSample[] = []
  const turns = new TimeSlicer(clock)
  for (const pod of parts.pods().filter((one) => !isTerminal(one))) {
    await turns.next()
    const { sandboxes, runs } = await runtime.podState(pod.metadata.uid)
    const sandbox = sandboxes.findLast(({ isReady }) => isReady)
    if (sandbox === undefined) continue
    const path = runtime.cgroupOf(pod)
    const containers = runs
      .filter(({ state }) => state === 'running')
      .map((run) => ({ run, reading: read(path && childCgroup(path, bareId(run.id))) }))
    pods.push({ pod, sandboxId: sandbox.id, reading: read(path), containers })
  }
  return { time: clock.wallTime(), reading: read(hasCgroups ? '/' : undefined), pods }
}

/** Those of the node, of its pods and of their containers. */
export function readingsOf(sample: NodeStatsSample): readonly CgroupReading[] {
  const all = [sample, ...sample.pods.flatMap((pod) => [pod, ...pod.containers])]
  return all.flatMap(({ reading }) => reading ?? [])
}

import type { Pod } from '../../api/generated/core.ts'
import { bytesText } from '../../api/objects/reports/disk-space.ts'
import { isTerminal } from '../../api/objects/pods.ts'
import { keyOf } from '../../api/objects/resource.ts'
import { warning } from '../../client/event-recorder.ts'
import type { NodeHousekeepingDeps } from './parts.ts'
import type { EvictionSignalLevel } from './thresholds.ts'
import { measurePods } from './usage.ts'
import { diskExcessOf, negligibleBytes, type PodEvictionUsage } from './victims.ts'

/** Pods are measured when the room above the threshold has shrunk to this share. */
const SHRUNK_SHARE = 0.75
/** And after this time while one is named, since it may have deleted its files. */
const AGAIN_MS = 30_000

/** The fullest of the node's disks. */
export interface DiskHeadroom extends EvictionSignalLevel {
  /** What is available above the threshold of eviction. Negative below it. */
  readonly headroom: number
}

/**
 * Names the pod that fills the node's disk, before any is evicted: the one that has taken more than
 * is left. Measuring pods is slow, so it is done only when the disk has filled by a good part.
 */
export class DiskFillingPodDetector {
  readonly #parts: NodeHousekeepingDeps
  /** The most headroom since the pods were last measured. */
  #mostHeadroom = -Infinity
  #dueAt = Infinity

  constructor(parts: NodeHousekeepingDeps) {
    this.#parts = parts
  }

  async check({ headroom, capacity }: DiskHeadroom): Promise<void> {
    const { clock, health, pods } = this.#parts
    const negligible = negligibleBytes(capacity)
    this.#mostHeadroom = Math.max(this.#mostHeadroom, headroom)
    const lost = this.#mostHeadroom - headroom
    const hasShrunk = lost > Math.max(negligible, (1 - SHRUNK_SHARE) * this.#mostHeadroom)
    if (!hasShrunk && clock.now() < this.#dueAt) return
    this.#mostHeadroom = headroom
    const live = pods.pods().filter((pod) => !isTerminal(pod))
    const [top] = (await measurePods(this.#parts, live, true))
      .filter((usage) => diskExcessOf(usage) > Math.max(negligible, headroom))
      .toSorted((a, b) => diskExcessOf(b) - diskExcessOf(a))
    // The runtime measures writable layers only now and then, so one more look follows.
    this.#dueAt = top !== undefined || hasShrunk ? clock.now() + AGAIN_MS : Infinity
    if (top !== undefined) return this.name(top)
    // The name of an evicted pod stays while the node is short, since its volume may be the cause.
    if (health.current.pressures?.includes('DiskPressure')) this.#dueAt = clock.now() + AGAIN_MS
    else health.update({ diskFilling: undefined })
  }

  /** Gives the Node a condition and the pod an Event. */
  name(usage: PodEvictionUsage): void {
    const { clock, health, report } = this.#parts
    const { pod } = usage
    const place = largestPart(usage)
    const taken = bytesText(diskExcessOf(usage))
    this.#dueAt = clock.now() + AGAIN_MS
    health.update({ diskFilling: `${podText(pod)} uses ${taken}, most of it for ${place}` })
    report?.(pod, warning('FillsDisk', `The pod is filling the disk of its node with ${place}`))
  }
}

function largestPart({ containers, volumes, claims }: PodEvictionUsage): string {
  const parts = [
    ...[...containers].map(([name, { disk }]) => ({
      disk,
      text: `the files and logs of its container ${name}`,
    })),
    ...[...volumes].map(([name, { disk }]) => ({ disk, text: `its emptyDir ${name}` })),
    ...claims.map(({ name, excessBytes, grownBytes }) => ({
      disk: Math.max(excessBytes, grownBytes),
      text: `its volume ${name}`,
    })),
  ]
  return parts.toSorted((a, b) => b.disk - a.disk)[0]?.text ?? ''
}

function podText({ metadata }: Pod): string {
  return `the pod ${keyOf(metadata)}`
}

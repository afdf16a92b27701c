import type { Pod } from '../../api/generated/core.ts'
import { isTerminal } from '../../api/objects/pods.ts'
import type { NodePressureCondition } from '../node-health.ts'
import { isCritical } from '../pods/admission.ts'
import type { NodeHousekeepingDeps } from './parts.ts'
import type { CrossedEvictionThreshold, EvictionSignal } from './thresholds.ts'
import { measurePods } from './usage.ts'
import { hasStorageLimits, overLimit, victimOf, type EvictionVictim } from './victims.ts'

/** The kubelet waits 10 s for a victim to end, and then 30 s for its clean-up. */
const CLEAN_UP_MS = 40_000

/** Sets the node's pressure conditions, and evicts pods. */
export class NodeEvictionManager {
  readonly #parts: NodeHousekeepingDeps
  /** When each pressure was last measured. */
  readonly #feltAt = new Map<NodePressureCondition, number>()
  /** Since when each soft threshold has been crossed without a break. */
  #crossedAt: ReadonlyMap<EvictionSignal, number> = new Map()
  /** When each pod was evicted, by its uid, until it has ended and nothing of it is left. */
  readonly #evictedAt = new Map<string, number>()

  constructor(parts: NodeHousekeepingDeps) {
    this.#parts = parts
  }

  /** Reports the conditions that these shortages, or recent ones, cause. */
  report(shortages: readonly CrossedEvictionThreshold[]): void {
    const { clock, health, transitionMs } = this.#parts
    const now = clock.now()
    for (const shortage of shortages) this.#feltAt.set(pressureOf(shortage), now)
    const felt = [...this.#feltAt].filter(([, at]) => now - at <= transitionMs)
    health.update({ pressures: felt.map(([pressure]) => pressure) })
  }

  /** Takes the soft thresholds that are crossed now. Returns those whose grace period is over. */
  overdue(shortages: readonly CrossedEvictionThreshold[]): readonly CrossedEvictionThreshold[] {
    const { clock, soft } = this.#parts
    const now = clock.now()
    const since = (signal: EvictionSignal): number => this.#crossedAt.get(signal) ?? now
    this.#crossedAt = new Map(shortages.map(({ signal }) => [signal, since(signal)]))
    return shortages
      .filter(({ signal }) => now - since(signal) >= (soft?.gracePeriodsMs.get(signal) ?? 0))
      .map((shortage) => ({ ...shortage, graceSecondsMax: soft?.podGraceSecondsMax }))
  }

  /**
   * Whether a shortage that was measured just now may end without another victim, because an
   * earlier one has yet to give back what it uses. A victim that is stuck stops counting.
   */
  awaitsRelief({ graceSecondsMax = 0 }: CrossedEvictionThreshold): boolean {
    const { clock, pods } = this.#parts
    const since = clock.now() - graceSecondsMax * 1000 - CLEAN_UP_MS
    return [...this.#evictedAt].some(([uid, at]) => at > since && !pods.isReleased(uid))
  }

  /** Evicts the pods above their storage limits, or else one pod to relieve the shortage. */
  async evict(shortage: CrossedEvictionThreshold | undefined): Promise<readonly EvictionVictim[]> {
    const { clock, log, pods } = this.#parts
    const live = pods.pods().filter((pod) => !isTerminal(pod))
    for (const uid of this.#evictedAt.keys()) {
      // While the API is down, a victim that is gone still looks as if it ran.
      const looksLive = live.some((pod) => uidOf(pod) === uid)
      if (pods.isReleased(uid) && !looksLive) this.#evictedAt.delete(uid)
    }
    const candidates = live.filter((pod) => !isCritical(pod) && !this.#evictedAt.has(uidOf(pod)))
    const victims = await this.#victims(candidates, shortage)
    for (const { pod, cause } of victims) {
      const { namespace, name, uid } = pod.metadata
      log.warn('evicting a pod', { namespace, pod: name, cause: cause.message })
      this.#evictedAt.set(uid, clock.now())
      pods.evict(uid, cause)
    }
    return victims
  }

  async #victims(
    pods: readonly Pod[],
    shortage: CrossedEvictionThreshold | undefined,
  ): Promise<readonly EvictionVictim[]> {
    const limited = pods.filter(hasStorageLimits)
    const usages = limited.length > 0 ? await measurePods(this.#parts, limited, true) : []
    const over = usages.flatMap((usage) => overLimit(usage) ?? [])
    if (over.length > 0 || shortage === undefined || pods.length === 0) return over
    const withDisk = pressureOf(shortage) === 'DiskPressure'
    const victim = victimOf(shortage, await measurePods(this.#parts, pods, withDisk))
    return victim === undefined ? [] : [victim]
  }
}

/** The node condition of a shortage. */
export function pressureOf({ signal }: CrossedEvictionThreshold): NodePressureCondition {
  return signal === 'memory.available' ? 'MemoryPressure' : 'DiskPressure'
}

function uidOf({ metadata }: Pod): string {
  return metadata.uid
}

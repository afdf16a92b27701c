import type { Pod } from '../../api/generated/core.ts'
import { isTerminal } from '../../api/objects/pods.ts'
import type { Pressure } from '../node-health.ts'
import { isCritical } from '../pods/admission.ts'
import type { UpkeepParts } from './parts.ts'
import type { Shortage, Signal } from './thresholds.ts'
import { measurePods } from './usage.ts'
import { hasStorageLimits, overLimit, victimOf, type Victim } from './victims.ts'

/** Sets the node's pressure conditions, and evicts pods. */
export class Evictor {
  readonly #parts: UpkeepParts
  /** When each pressure was last measured. */
  readonly #feltAt = new Map<Pressure, number>()
  /** Since when each soft threshold has been crossed without a break. */
  #crossedAt: ReadonlyMap<Signal, number> = new Map()
  /** The pods that were evicted, and whose status does not show it yet. */
  #evicted: ReadonlySet<string> = new Set()

  constructor(parts: UpkeepParts) {
    this.#parts = parts
  }

  /** Reports the conditions that these shortages, or recent ones, cause. */
  report(shortages: readonly Shortage[]): void {
    const { clock, health, transitionMs } = this.#parts
    const now = clock.now()
    for (const shortage of shortages) this.#feltAt.set(pressureOf(shortage), now)
    const felt = [...this.#feltAt].filter(([, at]) => now - at <= transitionMs)
    health.update({ pressures: felt.map(([pressure]) => pressure) })
  }

  /** Takes the soft thresholds that are crossed now. Returns those whose grace period is over. */
  overdue(shortages: readonly Shortage[]): readonly Shortage[] {
    const { clock, soft } = this.#parts
    const now = clock.now()
    const since = (signal: Signal): number => this.#crossedAt.get(signal) ?? now
    this.#crossedAt = new Map(shortages.map(({ signal }) => [signal, since(signal)]))
    return shortages
      .filter(({ signal }) => now - since(signal) >= (soft?.gracePeriodsMs.get(signal) ?? 0))
      .map((shortage) => ({ ...shortage, graceSecondsMax: soft?.podGraceSecondsMax }))
  }

  /** Evicts the pods above their storage limits, or else one pod to relieve the shortage. */
  async evict(shortage: Shortage | undefined): Promise<void> {
    const active = this.#parts.pods.pods().filter((pod) => !isTerminal(pod))
    this.#evicted = new Set(active.map(uidOf).filter((uid) => this.#evicted.has(uid)))
    const candidates = active.filter((pod) => !isCritical(pod) && !this.#evicted.has(uidOf(pod)))
    for (const { pod, cause } of await this.#victims(candidates, shortage)) {
      const { namespace, name, uid } = pod.metadata
      this.#parts.log.warn('evicting a pod', { namespace, pod: name, cause: cause.message })
      this.#evicted = new Set([...this.#evicted, uid])
      this.#parts.pods.evict(uid, cause)
    }
  }

  async #victims(pods: readonly Pod[], shortage: Shortage | undefined): Promise<readonly Victim[]> {
    const limited = pods.filter(hasStorageLimits)
    const usages = limited.length > 0 ? await measurePods(this.#parts, limited, true) : []
    const over = usages.flatMap((usage) => overLimit(usage) ?? [])
    if (over.length > 0 || shortage === undefined || pods.length === 0) return over
    // A pod that has a grace period needs time to give back what it uses.
    if (shortage.graceSecondsMax !== undefined && this.#evicted.size > 0) return []
    const withDisk = pressureOf(shortage) === 'DiskPressure'
    const victim = victimOf(shortage, await measurePods(this.#parts, pods, withDisk))
    return victim === undefined ? [] : [victim]
  }
}

/** The node condition of a shortage. */
export function pressureOf({ signal }: Shortage): Pressure {
  return signal === 'memory.available' ? 'MemoryPressure' : 'DiskPressure'
}

function uidOf({ metadata }: Pod): string {
  return metadata.uid
}

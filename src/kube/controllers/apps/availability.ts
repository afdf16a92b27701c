import type { Pod } from '../../api/generated/core.ts'
import { availableAt } from '../../api/objects/pods.ts'
import { isDeleting } from '../../api/objects/resource.ts'

/** Applies a workload's `minReadySeconds` at one moment. */
export interface Availability {
  /** Whether the pod has been ready for long enough, and is not being deleted. */
  readonly isAvailable: (pod: Pod) => boolean
  /** When the next of these pods becomes available by waiting alone. Infinity if none does. */
  readonly nextAt: (pods: readonly Pod[]) => number
}

/** The {@link Availability} of a workload's pods at `now`. */
export function availabilityOf(
  { minReadySeconds = 0 }: { readonly minReadySeconds?: number | undefined },
  now: number,
): Availability {
  const earlier = (next: number, pod: Pod): number => {
    const at = availableAt(pod, minReadySeconds)
    return at > now ? Math.min(next, at) : next
  }
  return {
    isAvailable: (pod) => !isDeleting(pod) && availableAt(pod, minReadySeconds) <= now,
    nextAt: (pods) => (minReadySeconds === 0 ? Infinity : pods.reduce(earlier, Infinity)),
  }
}

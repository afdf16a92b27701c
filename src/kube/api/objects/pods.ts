import type { Container, Node, Pod } from '../generated/core.ts'
import { conditionOf, isTrue } from './conditions.ts'
import { isDeleting } from './resource.ts'

/** The annotation of a pod that only reflects a static pod of its node. */
export const MIRROR = 'kubernetes.io/config.mirror'
/** The annotation that is `file` on a static pod. */
export const CONFIG_SOURCE = 'kubernetes.io/config.source'
/** The annotation that repeats the uid of a static pod. */
export const CONFIG_HASH = 'kubernetes.io/config.hash'
/** The priority of `system-cluster-critical`, the lower of the two system classes. */
export const CRITICAL_PRIORITY = 2_000_000_000

/** Whether the pod has succeeded or failed, so that none of its containers runs again. */
export function isTerminal({ status }: Pod): boolean {
  return status.phase === 'Succeeded' || status.phase === 'Failed'
}

/** Whether the pod counts as a replica: it is neither finished nor being deleted. */
export function isActive(pod: Pod): boolean {
  return !isTerminal(pod) && !isDeleting(pod)
}

/** Whether a pod's or a node's `Ready` condition is true. */
export function isReady({ status }: Pod | Node): boolean {
  return isTrue(status.conditions, 'Ready')
}

/** When the pod has been ready for `minReadySeconds`, in Unix ms. Infinity if it is not ready. */
export function availableAt({ status }: Pod, minReadySeconds = 0): number {
  const ready = conditionOf(status.conditions, 'Ready')
  if (ready?.status !== 'True') return Infinity
  if (minReadySeconds === 0) return 0
  const since = ready.lastTransitionTime
  return typeof since === 'string' ? Date.parse(since) + minReadySeconds * 1000 : Infinity
}

/** Whether an init container keeps running beside the pod's containers. */
export function isSidecar({ restartPolicy }: Container): boolean {
  return restartPolicy === 'Always'
}

/** A sysctl's name with dots as separators. If a slash comes first, the two have swapped roles. */
export function dottedSysctl(name: string): string {
  if (!/^[^.]*\//.test(name)) return name
  return name.replace(/[./]/g, (separator) => (separator === '.' ? '/' : '.'))
}

/** The addresses that a pod reports, the primary one first. */
export function podIpsOf({ status: { podIP, podIPs } }: Pod): readonly string[] {
  return podIPs?.map(({ ip }) => ip) ?? (podIP === undefined ? [] : [podIP])
}

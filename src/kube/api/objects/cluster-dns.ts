// The objects by which programs and users reach the DNS that each node serves.
import type { Service } from '../generated/core.ts'

/** The Service that leads to the DNS, and the ConfigMap with its settings. */
export const KUBE_DNS = { namespace: 'kube-system', name: 'kube-dns' } as const

/** Whether a Service leads to each client's own node. One with a selector is another server's. */
export function isNodeDns({ metadata: { namespace, name }, spec }: Service): boolean {
  return namespace === KUBE_DNS.namespace && name === KUBE_DNS.name && spec.selector === undefined
}

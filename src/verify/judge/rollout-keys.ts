/** The key prefix of a Kubernetes cluster that shares the store with the other workloads. */
export const ROLLOUT_ROOT = '/rollout/'
/** The control plane's `HEARTBEAT_KEYS`. The judges of the store import nothing of Kubernetes. */
const HEARTBEAT_KEYS = '/keelson/heartbeats/'

/** Whether a key belongs to that cluster, whose requests to the store are not recorded. */
export function isRolloutKey({ key }: { readonly key: string }): boolean {
  return key.startsWith(ROLLOUT_ROOT) || key.startsWith(HEARTBEAT_KEYS)
}

/**
 * The judges of a Kubernetes cluster. They are pure, and see nothing but the store's changes.
 *
 * A controller acts on caches that lag, so a bound on the true state would raise false alarms. Each
 * rule allows what a correct controller could have concluded from some earlier state, given that it
 * sees its own writes. The rules assume that users evict pods and never delete one, and that they
 * delete no ReplicaSet or ConfigMap.
 */
export { KubeInvariantJudge } from './kube-invariant-judge.ts'
export type { LeaderElectedWrite } from './leader-fencing-judge.ts'
export type { ObservedObjectWrite } from './kube-object-history.ts'
export { showObject } from './show-object.ts'

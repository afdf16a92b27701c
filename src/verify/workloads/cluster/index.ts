/**
 * A Kubernetes cluster as a load for simulated and real members: its control planes, its seeded
 * users, and the feed of store changes for its judges.
 *
 * Like objects/, it has its own entry point because it loads the API server's code.
 */
export { ACTIVITIES, type KubeUserActivity } from './activities.ts'
export {
  RandomKubeUserWorkload,
  type KubeUserWorkloadOptions,
} from './random-kube-user-workload.ts'
export { clientDeps, directTransport, holderOf, startControlPlane } from './components.ts'
export { followStore } from './store-feed.ts'

/** The user of the controller manager itself: of its Lease and of its informers. */
export const MANAGER_USER = 'system:kube-controller-manager'

/** Upstream's service accounts, for the controllers whose account is not named as they are. */
const ACCOUNTS: ReadonlyMap<string, string> = new Map([
  ['bootstrap-signer-controller', 'bootstrap-signer'],
  ['certificatesigningrequest-approving-controller', 'certificate-controller'],
  ['certificatesigningrequest-cleaner-controller', 'certificate-controller'],
  ['certificatesigningrequest-signing-controller', 'certificate-controller'],
  ['daemonset-controller', 'daemon-set-controller'],
  ['endpoints-controller', 'endpoint-controller'],
  ['endpointslice-mirroring-controller', 'endpointslicemirroring-controller'],
  ['garbage-collector-controller', 'generic-garbage-collector'],
  ['horizontal-pod-autoscaler-controller', 'horizontal-pod-autoscaler'],
  ['node-ipam-controller', 'node-controller'],
  ['node-lifecycle-controller', 'node-controller'],
  ['persistentvolume-attach-detach-controller', 'attachdetach-controller'],
  ['persistentvolume-binder-controller', 'persistent-volume-binder'],
  ['persistentvolume-protection-controller', 'pv-protection-controller'],
  ['persistentvolumeclaim-protection-controller', 'pvc-protection-controller'],
  ['pod-garbage-collector-controller', 'pod-garbage-collector'],
  ['replicationcontroller-controller', 'replication-controller'],
  ['resourceclaim-controller', 'resource-claim-controller'],
  ['root-ca-certificate-publisher-controller', 'root-ca-cert-publisher'],
  ['service-cidr-controller', 'service-cidrs-controller'],
  ['serviceaccount-controller', 'service-account-controller'],
  ['taint-eviction-controller', 'node-controller'],
  ['token-cleaner-controller', 'token-cleaner'],
])

/** The user that a controller acts as. It has the rights of upstream's role for that user. */
export function controllerUser(controller: string): string {
  // Upstream starts this one before there are tokens for accounts, and so has no role for it.
  if (controller === 'serviceaccount-token-controller') return MANAGER_USER
  return `system:serviceaccount:kube-system:${ACCOUNTS.get(controller) ?? controller}`
}
